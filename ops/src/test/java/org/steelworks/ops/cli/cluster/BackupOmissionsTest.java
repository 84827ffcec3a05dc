package org.steelworks.ops.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.ops.cli.cluster.BackedUpNode.tree;
import static org.steelworks.ops.cli.cluster.BackedUpNode.write;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.checkpoint.catalog.NewerCopy;
import org.steelworks.core.io.Disk;
import org.steelworks.core.witness.Fact;
import org.steelworks.core.witness.FactFolder;
import org.steelworks.ops.admin.support.JobsLocation;
import org.steelworks.ops.cli.CliRun;

/** The jobs that {@code steel backup} and {@code steel restore} name, and the exit code that cron sees. */
class BackupOmissionsTest {
    private BackedUpNode cluster;
    private Path run;

    @BeforeEach
    void createNode(@TempDir Path dir) throws IOException {
        cluster = new BackedUpNode(dir);
        run = cluster.addRun("pretrain-0001");
    }

    private void assertNamed(int exitCode, String... texts) throws IOException {
        assertThat(cluster.backUp(exitCode)).contains(texts);
        assertThat(cluster.restoreCopy()).contains(texts);
    }

    @Test
    void shouldFailAndNameEveryJobWithItsOwnDir() throws IOException {
        String recipe = Files.readString(run.resolve("recipe.resolved.yaml"));
        List<String> texts = new ArrayList<>();
        for (int i = 2; i < 32; i++) {
            Path own = cluster.dir.resolve("runs/" + i);
            cluster.record("pretrain-100" + i, own, "SUCCEEDED", 4, recipe);
            texts.add("Job pretrain-100" + i + " is omitted: its folder " + own + " is outside");
        }

        assertNamed(1, texts.toArray(String[]::new));
    }

    @Test
    void shouldFailForAJobWithItsOwnCheckpointDirUnlessTheUserSavesIt() throws IOException {
        Path own = cluster.dir.resolve("weights");
        String recipe = Files.readString(run.resolve("recipe.resolved.yaml"));
        cluster.record("pretrain-0001", run, "SUCCEEDED", 4, recipe.replace("  dir: null", "  dir: \"" + own + "\""));
        Disk.delete(run.resolve("checkpoints"));

        assertNamed(1, "Job pretrain-0001 is incomplete: its recipe puts its output into " + own, "--without-outside");

        CliRun chosen =
                CliRun.of("backup", cluster.node, "--out", cluster.dir.resolve("chosen.zip"), "--without-outside");
        assertThat(chosen.exitCode()).as(chosen.err()).isZero();
        assertThat(chosen.err()).contains("Note: Job pretrain-0001 is incomplete");
    }

    @ParameterizedTest
    @CsvSource({"SUCCEEDED, 0", "RUNNING, 1", "STOPPED, 4", "QUEUED, 4"})
    void shouldFailForAJobThatHasLostItsFolder(String state, long step) throws IOException {
        cluster.addRun("pretrain-00010");
        cluster.record("pretrain-0001", run, state, step, "");
        Disk.delete(run);

        assertNamed(1, "Warning: Job pretrain-0001 is omitted: its folder " + run + " is missing");
    }

    @Test
    void shouldMissNoFolderOfAJobThatNeverRanOrWasDeleted() throws IOException {
        cluster.record("sft-0002", cluster.jobs.resolve("sft-0002"), "QUEUED", 0, "");
        cluster.record("sft-0003", cluster.jobs.resolve("sft-0003"), "FAILED", 0, "");
        cluster.record("sft-0004", cluster.jobs.resolve("sft-0004"), "SUCCEEDED", 4, "");
        FactFolder.in(cluster.node).write(new Fact("sft-0004", (1L << 60) + 1, "{}"));

        assertThat(cluster.backUp(0)).hasLineCount(1);
        assertThat(cluster.restoreCopy()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"jobs, omitted", "jobs/pretrain-0001, omitted", "jobs/pretrain-0001/checkpoints, incomplete"})
    void shouldFailForAnEmptyMountPoint(String name, String state) throws IOException {
        Path disk = cluster.moveAndLink(cluster.node.resolve(name), "mount");
        Disk.delete(disk);
        Files.createDirectory(disk);

        assertNamed(1, "Job pretrain-0001 is " + state, "Mount its disk");
    }

    @Test
    void shouldFailForAMissingFolderOfJobs() throws IOException {
        Path jobs = cluster.dir.resolve("shared/jobs");
        JobsLocation.note(cluster.node, jobs);
        cluster.record("sft-0002", jobs.resolve("sft-0002"), "SUCCEEDED", 4, "");

        assertNamed(1, "Job sft-0002 is omitted: " + jobs + " is missing");
    }

    @Test
    void shouldFailForACopyThatLacksTheLastCheckpointOfAnotherControlNode() throws IOException {
        cluster.record("pretrain-0001", run, "SUCCEEDED", 8, Files.readString(run.resolve("recipe.resolved.yaml")));
        cluster.backUp(0);
        new NewerCopy("pretrain-0001", 8, "node-2").noteFor(run);

        assertNamed(1, "Job pretrain-0001 is incomplete", "lacks the checkpoint of step 8");
    }

    @Test
    void shouldFailForADamagedRecordOfAJob() throws IOException {
        write(cluster.node.resolve(".witness/pretrain-0001@1"), "damaged");

        assertNamed(1, "Job pretrain-0001 may be missing");
    }

    @ParameterizedTest
    @ValueSource(strings = {".tmp", ".next", ".part", ".copy"})
    void shouldOmitOnlyTheTemporaryFilesOfARunningNode(String suffix) throws IOException {
        write(cluster.jobs.resolve(BackedUpNode.UPLOAD + "/data" + suffix), "a user's file");
        Map<String, String> expected = tree(cluster.node);
        write(run.resolve("ledger" + suffix), "unfinished");
        write(cluster.jobs.resolve(BackedUpNode.UPLOAD + suffix + "/file"), "unfinished");

        cluster.backUp(0);
        cluster.restoreCopy();
        assertThat(tree(cluster.copy())).isEqualTo(expected);

        write(cluster.node.resolve("journal.mv.db"), "of a stopped node");
        Disk.delete(cluster.copy());
        cluster.backUp(0);
        cluster.restoreCopy();
        assertThat(tree(cluster.copy())).isEqualTo(tree(cluster.node));
    }
}
