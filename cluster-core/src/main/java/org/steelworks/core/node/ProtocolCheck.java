package org.steelworks.core.node;

import com.typesafe.config.Config;
import java.util.List;
import org.apache.pekko.cluster.ConfigValidation;
import org.apache.pekko.cluster.Invalid;
import org.apache.pekko.cluster.JoinConfigCompatChecker;
import org.apache.pekko.cluster.Valid;
import org.steelworks.core.reason.Reason;
import scala.collection.immutable.Seq;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Applies {@link ProtocolRule} when a node joins. Pekko runs the check first on the existing member and then on the
 * joining node. If the joining node reports a different protocol version, the member's check still passes, so that the
 * joining node receives both versions and rejects the join itself. Registered in {@code steel-node.conf}.
 */
final class ProtocolCheck extends JoinConfigCompatChecker {
    /** An internal key set by {@link NodeSettings}. */
    static final String PROTOCOL_KEY = "steel.protocol";

    private static final String NODE_NAME_KEY = "steel.node.name";
    /**
     * Identifies the joining side: this key is never sent to peers, and is absent from the local settings passed to a
     * member's check.
     */
    private static final String LOCAL_ONLY_KEY = "steel.node.dir";
    /** Members of older versions read this from every join request, and fail without it. */
    private static final String DOWNING_PROVIDER_KEY = "pekko.cluster.downing-provider-class";

    @Override
    public Seq<String> requiredKeys() {
        return CollectionConverters.asScala(List.of(PROTOCOL_KEY, NODE_NAME_KEY, DOWNING_PROVIDER_KEY))
                .toSeq();
    }

    @Override
    public ConfigValidation check(Config remote, Config local) {
        return local.hasPath(LOCAL_ONLY_KEY) ? joining(remote, local) : checkAsMember(remote, local);
    }

    private static ConfigValidation joining(Config cluster, Config local) {
        Reason rejectionReason = ProtocolRule.rejectionReason(
                stringOrEmpty(local, PROTOCOL_KEY),
                stringOrEmpty(local, NODE_NAME_KEY),
                stringOrEmpty(cluster, PROTOCOL_KEY),
                stringOrEmpty(cluster, NODE_NAME_KEY));
        if (rejectionReason.isEmpty()) {
            return Valid.getInstance();
        }
        JoinRefusals.add(stringOrEmpty(local, NODE_NAME_KEY), rejectionReason);
        return invalid(rejectionReason.english());
    }

    private static ConfigValidation checkAsMember(Config joining, Config local) {
        if (!joining.hasPath(PROTOCOL_KEY)) {
            String rejectionReason =
                    "it runs a version of steel without protocol numbers, which does not report its name, and"
                            + " this cluster speaks protocol " + stringOrEmpty(local, PROTOCOL_KEY)
                            + ": run the same version on the machine that cannot join";
            JoinRefusals.add("of an older version", Reason.plain(rejectionReason));
            return invalid(rejectionReason);
        }
        Reason rejectionReason = ProtocolRule.rejectionReason(
                stringOrEmpty(joining, PROTOCOL_KEY),
                stringOrEmpty(joining, NODE_NAME_KEY),
                stringOrEmpty(local, PROTOCOL_KEY),
                stringOrEmpty(local, NODE_NAME_KEY));
        if (!rejectionReason.isEmpty()) {
            JoinRefusals.add(stringOrEmpty(joining, NODE_NAME_KEY), rejectionReason);
        }
        return Valid.getInstance();
    }

    private static String stringOrEmpty(Config config, String key) {
        return config.hasPath(key) ? config.getString(key) : "";
    }

    private static ConfigValidation invalid(String message) {
        return new Invalid(CollectionConverters.asScala(List.of(message)).toSeq());
    }
}
