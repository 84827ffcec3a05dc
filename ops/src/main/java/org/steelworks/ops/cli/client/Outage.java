package org.steelworks.ops.cli.client;

import java.io.PrintWriter;
import java.util.concurrent.TimeUnit;
import org.steelworks.ops.cli.console.CommandFailure;

/** A cluster that does not answer while somebody waits for it: told once, and endured for 5 minutes. One thread. */
final class Outage {
    private static final long RETRY_MS = 1000;
    private static final long GIVE_UP_NS = TimeUnit.MINUTES.toNanos(5);

    private final PrintWriter notes;
    private final String after;
    private long sinceNs;

    /** @param after what happens once it answers again */
    Outage(PrintWriter notes, String after) {
        this.notes = notes;
        this.after = after;
    }

    /** Waits a second after a failure; throws it where it is another one, or has lasted too long. */
    void lost(CommandFailure failure) throws InterruptedException {
        if (failure.exitCode() != CommandFailure.UNREACHABLE
                || (sinceNs != 0 && System.nanoTime() - sinceNs > GIVE_UP_NS)) {
            throw failure;
        }
        if (sinceNs == 0) {
            notes.println("The cluster does not answer; trying for 5 minutes, " + after + ".");
            sinceNs = System.nanoTime();
        }
        TimeUnit.MILLISECONDS.sleep(RETRY_MS);
    }

    /** It has answered. */
    void over() {
        if (sinceNs != 0) {
            notes.println("The cluster answers again.");
            sinceNs = 0;
        }
    }
}
