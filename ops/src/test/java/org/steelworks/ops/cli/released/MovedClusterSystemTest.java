package org.steelworks.ops.cli.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.steelworks.ops.cli.ClusterCli;
import org.steelworks.ops.cli.LabRun;
import org.steelworks.ops.cli.ReleasedFolders;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;

/** Moves and copies clusters of real processes, and lets their jobs finish. The short form is {@code RelocatedClusterSystemTest}. */
@Tag("long")
@Timeout(900)
class MovedClusterSystemTest {
    private static final Path ROOT = Path.of("/tmp/steelworks-released-moved");
    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final int STEPS = 600;
    private static final List<String> STOPPED = List.of("pretrain-0002", "pretrain-0003");
    private static final String RUNNING = "pretrain-0004";

    private final List<Process> nodes = new ArrayList<>();
    private ReleasedFolders folders;

    @BeforeEach
    void extractFolders() throws IOException {
        folders = ReleasedFolders.extract("moved.zip", ROOT);
    }

    @AfterEach
    void remove() throws Exception {
        for (Process node : nodes) {
            SteelProcess.kill(node);
        }
        folders.close();
    }

    private ClusterCli up(Path cluster) throws IOException {
        Path log = ROOT.resolve("up-" + nodes.size() + ".log");
        nodes.add(SteelProcess.start(
                log, LabRun.SMALL_JVM_FLAGS, List.of("up", "--dir", cluster, "--workers=1", "--port=0", "--no-save")));
        String output = await().atMost(PATIENCE).until(() -> Files.readString(log), text -> text.contains("\nToken "));
        String url = output.lines()
                .filter(line -> line.startsWith("Cluster "))
                .findFirst()
                .orElseThrow();
        return new ClusterCli(url.substring("Cluster ".length()), cluster.resolve("node/token"));
    }

    private static TrainedRun run(ClusterCli cli, String job) throws IOException {
        return new TrainedRun(Path.of(cli.job(job).path("dir").asText()));
    }

    /** The shell lines of the manual's procedure, for this test's folders. */
    private static List<String> procedure() throws IOException {
        return Files.readAllLines(Path.of("../docs/guides/operations.md")).stream()
                .dropWhile(line -> !line.equals("## Moving a cluster"))
                .dropWhile(line -> !line.equals("```sh"))
                .skip(1)
                .takeWhile(line -> !line.equals("```"))
                .map(line -> line.replace("/big", ROOT + "/big").replaceFirst(" +#.*", ""))
                .toList();
    }

    @Test
    void shouldFinishTheJobsOfAReleaseAfterTheManualsProcedure() throws Exception {
        ClusterCli.shell(ROOT, "mv cluster steel-cluster && mkdir big");
        String saved = Files.readString(ROOT.resolve("steel-cluster/node/jobs/" + RUNNING + "/ledger.jsonl"));
        // What an interrupted copy has left: a truncated file, and a missing folder
        ClusterCli.shell(
                ROOT,
                "cp -a steel-cluster big && cd big/steel-cluster/node && : >journal.mv.db && rm -r jobs/" + RUNNING);
        ClusterCli cli = null;
        for (String line : procedure()) {
            if (line.startsWith("./steel up --dir ")) {
                cli = up(Path.of(line.substring("./steel up --dir ".length())));
            } else {
                ClusterCli.shell(ROOT, line);
            }
        }
        assertThat(cli).isNotNull();

        // Another CPU model than that of the release needs a new chapter.
        JsonNode running = cli.awaitJob(
                RUNNING,
                job -> job.path("state").asText().equals("succeeded")
                        || job.path("reason").asText().contains("chapter"));
        boolean isSameCpu = running.path("state").asText().equals("succeeded");
        if (!isSameCpu) {
            cli.ok("stop", RUNNING);
            cli.awaitState(RUNNING, "stopped");
            cli.ok("resume", RUNNING, "--new-chapter");
        }
        for (String job : STOPPED) {
            cli.ok("resume", job, "--new-chapter");
        }
        String healthy = cli.ok("submit", ROOT.resolve("work/recipe.yaml")).strip();
        cli.awaitState(healthy, "succeeded");
        for (String job : List.of(RUNNING, STOPPED.get(0), STOPPED.get(1))) {
            assertThat(cli.awaitState(job, "succeeded").path("step").asInt()).isEqualTo(STEPS);
            if (isSameCpu) {
                run(cli, job).assertSameAs(run(cli, healthy), STEPS);
            }
        }
        assertThat(run(cli, RUNNING).dir().resolve("ledger.jsonl")).content().startsWith(saved);
        cli.ok("download", "pretrain-0001", "--out", ROOT.resolve("result"));
        assertThat(List.of(ROOT.resolve("cluster"), ROOT.resolve("steel-cluster")))
                .noneMatch(Files::exists);
    }

    @Test
    void shouldKeepItsWorkerBesideACopyAndItsBitsThroughALostDiskAndAMove() throws Exception {
        Path recipe = TinyRun.write(Files.createDirectories(ROOT.resolve("tiny")), TinyRun.ENDLESS);
        ClusterCli cli = up(ROOT.resolve("a"));
        String job = cli.ok("submit", recipe, "--set=checkpoint.every_steps=5").strip();
        TrainedRun run = run(cli, job);
        run.awaitStep(20);

        ClusterCli.shell(ROOT, "mv a/node/jobs away");
        cli.awaitWaiting(job, "waits for the folder " + run.dir());
        await().atMost(PATIENCE)
                .until(() -> cli.status().at("/workers/0/state").asText().equals("idle"));
        assertThat(ROOT.resolve("a/node/jobs")).doesNotExist();

        String workers = Files.readString(ROOT.resolve("a/node/workers.pids"));
        ClusterCli.shell(ROOT, "cp -a a trial");
        ClusterCli trial = up(ROOT.resolve("trial"));
        await().atMost(PATIENCE)
                .until(() -> trial.status().at("/workers/0/state").asText().equals("idle"));
        assertThat(ROOT.resolve("a/node/workers.pids")).hasContent(workers);
        SteelProcess.kill(nodes.get(1));

        ClusterCli.shell(ROOT, "mv away a/node/jobs");
        run.awaitStep(run.steps() + 20);
        SteelProcess.kill(nodes.get(0));
        ClusterCli.shell(ROOT, "mv a b");
        ClusterCli moved = up(ROOT.resolve("b"));
        TrainedRun there = run(moved, job);
        there.awaitStep(there.steps() + 20);
        moved.ok("stop", job);
        moved.awaitState(job, "stopped");

        assertThat(ROOT.resolve("a")).doesNotExist();
        there.assertHealthy(recipe, ROOT.resolve("healthy"));
    }
}
