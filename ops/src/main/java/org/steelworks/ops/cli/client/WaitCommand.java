package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.ProgressLine;
import org.steelworks.ops.run.files.ReasonJson;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code steel wait}. */
@Command(
        name = "wait",
        description = {
            "Wait until jobs have ended.",
            "Exits with code 0 only if each job succeeded, or was dropped by --halving."
        },
        mixinStandardHelpOptions = true)
public final class WaitCommand implements Callable<Integer> {
    private static final long POLL_INTERVAL_MS = 500;

    @Spec
    private CommandSpec spec;

    @Mixin
    private JobSelection selection;

    @Override
    public Integer call() throws IOException, InterruptedException {
        ApiClient client = selection.client();
        PrintWriter err = spec.commandLine().getErr();
        List<JsonNode> jobs = new OutageRetry(err, "then the wait begins").call(() -> selection.jobs(client));
        return await(client, jobs.stream().map(job -> job.path("id").asText()).toList(), err);
    }

    /** Shows the progress of one job, and returns it once it has ended. */
    public static JsonNode awaitWithProgress(CommandSpec command, ApiClient client, String id)
            throws InterruptedException {
        PrintWriter err = command.commandLine().getErr();
        JsonNode job = client.job(id);
        OutageRetry outage = new OutageRetry(err, "then the wait continues");
        if (!LogFollower.hasEnded(job)) {
            err.println("Waiting for job " + id + " to end.");
        }
        try (ProgressLine line = Invocation.of(command).progress("waiting")) {
            while (!LogFollower.hasEnded(job)) {
                String reason = job.path("reason").asText().isEmpty() ? "" : ": " + ClusterTable.text(job, "reason");
                line.show(
                        job.path("step").asLong(),
                        Math.max(1, job.path("steps").asLong()),
                        job.path("state").asText() + reason);
                TimeUnit.SECONDS.sleep(1);
                try {
                    job = client.job(id);
                    outage.onSuccess();
                } catch (CommandFailure e) {
                    outage.onFailure(e);
                }
            }
        }
        return job;
    }

    /** Reports the end of each job in turn, and returns the exit code. */
    public static int await(ApiClient client, List<String> ids, PrintWriter err) throws InterruptedException {
        OutageRetry outage = new OutageRetry(err, "then the wait continues");
        int exitCode = 0;
        for (String id : ids) {
            JsonNode job = outage.call(() -> client.job(id));
            boolean warned = false;
            while (!LogFollower.hasEnded(job)) {
                if (!warned && waitsFor(job, ReasonCode.HALVING_INCOMPLETE)) {
                    warned = true;
                    err.println("Job " + id + " waits: " + ClusterTable.text(job, "reason"));
                }
                if (waitsFor(job, ReasonCode.HALVING_UNDECIDED)) {
                    err.println("Job " + id + " cannot continue: " + ClusterTable.text(job, "reason"));
                    return CommandFailure.FAILED;
                }
                TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
                job = outage.call(() -> client.job(id));
            }
            String state = job.path("state").asText();
            boolean dropped = ReasonJson.read(job).is(ReasonCode.HALVING_DROPPED);
            err.println("Job " + id + " " + state
                    + (dropped ? " at step " + job.path("step").asLong() : "")
                    + (job.path("reason").asText().isEmpty() ? "" : ": " + ClusterTable.text(job, "reason")));
            JobWarnings.printEvents(client, job, err);
            JobWarnings.print(client, job, err);
            exitCode = state.equals("succeeded") || dropped ? exitCode : CommandFailure.FAILED;
        }
        return exitCode;
    }

    private static boolean waitsFor(JsonNode job, ReasonCode cause) {
        return ReasonJson.read(job).details().stream().anyMatch(detail -> detail.is(cause));
    }
}
