package org.steelworks.ops.cli.released;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.generation.Chapter;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.ReleasedFolders;
import org.steelworks.ops.node.wiring.LocalNode;

/**
 * Tests resuming from the folders, journals, checkpoints and ledgers of the first release. The results must be
 * bit-identical to that release's. On different hardware, the runs resume in a new chapter.
 */
@Timeout(900)
class ReleasedFoldersSystemTest {
    private static final int STEPS = 40;
    private static final ObjectMapper JSON = new ObjectMapper();

    private ReleasedFolders folders;

    @BeforeEach
    void extractFolders() throws IOException {
        folders = ReleasedFolders.extract();
    }

    @AfterEach
    void remove() throws IOException {
        folders.close();
    }

    /** The short form is {@code ReleasedClusterSystemTest}. */
    @Test
    @Tag("long")
    void shouldResumeTheJobsOfACluster() throws Exception {
        Path dir = ReleasedFolders.ROOT.resolve("cluster/node");
        try (LocalNode node = LocalNode.start(new LocalNode.Options(dir, 2, 1, 0, Map.of()))) {
            assertThat(job(node, 1).path("state").asText()).isEqualTo("succeeded");
            assertThat(job(node, 1).path("name").asText()).isEqualTo("done");
            assertThat(job(node, 2).path("state").asText()).isEqualTo("stopped");
            assertThat(job(node, 2).path("step").asLong()).isEqualTo(12);
            assertThat(job(node, 3).path("state").asText()).isNotIn("failed", "stopped");

            CliRun resumed = steel(node, "resume", "pretrain-0002", "--new-chapter");
            assertThat(resumed.exitCode()).as(resumed.err()).isZero();
            Awaitility.await("jobs end")
                    .atMost(Duration.ofSeconds(200))
                    .until(() -> ended(job(node, 2)) && ended(job(node, 3)));
            assertThat(job(node, 2).path("reason").asText()).isEmpty();
            assertThat(job(node, 3).path("reason").asText()).isEmpty();
        }
        boolean sameChapter = assertFinalState("cluster/node/jobs/pretrain-0002", 12);
        if (sameChapter) {
            assertThat(chapter("cluster/node/jobs/pretrain-0003").number()).isEqualTo(1);
            assertDigestsMatchRelease("cluster/node/jobs/pretrain-0003");
        }
        assertDigestsMatchRelease("cluster/node/jobs/pretrain-0001");
    }

    @Test
    void shouldResumeAKilledRunWithAddedData() throws Exception {
        CliRun resumed = CliRun.of(
                "train",
                ReleasedFolders.ROOT.resolve("work/tiny.yaml"),
                "--dir",
                ReleasedFolders.ROOT.resolve("run"),
                "--workers",
                1,
                "--resume",
                "--new-chapter");

        assertThat(resumed.exitCode()).as(resumed.err()).isZero();
        assertFinalState("run", 20);
    }

    /**
     * Checks a finished run. Returns true if it stayed in its first chapter, and so matches the release bit for bit.
     */
    private static boolean assertFinalState(String run, long resumeStep) throws Exception {
        Chapter chapter = chapter(run);
        if (chapter.number() == 1) {
            assertDigestsMatchRelease(run);
            return true;
        }
        assertThat(chapter.step()).isEqualTo(resumeStep);
        assertThat(chapter.differs()).doesNotContain("kernels was");
        try (StepLedgerReader ledger = StepLedgerReader.open(new DirectoryStore(path(run)), "")) {
            assertThat(ledger.lastStep()).isEqualTo(STEPS);
        }
        return false;
    }

    private static void assertDigestsMatchRelease(String run) throws Exception {
        assertThat(ReleasedFolders.actualDigests(path(run))).isEqualTo(ReleasedFolders.expectedDigests(run));
    }

    private static Chapter chapter(String run) throws IOException {
        return StepLedgerReader.chapter(new DirectoryStore(path(run)), "");
    }

    private static Path path(String run) {
        return ReleasedFolders.ROOT.resolve(run);
    }

    private static boolean ended(JsonNode job) {
        return List.of("succeeded", "failed").contains(job.path("state").asText());
    }

    private static JsonNode job(LocalNode node, int number) throws IOException {
        CliRun result = steel(node, "job", "pretrain-000" + number, "--json");
        assertThat(result.exitCode()).as(result.err()).isZero();
        return JSON.readTree(result.out());
    }

    private static CliRun steel(LocalNode node, Object... arguments) {
        List<Object> all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of("--cluster", node.url(), "--token-file", node.tokenFile()));
        return CliRun.of(all.toArray());
    }
}
