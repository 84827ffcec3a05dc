package org.steelworks.ops.admin.join;

import java.util.List;
import java.util.Optional;

/**
 * Decides whether it is a problem that a node's host resolves to a loopback address. Debian and Ubuntu map a machine's
 * own name to 127.0.1.1.
 */
public final class LoopbackRule {
    private static final String EXPLICIT_LOOPBACK = "(?i)[0-9.]+|localhost(\\..*)?|.*\\.localhost";

    private LoopbackRule() {}

    /**
     * A host that other machines cannot reach.
     *
     * @param fatal whether a control node is on another machine, so that the node cannot join
     */
    public record Problem(boolean fatal, String reason, String advice) {
        public String text() {
            return reason + ": " + advice;
        }
    }

    /**
     * Returns the problem of a host that resolves to loopback, or empty for an intentional single-machine cluster.
     *
     * @param controls the locations of the control nodes
     */
    static Optional<Problem> decide(String host, HostLocation location, List<HostLocation> controls) {
        boolean fatal = controls.stream().anyMatch(control -> control.resolved() && !control.local());
        boolean explicitLoopback = host.matches(EXPLICIT_LOOPBACK);
        if (explicitLoopback && !fatal) {
            return Optional.empty();
        }
        String reason = host + " resolves to a loopback address here, so "
                + (fatal
                        ? "control nodes on other machines cannot reach this node"
                        : "no other machine can reach this node");
        String advice = (explicitLoopback ? "" : "map the name to this machine's network address in /etc/hosts, or ")
                + "make the join file with --host ADDRESS (this machine has " + location.localAddressesText() + ")";
        return Optional.of(new Problem(fatal, reason, advice));
    }
}
