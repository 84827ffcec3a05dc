package org.steelworks.ops.cli.cluster;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.steelworks.ops.admin.join.HostLocation;
import org.steelworks.ops.admin.join.NotReachableYet;
import org.steelworks.ops.cli.console.NodeConsole;
import org.steelworks.ops.node.wiring.JoinedNode;
import org.steelworks.ops.node.wiring.NodeFile;

/** The waits of a starting node, for names to resolve and for a control node. Each says what it waits for. */
final class StartupWait {
    private static final long INTERVAL_MS = 2000;
    private static final int ATTEMPTS_PER_REMINDER = 30;
    private static final int JOIN_WARNING_SECONDS = 20;

    private StartupWait() {}

    @FunctionalInterface
    interface Step<T> {
        T run() throws IOException;
    }

    /** Repeats a step without a limit. A signal ends the process. */
    static <T> T until(Step<T> step, NodeConsole console) throws IOException, InterruptedException {
        String reported = "";
        for (long attempt = 0; ; attempt++) {
            try {
                return step.run();
            } catch (NotReachableYet e) {
                if (!e.getMessage().equals(reported) || attempt % ATTEMPTS_PER_REMINDER == 0) {
                    reported = e.getMessage();
                    console.warn("Waiting, and trying again: " + reported + ".");
                }
            }
            TimeUnit.MILLISECONDS.sleep(INTERVAL_MS);
        }
    }

    /** Waits until the node's own name resolves. */
    static void untilResolved(String host, NodeConsole console) throws IOException, InterruptedException {
        until(
                () -> {
                    HostLocation.requireResolved(host);
                    return host;
                },
                console);
    }

    /** Waits until the node has joined the cluster. Prints troubleshooting hints if that takes long. */
    static void untilJoined(
            JoinedNode node, NodeFile settings, CompletableFuture<Integer> shutdown, NodeConsole console)
            throws IOException, InterruptedException, ExecutionException {
        for (String host : settings.seedHosts()) {
            if (!HostLocation.of(host).resolved()) {
                console.warn("The control node's name " + host + " cannot be resolved here. This node keeps trying.");
            }
        }
        for (int seconds = 1; !node.isMember(); seconds++) {
            try {
                shutdown.get(1, TimeUnit.SECONDS);
                return;
            } catch (TimeoutException e) {
                if (seconds == JOIN_WARNING_SECONDS && node.refusal().isEmpty()) {
                    console.warn(
                            "No control node has accepted this node for " + JOIN_WARNING_SECONDS + " s. Check that "
                                    + settings.seedNodesText()
                                    + " is running, that its port and this node's port are open between the two machines, and that"
                                    + " both join files come from the same steel cert init. Still trying.");
                }
            }
        }
        console.note("Joined the cluster.");
    }
}
