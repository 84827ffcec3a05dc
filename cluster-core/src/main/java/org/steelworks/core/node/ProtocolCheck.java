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
    static final String PROTOCOL = "steel.protocol";

    private static final String NAME = "steel.node.name";
    /**
     * Identifies the joining side: this key is never sent to peers, and is absent from the local settings passed to a
     * member's check.
     */
    private static final String LOCAL_ONLY_KEY = "steel.node.dir";
    /** Members of older versions read this from every join request, and fail without it. */
    private static final String DOWNING = "pekko.cluster.downing-provider-class";

    @Override
    public Seq<String> requiredKeys() {
        return CollectionConverters.asScala(List.of(PROTOCOL, NAME, DOWNING)).toSeq();
    }

    @Override
    public ConfigValidation check(Config remote, Config local) {
        return local.hasPath(LOCAL_ONLY_KEY) ? joining(remote, local) : checkAsMember(remote, local);
    }

    private static ConfigValidation joining(Config cluster, Config local) {
        Reason refusal = ProtocolRule.refusal(
                text(local, PROTOCOL), text(local, NAME), text(cluster, PROTOCOL), text(cluster, NAME));
        if (refusal.isEmpty()) {
            return Valid.getInstance();
        }
        JoinRefusals.add(text(local, NAME), refusal);
        return invalid(refusal.english());
    }

    private static ConfigValidation checkAsMember(Config joining, Config local) {
        if (!joining.hasPath(PROTOCOL)) {
            String refusal = "it runs a version of steel without protocol numbers, which does not report its name, and"
                    + " this cluster speaks protocol " + text(local, PROTOCOL)
                    + ": run the same version on the machine that cannot join";
            JoinRefusals.add("of an older version", Reason.plain(refusal));
            return invalid(refusal);
        }
        Reason refusal = ProtocolRule.refusal(
                text(joining, PROTOCOL), text(joining, NAME), text(local, PROTOCOL), text(local, NAME));
        if (!refusal.isEmpty()) {
            JoinRefusals.add(text(joining, NAME), refusal);
        }
        return Valid.getInstance();
    }

    private static String text(Config config, String key) {
        return config.hasPath(key) ? config.getString(key) : "";
    }

    private static ConfigValidation invalid(String message) {
        return new Invalid(CollectionConverters.asScala(List.of(message)).toSeq());
    }
}
