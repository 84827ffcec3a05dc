package org.steelworks.ops.cli.console;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import org.slf4j.Marker;

/**
 * Suppresses the messages of Pekko that ask nothing of an operator and have no setting:
 *
 * <ul>
 *   <li>each attempt to join a cluster, because the node logs one clear message instead;
 *   <li>the warning that {@code JoinGate} replaces Pekko's own serializer;
 *   <li>the advice to make a worker a cluster member. Pekko omits it only if remote deployment is allowed.
 * </ul>
 */
final class PekkoLogFilter extends TurboFilter {
    private static final String CLUSTER_LOGGER = "org.apache.pekko.cluster.Cluster";
    private static final String JOIN_FAILED_MARKER = "pekkoJoinFailed";
    /** Matched by text, because this message has no marker. */
    private static final String REFUSED_MESSAGE = "Cluster validated this node config";

    private static final String SERIALIZATION_LOGGER = "org.apache.pekko.serialization.Serialization";
    private static final String JOIN_GATE_MESSAGE = "Using serializer [org.steelworks.core.node.JoinGate]";

    private static final String PROVIDER_LOGGER = "org.apache.pekko.remote.RemoteActorRefProvider";
    private static final String NO_CLUSTER_MESSAGE = "Using Pekko Cluster is recommended";

    @Override
    public FilterReply decide(
            Marker marker, Logger logger, Level level, String format, Object[] parameters, Throwable failure) {
        if (logger.getName().startsWith(SERIALIZATION_LOGGER)
                && messageContains(JOIN_GATE_MESSAGE, format, parameters)) {
            return FilterReply.DENY;
        }
        if (logger.getName().equals(PROVIDER_LOGGER) && messageContains(NO_CLUSTER_MESSAGE, format, parameters)) {
            return FilterReply.DENY;
        }
        if (!logger.getName().equals(CLUSTER_LOGGER)) {
            return FilterReply.NEUTRAL;
        }
        boolean refused = messageContains(REFUSED_MESSAGE, format, parameters);
        return refused || (marker != null && marker.contains(JOIN_FAILED_MARKER))
                ? FilterReply.DENY
                : FilterReply.NEUTRAL;
    }

    private static boolean messageContains(String text, String format, Object[] parameters) {
        return (parameters != null
                        && parameters.length > 0
                        && String.valueOf(parameters[0]).contains(text))
                || (format != null && format.contains(text));
    }
}
