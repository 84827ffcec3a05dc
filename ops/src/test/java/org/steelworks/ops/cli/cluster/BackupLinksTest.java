package org.steelworks.ops.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.ops.cli.cluster.BackedUpNode.tree;
import static org.steelworks.ops.cli.cluster.BackedUpNode.write;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.io.Disk;
import org.steelworks.ops.admin.support.JobsLocation;

/** Which links {@code steel backup} follows, and what it says about the others. */
class BackupLinksTest {
    private BackedUpNode cluster;
    private Path run;

    @BeforeEach
    void createNode(@TempDir Path dir) throws IOException {
        cluster = new BackedUpNode(dir);
        run = cluster.addRun("pretrain-0001");
    }

    private Path secrets() throws IOException {
        return write(cluster.dir.resolve("private/key"), "secret").getParent();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "token",
                ".witness",
                "jobs",
                "jobs/pretrain-0001",
                "jobs/sft-0007",
                "jobs/uploads",
                "jobs/uploads/0123456789abcdef",
                "jobs/pretrain-0001/checkpoints",
                "jobs/pretrain-0001/" + BackedUpNode.CHECKPOINT,
                "jobs/pipeline-0002/1-pretrain",
                "jobs/pipeline-0002/1-pretrain/checkpoints"
            })
    void shouldFollowAnOperatorsLink(String name) throws IOException {
        write(cluster.jobs.resolve(BackedUpNode.UPLOAD + "/train.jsonl"), "rows");
        write(cluster.jobs.resolve("sft-0007/ledger.jsonl"), "of a deleted job");
        cluster.record("pipeline-0002", cluster.jobs.resolve("pipeline-0002"), "SUCCEEDED", 0, "");
        cluster.addRun("pretrain-0003", cluster.jobs.resolve("pipeline-0002/1-pretrain"));
        Map<String, String> expected = tree(cluster.node);
        cluster.moveAndLink(cluster.node.resolve(name), "moved");

        assertThat(cluster.backUp(0)).hasLineCount(1);

        cluster.restoreCopy();
        Disk.delete(cluster.dir.resolve("large"));
        assertThat(tree(cluster.copy())).isEqualTo(expected);
    }

    @Test
    void shouldFollowRelativeLinksInsideLinkedFolders() throws IOException {
        Map<String, String> expected = tree(cluster.node);
        Path jobs = cluster.moveAndLink(cluster.jobs, "jobs");
        Files.move(run, jobs.resolveSibling("run"));
        Files.createSymbolicLink(run, Path.of("../run"));
        cluster.moveAndLink(run.resolve("checkpoints"), "checkpoints");

        cluster.backUp(0);

        assertThat(cluster.restoreCopy()).contains(cluster.jobs + " was a link to " + jobs);
        assertThat(tree(cluster.copy())).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "jobs/pretrain-0001/notes, 0",
        "jobs/pretrain-0001/notes.tmp, 0",
        "jobs/pretrain-0001/plots/checkpoints, 0",
        "jobs/pretrain-0001/jobs/sft-0005, 0",
        "jobs/pretrain-0001/checkpoints/latest, 0",
        "jobs/pretrain-0001/checkpoints/step-00000009, 1",
        "jobs/pretrain-0001/checkpoints/step-00000004/more, 1",
        "jobs/pretrain-0001/start, 1",
        "jobs/pretrain-0001/examples/train, 1",
        "jobs/mine, 0",
        "jobs/uploads/other, 0",
        "jobs/" + BackedUpNode.UPLOAD + ", 1",
        "jobs/" + BackedUpNode.UPLOAD + "/data, 0",
        "jobs/" + BackedUpNode.UPLOAD + "/checkpoints, 0",
        "old-jobs/pretrain-0001/notes, 0"
    })
    void shouldNameAndNotFollowALinkThatASubmitterCanMake(String name, int exitCode) throws IOException {
        Path link = cluster.node.resolve(name);
        Files.createDirectories(link.getParent());
        Map<String, String> expected = tree(cluster.node);
        Files.createSymbolicLink(link, secrets());

        assertThat(cluster.backUp(exitCode)).contains(link + " ");

        assertThat(cluster.restoreCopy()).contains(link + " ");
        assertThat(tree(cluster.copy())).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"jobs/sft-0009", "mine", "pretrain-0002"})
    void shouldNotFollowALinkThatWasGivenAsDir(String name) throws IOException {
        Path link = Files.createSymbolicLink(cluster.node.resolve(name), secrets());
        cluster.record("pretrain-0002", link, "SUCCEEDED", 4, "");

        assertThat(cluster.backUp(1)).contains(link + " is a link", "Job pretrain-0002 is omitted");

        cluster.restoreCopy();
        assertThat(cluster.copy().resolve(name)).doesNotExist();
    }

    @Test
    void shouldTakeOnlyTheRunsOwnCheckpointsThroughALink() throws IOException {
        Map<String, String> expected = tree(cluster.node);
        Path target = cluster.moveAndLink(run.resolve("checkpoints"), "checkpoints");
        write(target.resolve("key"), "secret");
        write(target.resolve("step-00000004/other-key"), "secret");

        assertThat(cluster.backUp(0)).contains("checkpoints/key is omitted", "step-00000004/other-key is omitted");
        cluster.restoreCopy();
        assertThat(tree(cluster.copy())).isEqualTo(expected);
    }

    @Test
    void shouldNotTakeTheCheckpointsOfAnotherRecipeThroughALink() throws IOException {
        cluster.moveAndLink(run.resolve("checkpoints"), "checkpoints");
        write(run.resolve("recipe.resolved.yaml"), "# recipe digest 0123\n");

        assertThat(cluster.backUp(1))
                .contains("Job pretrain-0001 is incomplete", "not an intact checkpoint of that run");

        cluster.restoreCopy();
        assertThat(cluster.copy().resolve("jobs/pretrain-0001/checkpoints")).isEmptyDirectory();
    }

    @ParameterizedTest
    @CsvSource({
        "jobs, nowhere, does not exist, omitted",
        "jobs, jobs, loops, omitted",
        "jobs, .., loops, omitted",
        "jobs/pretrain-0001, nowhere, does not exist, omitted",
        "jobs/pretrain-0001, ., loops, omitted",
        "jobs/pretrain-0001/checkpoints, nowhere, does not exist, incomplete",
        "jobs/pretrain-0001/checkpoints, checkpoints, loops, incomplete",
        "jobs/pretrain-0001/checkpoints, ledger.jsonl, not a folder, incomplete"
    })
    void shouldFailForAnOperatorsLinkThatLeadsNowhere(String name, String target, String why, String state)
            throws IOException {
        Path link = cluster.node.resolve(name);
        Disk.delete(link);
        Files.createSymbolicLink(link, Path.of(target));
        String[] expected = {"Job pretrain-0001 is " + state + ": " + link + " is a link to " + target, why};

        assertThat(cluster.backUp(1)).contains(expected).contains("was written, but it is incomplete");
        assertThat(cluster.restoreCopy()).contains(expected);
    }

    @Test
    void shouldOnlyNameASubmittersLinkThatLeadsNowhere() throws IOException {
        Files.createSymbolicLink(run.resolve("gone"), Path.of("nowhere"));
        Files.createSymbolicLink(run.resolve("loop\nWarning"), Path.of(".."));

        assertThat(cluster.backUp(0))
                .contains(
                        "gone is a link to nowhere, which does not exist", "loop?Warning is a link to .., which loops");
    }

    @Test
    void shouldSaveAFolderOfJobsOnceIfTwoPathsLeadToIt() throws IOException {
        Files.move(cluster.jobs, cluster.node.resolve("disk"));
        Files.createSymbolicLink(cluster.jobs, Path.of("disk"));

        assertThat(cluster.backUp(0)).contains("disk is saved only once");

        cluster.restoreCopy();
        assertThat(cluster.copy().resolve("disk")).doesNotExist();
        assertThat(tree(cluster.copy().resolve("jobs"))).isEqualTo(tree(cluster.jobs));
    }

    @Test
    void shouldFollowLinksInAFolderOfJobsWithAnotherName() throws IOException {
        Path runs = cluster.node.resolve("data/runs");
        JobsLocation.note(cluster.node, runs);
        Path linked = cluster.addRun("pretrain-0002", runs.resolve("pretrain-0002"));
        Map<String, String> expected = tree(cluster.node);
        cluster.moveAndLink(linked, "run");
        cluster.moveAndLink(runs, "runs");

        cluster.backUp(0);

        cluster.restoreCopy();
        assertThat(tree(cluster.copy())).isEqualTo(expected);
    }
}
