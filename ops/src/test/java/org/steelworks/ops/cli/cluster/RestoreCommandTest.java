package org.steelworks.ops.cli.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.ops.cli.cluster.BackedUpNode.tree;
import static org.steelworks.ops.cli.cluster.BackedUpNode.write;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.io.Disk;
import org.steelworks.ops.admin.support.JobsLocation;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.SteelProcess;

/** Where {@code steel restore} writes, and which backups it refuses. */
class RestoreCommandTest {
    private static final String LEDGER = "jobs/pretrain-0001/ledger.jsonl";
    private static final String FORMAT = "steel-backup-format";
    private static final String CONTENTS = "steel-backup-contents";

    private BackedUpNode cluster;
    private Path run;

    @BeforeEach
    void createNode(@TempDir Path dir) throws IOException {
        cluster = new BackedUpNode(dir);
        run = cluster.addRun("pretrain-0001");
    }

    private Path moveJobsOutside() throws IOException {
        Path jobs = Files.move(cluster.jobs, cluster.dir.resolve("shared"));
        Files.setPosixFilePermissions(jobs, PosixFilePermissions.fromString("rwxr-x---"));
        JobsLocation.note(cluster.node, jobs);
        cluster.record("pretrain-0001", jobs.resolve("pretrain-0001"), "SUCCEEDED", 4, "");
        return jobs;
    }

    private String restore(Object... options) {
        CliRun restore = CliRun.of(Stream.concat(Stream.of("restore", cluster.file), Stream.of(options))
                .toArray());
        assertThat(restore.exitCode()).as(restore.err()).isZero();
        return restore.err();
    }

    private void assertRefused(String message, Object... options) throws IOException {
        Map<String, String> before = tree(cluster.dir);

        CliRun restore = CliRun.of(Stream.concat(Stream.of("restore", cluster.file), Stream.of(options))
                .toArray());

        assertThat(restore.exitCode()).as(restore.err()).isEqualTo(1);
        assertThat(restore.err()).contains(message);
        assertThat(tree(cluster.dir)).isEqualTo(before);
    }

    private void assertEditIsRefused(String name, Consumer<Map<String, byte[]>> edit) throws IOException {
        cluster.backUp(0);
        cluster.edit(edit);
        assertRefused(
                name + " is damaged in " + cluster.file,
                "--to",
                cluster.copy(),
                "--jobs-to",
                cluster.dir.resolve("disk/jobs"));
    }

    @Test
    void shouldRefuseAnEditedBackupAndLeaveNothing() throws IOException {
        assertEditIsRefused(LEDGER, entries -> entries.get(LEDGER)[9] ^= 1);
        assertEditIsRefused(LEDGER, entries -> entries.put(LEDGER, Arrays.copyOf(entries.get(LEDGER), 9)));
        assertEditIsRefused(LEDGER, entries -> entries.remove(LEDGER));
        assertEditIsRefused("token", entries -> entries.get("token")[0] ^= 1);
        assertEditIsRefused("added", entries -> entries.put("added", new byte[0]));
        assertEditIsRefused("steel-backup-of", entries -> entries.get("steel-backup-of")[1] ^= 1);
        assertEditIsRefused(FORMAT, entries -> entries.remove(FORMAT));
        assertEditIsRefused(CONTENTS, entries -> entries.remove(CONTENTS));
        assertEditIsRefused(
                CONTENTS,
                entries -> entries.put(
                        CONTENTS,
                        new String(entries.get(CONTENTS), UTF_8)
                                .replace("rw-", "rwx")
                                .getBytes(UTF_8)));
    }

    @Test
    void shouldRefuseATruncatedBackupANewerOneAndOtherFiles() throws IOException {
        cluster.backUp(0);
        byte[] bytes = Files.readAllBytes(cluster.file);
        cluster.edit(entries -> entries.put(FORMAT, "3".getBytes(UTF_8)));
        assertRefused("restore it with the release that made it", "--to", cluster.copy());
        cluster.edit(entries -> entries.keySet().retainAll(Set.of("token")));
        assertRefused(cluster.file + " is not a backup", "--to", cluster.copy());
        for (int length : new int[] {0, bytes.length / 2, bytes.length - 1}) {
            Files.write(cluster.file, Arrays.copyOf(bytes, length));
            assertRefused(cluster.file + " is truncated", "--to", cluster.copy());
        }
    }

    @Test
    void shouldLeaveAFolderOfJobsOutsideAsItWasAfterARefusal() throws IOException {
        Path jobs = moveJobsOutside();
        cluster.backUp(0);
        Disk.delete(cluster.node);
        Disk.delete(jobs.resolve("pretrain-0001"));
        cluster.edit(entries -> entries.get("steel-backup-of-jobs.d/pretrain-0001/audits.json")[0] ^= 1);

        assertRefused("audits.json is damaged");
    }

    @Test
    void shouldNameACheckpointThatWasDamagedBeforeTheBackup() throws IOException {
        byte[] weights = Files.readAllBytes(run.resolve(BackedUpNode.WEIGHTS));
        weights[weights.length - 1] ^= 1;
        Files.write(run.resolve(BackedUpNode.WEIGHTS), weights);
        cluster.backUp(0);

        assertThat(cluster.restoreCopy())
                .contains(cluster.copy().resolve("jobs/pretrain-0001/" + BackedUpNode.CHECKPOINT) + " is damaged");
    }

    /** Release 0.4.0 wrote the same entries, except for these two and those of checkpoints' folders. */
    private void makeBackupOld() throws IOException {
        cluster.edit(entries -> entries.keySet()
                .removeAll(Set.of(FORMAT, CONTENTS, "jobs/pretrain-0001/" + BackedUpNode.CHECKPOINT + "/")));
    }

    @Test
    void shouldRestoreABackupOfAnEarlierReleaseAndNameWhatItLacks() throws IOException {
        cluster.addRun("pretrain-0002");
        cluster.backUp(0);
        makeBackupOld();
        cluster.edit(entries -> entries.keySet().removeIf(name -> name.startsWith("jobs/pretrain-0002/")));

        assertThat(cluster.restoreCopy())
                .contains("Job pretrain-0002 is omitted")
                .doesNotContain("pretrain-0001");

        Path restored = cluster.copy().resolve("jobs/pretrain-0001");
        assertThat(tree(restored).keySet()).isEqualTo(tree(run).keySet());
        assertThat(restored.resolve(BackedUpNode.WEIGHTS)).hasSameBinaryContentAs(run.resolve(BackedUpNode.WEIGHTS));
    }

    @Test
    void shouldCheckTheChecksumsAndNamesInABackupOfAnEarlierRelease() throws IOException {
        cluster.backUp(0);
        makeBackupOld();
        byte[] bytes = Files.readAllBytes(cluster.file);
        // The checksum is 30 bytes before an entry's name in the zip file's directory.
        bytes[new String(bytes, StandardCharsets.ISO_8859_1).lastIndexOf(LEDGER) - 30] ^= 1;
        Files.write(cluster.file, bytes);
        assertRefused(LEDGER + " is damaged", "--to", cluster.copy());

        for (String name : List.of("../outside", "jobs/../../outside", cluster.dir + "/outside")) {
            cluster.backUp(0);
            makeBackupOld();
            cluster.edit(entries -> entries.put(name, new byte[1]));
            assertRefused("names a file outside the folder, " + name, "--to", cluster.copy());
        }
    }

    @Test
    void shouldRestoreBesideAnOriginalWithJobsOutsideAndNotTouchIt() throws IOException {
        Path jobs = moveJobsOutside();
        cluster.backUp(0);
        Map<String, String> saved = tree(jobs);
        Disk.delete(jobs.resolve("pretrain-0001"));
        Map<String, String> original = tree(cluster.node);

        assertThat(cluster.restoreCopy())
                .contains("The jobs are now in " + cluster.copy().resolve("jobs"));

        assertThat(tree(cluster.copy().resolve("jobs"))).isEqualTo(saved);
        assertThat(JobsLocation.of(cluster.copy())).isEqualTo(Path.of("jobs"));
        assertThat(jobs).isEmptyDirectory();
        assertThat(tree(cluster.node)).isEqualTo(original);
    }

    @Test
    void shouldPutTheJobsOnAnotherDisk() throws IOException {
        Files.setPosixFilePermissions(cluster.jobs, PosixFilePermissions.fromString("rwxr-x---"));
        cluster.moveAndLink(cluster.jobs, "jobs");
        cluster.backUp(0);
        Path disk = cluster.dir.resolve("disk/jobs");

        restore("--to", cluster.copy(), "--jobs-to", disk);

        assertThat(Files.readSymbolicLink(cluster.copy().resolve("jobs"))).isEqualTo(disk);
        assertThat(tree(cluster.copy())).isEqualTo(tree(cluster.node));
    }

    @Test
    void shouldPutJobsFromOutsideOnAnotherDisk() throws IOException {
        Path jobs = moveJobsOutside();
        cluster.backUp(0);
        Disk.delete(cluster.node);
        Path disk = cluster.dir.resolve("disk");

        assertThat(restore("--jobs-to", disk)).contains("The jobs are now in " + disk + ". Set steel.jobs.dir");

        assertThat(tree(disk)).isEqualTo(tree(jobs));
        assertThat(JobsLocation.of(cluster.node)).isEqualTo(disk);
    }

    @Test
    void shouldNameTheRunsThatAFolderOutsideStillHas() throws IOException {
        Path jobs = moveJobsOutside();
        cluster.backUp(0);
        Disk.delete(cluster.node);

        assertThat(restore())
                .contains(jobs + " already had these entries", "pretrain-0001")
                .doesNotContain("Set ");
    }

    @Test
    void shouldRefuseADestinationThatIsInUse() throws IOException {
        Path target = cluster.moveAndLink(cluster.jobs, "jobs");
        Path used = write(cluster.dir.resolve("used/file"), "").getParent();
        cluster.backUp(0);

        assertRefused("already exists");
        assertRefused("already exists", "--to", used);
        assertRefused("is inside " + cluster.node, "--to", cluster.node.resolve("trial"));
        assertRefused("is inside " + target, "--to", target.resolve("trial"));
        assertRefused("is inside " + target, "--to", cluster.copy(), "--jobs-to", target.resolve("trial"));
        assertRefused(
                "is inside " + cluster.copy(),
                "--to",
                cluster.copy(),
                "--jobs-to",
                cluster.copy().resolve("runs"));
        assertRefused("is not empty", "--to", cluster.copy(), "--jobs-to", used);
    }

    @Test
    void shouldReplaceOnlyWhatAKilledRestoreLeft() throws IOException {
        cluster.backUp(0);
        Path trial = write(cluster.dir.resolve("trial/node.restored/token"), "of an earlier trial");
        write(cluster.dir.resolve("trial/.node.restored.tmp/token"), "half");

        cluster.restoreCopy();

        assertThat(tree(cluster.copy())).isEqualTo(tree(cluster.node));
        assertThat(trial).exists();
        assertThat(cluster.dir.resolve("trial").toFile().list()).containsExactlyInAnyOrder("node", "node.restored");
    }

    @Test
    void shouldRestoreTheLinkToTheNodesFolder() throws IOException {
        Map<String, String> expected = tree(cluster.node);
        Path target = cluster.moveAndLink(cluster.node, "node");
        cluster.backUp(0);
        Disk.delete(cluster.node.getParent());
        Disk.delete(target);

        restore();

        assertThat(Files.readSymbolicLink(cluster.node)).isEqualTo(target);
        assertThat(tree(cluster.node)).isEqualTo(expected);
    }

    /** The JDK reports a limit on the size of files as it reports a full disk: without the path. */
    @Test
    void shouldNameThePathThatCannotBeWritten() throws Exception {
        Files.write(run.resolve("large"), new byte[3 << 20]);
        cluster.backUp(0);
        Path second = cluster.dir.resolve("second.zip");
        Map<String, String> before = tree(cluster.dir);

        assertThat(withSmallFiles("backup", cluster.node, "--out", second)).contains("cannot write " + second + ": ");
        assertThat(withSmallFiles("restore", cluster.file, "--to", cluster.copy()))
                .contains("cannot write " + cluster.copy().resolve("jobs/pretrain-0001/large") + ": ");
        assertThat(tree(cluster.dir)).isEqualTo(before);
    }

    private static String withSmallFiles(Object... arguments) throws Exception {
        ProcessBuilder builder = SteelProcess.builder(List.of("-XX:TieredStopAtLevel=1"), List.of(arguments));
        builder.command().addAll(0, List.of("sh", "-c", "ulimit -f 2000 && exec \"$@\"", "sh"));
        Process process = builder.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(1);
        return output;
    }
}
