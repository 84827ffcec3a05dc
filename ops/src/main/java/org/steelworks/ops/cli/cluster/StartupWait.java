package org.steelworks.ops.cli.cluster;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.steelworks.ops.admin.join.HostLocation;
import org.steelworks.ops.admin.join.NotReachableYet;
import org.steelworks.ops.cli.console.NodeConsole;

/** Repeats a step of a node's start until names resolve and a control node answers, and says what it waits for. */
final class StartupWait {
    private static final long INTERVAL_MS = 2000;
    private static final int ATTEMPTS_PER_REMINDER = 30;

    private StartupWait() {}

    @FunctionalInterface
    interface Step<T> {
        T run() throws IOException;
    }

    /** Waits without a limit, as a node waits for its cluster. A signal ends the process. */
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
}
