package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.PrintWriter;
import java.util.concurrent.TimeUnit;
import org.steelworks.core.spec.RunKind;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.ProgressLine;
import org.steelworks.ops.node.wiring.ShutdownSignals;

/**
 * Submits a job that verifies another job's steps, and waits for the result. A termination signal stops the
 * verification job.
 */
public record VerifyFollower(ApiClient client, String jobId, PrintWriter out, PrintWriter err) {
    private static final long POLL_INTERVAL_MS = 300;

    /**
     * Whether an argument has the form of a job ID.
     *
     * @param argument the argument, such as {@code pretrain-0003}
     */
    public static boolean isJob(String argument) {
        int dash = argument.lastIndexOf('-');
        return dash > 0
                && argument.substring(dash + 1).matches("[0-9]{1,18}")
                && RunKind.of(argument.substring(0, dash)).isPresent();
    }

    /**
     * Submits the verification job and follows it.
     *
     * @param to the last step to verify, or null for the newest
     * @return the exit code
     */
    public int verify(long from, Long to, ProgressLine progress) throws InterruptedException {
        JsonNode trainingJob = client.job(jobId);
        if (!RunKind.ofJob(trainingJob.path("kind").asText()).trains()) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "job " + jobId + " is of kind " + trainingJob.path("kind").asText()
                            + ", which has no ledger: name a job that trains");
        }
        ObjectNode steps = JsonNodeFactory.instance
                .objectNode()
                .put("run", trainingJob.path("dir").asText())
                .put("from", from);
        if (to != null) {
            steps.put("to", to);
        }
        ObjectNode body = JsonNodeFactory.instance.objectNode();
        body.put("recipe", "kind: verify\nverify: " + steps + "\n").put("name", "ledger of " + jobId);
        try (ShutdownSignals signals = ShutdownSignals.install()) {
            String id = client.submit(body, null).path("id").asText();
            err.println("job " + id + " verifies " + jobId);
            try {
                return reportResult(id, follow(id, progress, signals));
            } catch (ShutdownSignals.ShutdownRequested interruption) {
                stop(id);
                return interruption.exitCode();
            }
        }
    }

    private JsonNode follow(String id, ProgressLine progress, ShutdownSignals signals) throws InterruptedException {
        OutageRetry outage = new OutageRetry(err, "the job keeps running");
        while (true) {
            signals.throwIfSignalled();
            try {
                JsonNode job = client.job(id);
                outage.onSuccess();
                if (LogFollower.hasEnded(job)) {
                    return job;
                }
                long done = job.path("step").asLong();
                long total = job.path("steps").asLong();
                if (total > 0) {
                    progress.show(done, total, done + "/" + total + " steps");
                }
                TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
            } catch (CommandFailure failure) {
                outage.onFailure(failure);
            }
        }
    }

    private void stop(String id) {
        try {
            client.change(id, "stop", JsonNodeFactory.instance.objectNode());
        } catch (CommandFailure failure) {
            throw new CommandFailure(failure.exitCode(), "job " + id + " continues: " + failure.getMessage(), failure);
        }
        err.println("job " + id + " is stopped; steel resume " + id + " verifies the remaining parts");
    }

    private int reportResult(String id, JsonNode job) {
        for (JsonNode part : job.path("verdicts")) {
            part.path("notes").forEach(note -> err.println(note.asText()));
            if (!part.path("difference").isNull()) {
                throw new CommandFailure(
                        CommandFailure.FAILED,
                        jobId + ": " + part.path("verdict").asText());
            }
            if (!part.path("base").isNull()) {
                out.println(part.path("verdict").asText());
            }
        }
        if (!job.path("state").asText().equals("succeeded")) {
            throw new CommandFailure(
                    CommandFailure.FAILED,
                    "job " + id + " " + job.path("state").asText() + " before all steps of " + jobId
                            + " were verified: " + job.path("reason").asText());
        }
        return 0;
    }
}
