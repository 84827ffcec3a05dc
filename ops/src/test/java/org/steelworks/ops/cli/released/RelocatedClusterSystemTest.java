package org.steelworks.ops.cli.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.steelworks.ops.cli.ClusterCli;
import org.steelworks.ops.cli.ReleasedFolders;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.node.wiring.LocalNode;

/**
 * A cluster of commit 4b3e4badd is moved or copied, or loses a folder. Its node has no workers here, and {@code
 * MovedClusterSystemTest} trains.
 */
@Timeout(600)
class RelocatedClusterSystemTest {
    private static final Path ROOT = Path.of("/tmp/steelworks-released-moved");
    private static final String DONE = "pretrain-0001";
    private static final String STOPPED = "pretrain-0002";
    private static final String OUTSIDE = "pretrain-0003";
    private static final String RUNNING = "pretrain-0004";
    private static final String MISSING = "waits for the folder ";
    private static final String SHARED = "also belongs to the cluster in " + ROOT.resolve("cluster/node");

    private ReleasedFolders folders;
    private ClusterCli cli;

    @BeforeEach
    void extractFolders() throws IOException {
        folders = ReleasedFolders.extract("moved.zip", ROOT);
    }

    @AfterEach
    void remove() throws IOException {
        folders.close();
    }

    private LocalNode start(String cluster, Map<String, Object> settings) {
        LocalNode node =
                LocalNode.start(new LocalNode.Options(ROOT.resolve(cluster).resolve("node"), 0, 1, 0, settings));
        cli = new ClusterCli(node.url(), node.tokenFile());
        return node;
    }

    private static Path folder(String cluster, String job) {
        return ROOT.resolve(cluster).resolve("node/jobs").resolve(job);
    }

    private static void shell(String line) throws IOException, InterruptedException {
        ClusterCli.shell(ROOT, line);
    }

    private void awaitOnlyWorkersAreMissing(String job) {
        cli.awaitJob(job, view -> view.path("reason").asText().contains("worker"));
    }

    @Test
    void shouldFindItsFilesAfterEachMove() throws Exception {
        String digest = Files.readAllLines(folder("cluster", STOPPED).resolve("recipe.resolved.yaml"))
                .get(0);
        shell("mv cluster first && mv outside away");
        try (LocalNode node = start("first", Map.of())) {
            assertThat(cli.job(DONE).path("dir").asText())
                    .isEqualTo(folder("first", DONE).toString());
        }
        // The folder outside has missed the first move.
        shell("mv first second && ln -s second link && mv away outside");
        try (LocalNode node = start("link", Map.of())) {
            for (String job : List.of(DONE, STOPPED, OUTSIDE, RUNNING)) {
                Path dir = job.equals(OUTSIDE) ? ROOT.resolve("outside") : folder("link", job);
                assertThat(cli.job(job).path("dir").asText()).isEqualTo(dir.toString());
                assertThat(dir.resolve("recipe.resolved.yaml"))
                        .content()
                        .contains(folder("link", "uploads").toString())
                        .doesNotContain(ROOT + "/cluster", ROOT + "/first");
            }
            assertThat(folder("link", STOPPED).resolve("recipe.resolved.yaml"))
                    .content()
                    .startsWith(digest);
            assertThat(new ClusterCli(node.url(), ROOT.resolve("work/ada.token"))
                            .ok("submit", ROOT.resolve("work/recipe.yaml"), "--key=first", "--set=train.steps=20"))
                    .isEqualToIgnoringNewLines(DONE);
            cli.ok("download", DONE, "--out", ROOT.resolve("result"));
            cli.ok("delete", DONE, "--files");
            cli.ok("delete", OUTSIDE, "--files");
            assertThat(List.of(folder("second", DONE), ROOT.resolve("outside"), ROOT.resolve("cluster")))
                    .noneMatch(Files::exists);
            assertThat(cli.status().required("attention").findValuesAsText("kind"))
                    .doesNotContain("journal_went_back");
        }
    }

    @Test
    void shouldChangeNothingOfItsOriginalUntilItTakesOver() throws Exception {
        shell("cp -a cluster trial");
        Map<Path, String> original = Steel.fileDigests(ROOT.resolve("cluster"));
        Map<Path, String> outside = Steel.fileDigests(ROOT.resolve("outside"));
        try (LocalNode node = start("trial", Map.of())) {
            cli.ok("delete", DONE, "--files");
            assertThat(folder("trial", DONE)).doesNotExist();
            assertThat(cli.refusal("delete", OUTSIDE, "--files")).contains(SHARED, "copy-of");
            assertThat(cli.refusal("data", "add", OUTSIDE, ROOT.resolve("work/shards")))
                    .contains(SHARED);
            cli.ok("resume", OUTSIDE);
            cli.awaitWaiting(OUTSIDE, SHARED);
            cli.ok("stop", OUTSIDE);
            String intruder = cli.ok("submit", ROOT.resolve("work/recipe.yaml"), "--dir", folder("cluster", STOPPED))
                    .strip();
            cli.awaitWaiting(intruder, SHARED);
            cli.ok("resume", OUTSIDE);
            cli.awaitWaiting(OUTSIDE, SHARED);
            assertThat(Steel.fileDigests(ROOT.resolve("cluster"))).isEqualTo(original);
            assertThat(Steel.fileDigests(ROOT.resolve("outside"))).isEqualTo(outside);

            cli.ok("stop", intruder);
            shell("mv cluster retired && rm trial/node/copy-of");
            awaitOnlyWorkersAreMissing(OUTSIDE);
            await().atMost(Duration.ofMinutes(1)).until(() -> Files.exists(ROOT.resolve("outside/.steel-owner")));
        }
        try (LocalNode node = start("retired", Map.of())) {
            assertThat(cli.refusal("delete", OUTSIDE, "--files"))
                    .contains("the cluster in " + ROOT.resolve("trial/node"));
        }
    }

    @Test
    void shouldWaitForWhateverIsMissingAndCreateNothing() throws Exception {
        Path jobs = ROOT.resolve("cluster/node/jobs");
        shell("mv cluster/node/jobs disk");
        try (LocalNode node = start("cluster", Map.of())) {
            cli.awaitWaiting(RUNNING, MISSING + folder("cluster", RUNNING));
            assertThat(cli.job(RUNNING).path("workers").asInt()).isZero();
            assertThat(cli.refusal("download", DONE, "--out", ROOT.resolve("result")))
                    .contains("is missing or empty");
            assertThat(cli.refusal("delete", DONE, "--files")).contains("is missing or empty");
            assertThat(cli.refusal("data", "add", STOPPED, ROOT.resolve("work/shards")))
                    .contains(MISSING);
            String fresh = cli.ok("submit", ROOT.resolve("work/recipe.yaml")).strip();
            cli.awaitWaiting(fresh, MISSING + jobs + ",");
            cli.ok("stop", fresh);
            cli.ok("delete", DONE);
            assertThat(jobs).doesNotExist();

            shell("ln -s ../../disk cluster/node/jobs");
            awaitOnlyWorkersAreMissing(RUNNING);
            // A link that leads nowhere, an empty mount point, and a run without its checkpoints
            for (String loss : List.of(
                    "mv disk away; mv away disk",
                    "mv disk away && mkdir disk; rmdir disk && mv away disk",
                    "mv disk/%1$s/checkpoints away; mv away disk/%1$s/checkpoints".formatted(RUNNING))) {
                shell(loss.substring(0, loss.indexOf(';')));
                cli.awaitWaiting(RUNNING, MISSING);
                shell(loss.substring(loss.indexOf(';') + 1));
                awaitOnlyWorkersAreMissing(RUNNING);
            }
            shell("mv disk away");
            cli.awaitWaiting(RUNNING, MISSING);
            cli.ok("stop", RUNNING);
            cli.awaitState(RUNNING, "stopped");
        }
    }

    @Test
    void shouldFollowItsJobsToAnotherDiskAndNotCreateThatDisksFolder() throws Exception {
        Map<String, Object> settings =
                Map.of("steel.jobs.dir", ROOT.resolve("disk").toString());
        shell("mv cluster/node/jobs disk");
        try (LocalNode node = start("cluster", settings)) {
            assertThat(cli.job(DONE).path("dir").asText())
                    .isEqualTo(ROOT.resolve("disk").resolve(DONE).toString());
        }
        shell("cp -a cluster trial");
        assertThatThrownBy(() -> start("trial", settings)).hasMessageContainingAll("is a copy", "steel.jobs.dir");

        shell("mv cluster moved && mv disk away");
        try (LocalNode node = start("moved", settings)) {
            cli.awaitWaiting(RUNNING, MISSING);
            assertThat(ROOT.resolve("disk")).doesNotExist();
            shell("mv away disk");
            awaitOnlyWorkersAreMissing(RUNNING);
        }
    }
}
