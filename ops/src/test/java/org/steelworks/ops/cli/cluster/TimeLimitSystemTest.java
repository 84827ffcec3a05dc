package org.steelworks.ops.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.NodeProcesses;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;

/** Time limits on a real node. The short forms are in {@code ClusterCommandsTest} and {@code SharingActorTest}. */
@Timeout(900)
@Tag("long")
class TimeLimitSystemTest {
    @TempDir
    Path dir;

    @Test
    void shouldKeepTheTimeThroughAKillAndResumeWithTheSameBits() throws Exception {
        Path recipe = TinyRun.write(dir, TinyRun.ENDLESS);
        TrainedRun run = new TrainedRun(dir.resolve("limited"));
        try (NodeProcesses nodes = new NodeProcesses(dir.resolve("nodes"))) {
            start(nodes);
            String job = nodes.ok("submit", recipe, "--dir", run.dir(), "--time-limit", "1h");
            run.awaitStep(2);
            long beforeKill = usedSeconds(nodes, job);
            nodes.kill(NodeProcesses.CONTROL);
            start(nodes);
            run.awaitStep(run.steps() + 2);
            assertThat(usedSeconds(nodes, job)).isGreaterThan(beforeKill);
            stop(nodes, job);

            long steps = run.steps();
            // A start on a busy machine can take all the added time.
            for (long more = 3; run.steps() == steps; more *= 2) {
                long limit = usedSeconds(nodes, job) + more;
                nodes.ok("resume", job, "--time-limit", limit + "s");
                assertRunsOutOfTime(nodes, job);
                assertThat(usedSeconds(nodes, job)).isGreaterThanOrEqualTo(limit);
            }
            assertThat(run.dir().resolve("events.jsonl")).content().contains("the time limit of ");
            long lostSteps = nodes.json("job", job, "--json").path("lost_steps").asLong();
            nodes.ok("resume", job, "--time-limit", "1d");
            run.awaitStep(run.steps() + 2);
            stop(nodes, job);
            assertThat(nodes.json("job", job, "--json").path("lost_steps").asLong())
                    .isEqualTo(lostSteps);

            assertMaximumStopsForksAndPipelines(nodes, job, recipe);
        }
        run.assertHealthy(recipe, dir.resolve("alone"));
    }

    private void assertMaximumStopsForksAndPipelines(NodeProcesses nodes, String parent, Path recipe) throws Exception {
        Path token = Files.writeString(
                dir.resolve("token"),
                nodes.ok("token", "create", "--role", "admin", "--name", "ada", "--time-limit", "2s"));
        CliRun fork = CliRun.of("fork", parent, "--at", 1, "--cluster", nodes.url(), "--token-file", token);
        assertThat(fork.exitCode()).as(fork.err()).isZero();
        assertRunsOutOfTime(nodes, fork.out().strip());
        assertRunsOutOfTime(nodes, nodes.ok("fork", parent, "--at", 1, "--time-limit", "1s"));
        assertThat(CliRun.of(
                                "fork",
                                parent,
                                "--at",
                                1,
                                "--time-limit",
                                "3s",
                                "--cluster",
                                nodes.url(),
                                "--token-file",
                                token)
                        .err())
                .contains("this token allows at most 2s");

        Path stages = Files.writeString(
                dir.resolve("stages.yaml"), "kind: pipeline\nstages: [" + recipe.getFileName() + "]\n");
        CliRun submitted = CliRun.of("submit", stages, "--cluster", nodes.url(), "--token-file", token);
        assertThat(submitted.exitCode()).as(submitted.err()).isZero();
        String pipeline = submitted.out().strip();
        assertRunsOutOfTime(nodes, pipeline);
        JsonNode jobs = nodes.json("jobs", "--json").path("jobs");
        assertThat(jobs)
                .filteredOn(each -> each.path("reason").asText().contains("resume job " + pipeline))
                .as("the pipeline and its stage")
                .hasSize(2)
                .allMatch(each -> each.path("state").asText().equals("stopped"));

        nodes.ok("resume", pipeline, "--time-limit", "1d");
        nodes.awaitJob(pipeline, "running", ".*running, step.*");
        stop(nodes, pipeline);
    }

    private static void start(NodeProcesses nodes) throws Exception {
        nodes.start(NodeProcesses.CONTROL, "control, data, gpu", "worker.slots = 1");
        nodes.awaitOk("jobs");
    }

    private static void stop(NodeProcesses nodes, String job) {
        nodes.ok("stop", job);
        nodes.awaitJob(job, "stopped", "stopped on request");
    }

    private static void assertRunsOutOfTime(NodeProcesses nodes, String job) {
        CliRun waited = nodes.steel("wait", job);
        assertThat(waited.exitCode()).isEqualTo(1);
        assertThat(waited.err()).contains("Job " + job + " stopped: the time limit of ");
    }

    private static long usedSeconds(NodeProcesses nodes, String job) {
        return nodes.json("job", job, "--json").required("time_used_seconds").asLong();
    }
}
