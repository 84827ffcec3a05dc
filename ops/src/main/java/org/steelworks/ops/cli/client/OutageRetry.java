package org.steelworks.ops.cli.client;

import java.io.PrintWriter;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.steelworks.ops.cli.console.CommandFailure;

/** Retries while the cluster is unreachable. Reports the outage once, and gives up after 5 minutes. Not thread-safe. */
public final class OutageRetry {
    private static final long RETRY_MS = 1000;
    private static final long GIVE_UP_NS = TimeUnit.MINUTES.toNanos(5);

    private final PrintWriter err;
    private final String recoveryNote;
    private long outageStartNs;

    /** @param recoveryNote the part of the message that says what happens when the cluster is reachable again */
    public OutageRetry(PrintWriter err, String recoveryNote) {
        this.err = err;
        this.recoveryNote = recoveryNote;
    }

    /**
     * Waits a second before the caller retries. Rethrows the failure if it is not an outage, or if the outage has
     * lasted too long.
     */
    void onFailure(CommandFailure failure) throws InterruptedException {
        if (failure.exitCode() != CommandFailure.UNREACHABLE
                || (outageStartNs != 0 && System.nanoTime() - outageStartNs > GIVE_UP_NS)) {
            throw failure;
        }
        if (outageStartNs == 0) {
            err.println("The cluster does not answer; trying for 5 minutes, " + recoveryNote + ".");
            outageStartNs = System.nanoTime();
        }
        TimeUnit.MILLISECONDS.sleep(RETRY_MS);
    }

    /** Records a successful request, which ends any outage. */
    void onSuccess() {
        if (outageStartNs != 0) {
            err.println("The cluster answers again.");
            outageStartNs = 0;
        }
    }

    /** Repeats an idempotent request until the cluster answers it. */
    public <T> T call(Supplier<T> request) throws InterruptedException {
        while (true) {
            try {
                T answer = request.get();
                onSuccess();
                return answer;
            } catch (CommandFailure failure) {
                onFailure(failure);
            }
        }
    }
}
