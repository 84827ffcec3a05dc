package org.steelworks.ops.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.ops.cli.cluster.BackedUpNode.tree;
import static org.steelworks.ops.cli.cluster.BackedUpNode.write;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.Random;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.io.Disk;
import org.steelworks.ops.cli.CliRun;

/** Backs up and restores files that cross every buffer and threshold, and compares the whole trees. */
class BackupSizesTest {
    /** The chunk of a backup, its buffer, and the largest file that it compresses. */
    private static final int MIB = 1 << 20;
    /** The chunk of a restore, and that of a digest. */
    private static final int READ = 1 << 18;

    private BackedUpNode cluster;
    private Path run;

    @BeforeEach
    void createNode(@TempDir Path dir) throws IOException {
        cluster = new BackedUpNode(dir);
        run = cluster.addRun("pretrain-0001");
    }

    private static Path random(Path file, int size) throws IOException {
        byte[] bytes = new byte[size];
        new Random(size).nextBytes(bytes);
        Files.createDirectories(file.getParent());
        return Files.write(file, bytes);
    }

    private static void chmod(Path path, String mode) throws IOException {
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRestoreEveryByteModeAndFolder(boolean stopped) throws IOException {
        for (int size :
                new int[] {0, 1, READ - 1, READ, READ + 1, 3 * READ + 77, MIB - 1, MIB, MIB + 1, 2 * MIB, 3 * MIB + 4321
                }) {
            random(run.resolve("start/" + size + ".bin"), size);
        }
        for (int i = 0; i < 3; i++) {
            random(run.resolve("checkpoints/step-00000008/" + i + ".safetensors"), 3 * MIB + 1000 + i);
        }
        if (stopped) {
            random(cluster.node.resolve("journal.mv.db"), 3 * MIB + 17);
        }
        write(run.resolve("checkpoints/step-00000008/inner/file"), "in a checkpoint");
        write(run.resolve("metrics.jsonl"), "{\"loss\": 1.0}\n".repeat(60_000));
        write(run.resolve("a b/行 1+%\\.txt"), "an unusual name");
        chmod(write(run.resolve("reward.sh"), "exit"), "rwxr-x--x");
        chmod(cluster.node.resolve("token"), "r--------");
        chmod(Files.createDirectories(run.resolve("empty/inside")), "rwx--x---");
        chmod(Files.createDirectories(run.resolve("read-only")), "r-xr-x---");
        chmod(Files.createDirectories(run.resolve("checkpoints/step-00000012")), "rwxrwx---");
        chmod(cluster.node, "rwxr-x---");
        Map<String, String> expected = tree(cluster.node);

        cluster.backUp(0);
        assertThat(tree(cluster.node)).isEqualTo(expected);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(cluster.file)))
                .isEqualTo("rw-------");
        Disk.delete(cluster.node);
        CliRun restore = CliRun.of("restore", cluster.file);

        assertThat(restore.exitCode()).as(restore.err()).isZero();
        assertThat(restore.err()).isEmpty();
        assertThat(tree(cluster.node)).isEqualTo(expected);
        assertThat(cluster.node.getParent().toFile().list()).containsExactly("node");
    }

    @Test
    void shouldCompressOnlySmallFiles() throws IOException {
        write(cluster.node.resolve("small"), "x".repeat(MIB));
        write(cluster.node.resolve("large"), "x".repeat(MIB + 1));

        cluster.backUp(0);

        try (ZipFile zip = new ZipFile(cluster.file.toFile())) {
            assertThat(zip.getEntry("small").getCompressedSize()).isLessThan(MIB / 10);
            assertThat(zip.getEntry("large").getCompressedSize()).isGreaterThan(MIB);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, READ, MIB + 1, 2 * MIB + READ - 1, 3 * MIB + 4320})
    void shouldNoticeAnEditInAnyChunk(int position) throws IOException {
        random(cluster.node.resolve("weights"), 3 * MIB + 4321);
        cluster.backUp(0);
        cluster.edit(entries -> entries.get("weights")[position] ^= 1);

        CliRun restore = CliRun.of("restore", cluster.file, "--to", cluster.copy());

        assertThat(restore.exitCode()).isEqualTo(1);
        assertThat(restore.err()).contains("weights is damaged", "differs from the file that was backed up");
    }

    /** A zip file needs its 64-bit form for a file of 4 GiB, for the entries after it, and for 65,536 entries. */
    @Test
    @Tag("long")
    void shouldRestoreAHugeFileAndManyFiles() throws IOException {
        Path huge = cluster.node.resolve("zz/huge");
        Files.createDirectories(huge.getParent());
        try (RandomAccessFile file = new RandomAccessFile(huge.toFile(), "rw")) {
            for (long position = 0; position <= 1L << 32; position += 1L << 30) {
                file.seek(position + 5);
                file.writeLong(position + 1);
            }
        }
        for (int i = 0; i < 66_000; i++) {
            Files.createDirectories(run.resolve("many/" + i / 1000 + "/" + i));
        }

        cluster.backUp(0);
        cluster.restoreCopy();

        assertThat(Files.mismatch(huge, cluster.copy().resolve("zz/huge"))).isEqualTo(-1);
        assertThat(tree(cluster.copy().resolve("jobs"))).isEqualTo(tree(cluster.jobs));
    }
}
