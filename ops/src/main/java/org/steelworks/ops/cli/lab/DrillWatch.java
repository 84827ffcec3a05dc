package org.steelworks.ops.cli.lab;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.steelworks.ops.cli.client.ApiClient;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.TimeSpan;
import org.steelworks.ops.lab.drill.FaultKind;
import org.steelworks.ops.lab.drill.InjectedFault;

/**
 * Polls the API to measure how jobs recover from a fault. Create it just before the fault, and use it once from one
 * thread.
 */
final class DrillWatch {
    private static final long TIMEOUT_MS = 180_000;
    private static final long POLL_INTERVAL_MS = 20;
    /** The time within which steps decided before the fault appear in the API. */
    private static final long REPORT_DELAY_MS = 1_500;

    private final ApiClient client;
    private final FaultKind kind;
    private final Consumer<String> out;
    /** The jobs that have not recovered yet, with their generation before the fault. */
    private final Map<String, Long> generationByPendingJob = new LinkedHashMap<>();

    private final Map<String, Long> stepBefore = new HashMap<>();
    private final long startNs;
    private boolean withinDeadline = true;

    DrillWatch(ApiClient client, List<String> jobs, FaultKind kind, Consumer<String> out) {
        this.client = client;
        this.kind = kind;
        this.out = out;
        jobs.forEach(job -> generationByPendingJob.put(
                job, client.job(job).path("generation").asLong()));
        this.startNs = System.nanoTime();
    }

    /**
     * Watches a fault that is undone after the given time, regardless of the cluster's state. Returns the exit code.
     */
    int follow(InjectedFault fault, TimeSpan time) throws IOException, InterruptedException {
        // undo the fault on another thread, because polling a paused node blocks
        CompletableFuture<IOException> undoResult = CompletableFuture.supplyAsync(
                () -> {
                    try {
                        fault.close();
                        return null;
                    } catch (IOException e) {
                        return e;
                    }
                },
                CompletableFuture.delayedExecutor(time.millis(), TimeUnit.MILLISECONDS));
        try (fault) {
            int exitCode = follow();
            IOException failure = undoResult.join();
            if (failure != null) {
                throw failure;
            }
            return exitCode;
        }
    }

    /** Prints the promised recovery and each job's actual recovery time. Returns the exit code. */
    int follow() throws InterruptedException {
        if (generationByPendingJob.isEmpty()) {
            out.accept("observed: it was not working on a job");
            return 0;
        }
        out.accept(String.format(
                Locale.ROOT, "promised: %s, within %.0f s", kind.expectedBehaviour(), kind.recoveryObjectiveSeconds()));
        while (!generationByPendingJob.isEmpty() && elapsedMs() < TIMEOUT_MS) {
            generationByPendingJob.keySet().removeIf(this::hasRecovered);
            TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
        }
        for (String job : generationByPendingJob.keySet()) {
            out.accept("observed: no step within " + TIMEOUT_MS / 1000 + " s; steel job " + job + " says why");
        }
        return withinDeadline && generationByPendingJob.isEmpty() ? 0 : CommandFailure.FAILED;
    }

    private boolean hasRecovered(String job) {
        JsonNode status;
        try {
            status = client.job(job);
        } catch (CommandFailure failure) {
            if (failure.exitCode() == CommandFailure.UNREACHABLE) {
                return false;
            }
            throw failure;
        }
        long step = status.path("step").asLong();
        long elapsedMs = elapsedMs();
        if (elapsedMs < REPORT_DELAY_MS || !stepBefore.containsKey(job)) {
            stepBefore.put(job, step);
        }
        // a step is reported once the next one is decided, so the first new one may predate the fault
        boolean progressed = step > stepBefore.get(job) + 1;
        if (status.path("step_generation").asLong(status.path("generation").asLong()) <= generationByPendingJob.get(job)
                && !progressed) {
            return false;
        }
        withinDeadline &= elapsedMs <= 1000 * kind.recoveryObjectiveSeconds();
        out.accept(String.format(
                Locale.ROOT,
                "observed: step %d of job %s after %.2f s, with %d workers",
                step,
                job,
                elapsedMs / 1e3,
                status.path("workers").asInt()));
        return true;
    }

    private long elapsedMs() {
        return (System.nanoTime() - startNs) / 1_000_000;
    }
}
