package org.steelworks.data.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.io.Disk;
import org.steelworks.data.shard.format.TokenType;

class DigestCacheTest {
    /** The SHA-256 of "abc", from FIPS 180-2. */
    private static final String ABC_SHA256 = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";

    @TempDir
    private Path folder;

    @TempDir
    private Path cacheDir;

    /** Creates an instance with no in-memory state, as another process would. */
    private DigestCache newCache() {
        return new DigestCache(cacheDir);
    }

    private static Path awaitTimestampTick(Path file) {
        await().pollInterval(Duration.ofMillis(10))
                .until(() -> FileStamp.of(file).isSettled(System.currentTimeMillis()));
        return file;
    }

    private Path writeAbcFile(String name) throws IOException {
        return awaitTimestampTick(Files.writeString(folder.resolve(name), "abc"));
    }

    @Test
    void shouldCacheADigestWithoutWritingToTheDataFolder() throws IOException {
        Path file = writeAbcFile("a b=\n中.bin");
        assertThat(newCache().sha256(file)).isEqualTo(ABC_SHA256);
        AtomicLong bytesRead = new AtomicLong();
        assertThat(newCache().entry(file).sha256(bytesRead::addAndGet)).isEqualTo(ABC_SHA256);
        assertThat(bytesRead).hasValue(0);
        assertThat(Disk.list(folder)).containsExactly(file);
    }

    @Test
    void shouldComputeADerivedValueAgainOnlyAfterOneOfItsFilesHasChanged() throws IOException {
        List<Path> files = List.of(writeAbcFile("a.bin"), writeAbcFile("b.bin"));
        assertThat(newCache().derived("sum", files, () -> "first")).isEqualTo("first");
        assertThat(newCache().derived("sum", files, () -> "second")).isEqualTo("first");

        Files.writeString(files.get(1), "xyz");

        assertThat(newCache().derived("sum", files, () -> "third")).isEqualTo("third");
    }

    @Test
    void shouldHashAgainAfterAWriteThatKeepsSizeAndModificationTime() throws IOException {
        Path file = awaitTimestampTick(Files.writeString(folder.resolve("a.bin"), "xyz"));
        FileTime modified = Files.getLastModifiedTime(file);
        newCache().sha256(file);
        Files.setLastModifiedTime(Files.writeString(file, "abc"), modified);
        assertThat(newCache().sha256(file)).isEqualTo(ABC_SHA256);
    }

    @Test
    void shouldNotTrustATimestampUntilTheFileSystemClockHasTicked() {
        assertThat(new FileStamp(1, 0, 5_001_000_000L, 1).isSettled(5_005)).isFalse();
        assertThat(new FileStamp(1, 0, 5_001_000_000L, 1).isSettled(5_900)).isTrue();
        assertThat(new FileStamp(1, 0, 5_000_000_000L, 1).isSettled(5_900)).isFalse();
    }

    @Test
    void shouldIgnoreDamagedLinesAndKeepLaterOnes() throws IOException {
        Path first = writeAbcFile("a.bin");
        Path second = writeAbcFile("b.bin");
        newCache().record(first, ABC_SHA256);
        Path log = Disk.list(cacheDir).get(0);
        Files.writeString(log, Files.readString(log).replace("ba78", "0000") + "\n\0é torn li");
        newCache().record(second, ABC_SHA256);
        assertThat(newCache().entry(first).isHashed()).isFalse();
        assertThat(newCache().entry(second).isHashed()).isTrue();
    }

    @Test
    void shouldKeepEntriesOfConcurrentWritersAndCompactDuplicates() throws IOException {
        List<Path> files = ParallelFiles.map(40, index -> {
            Path file = Files.writeString(folder.resolve(index + ".bin"), "abc");
            newCache().record(file, ABC_SHA256);
            return file;
        });
        DigestCache writer = newCache();
        for (int i = 0; i < 200; i++) {
            writer.record(files.get(0), ABC_SHA256);
        }
        for (Path file : files) {
            assertThat(newCache().entry(file).isHashed()).isTrue();
        }
        assertThat(Files.readString(Disk.list(cacheDir).get(0)).strip()).hasLineCount(40);
    }

    @Test
    void shouldWorkWithoutAWritableCache() throws IOException {
        Path file = writeAbcFile("a.bin");
        assertThat(new DigestCache(file.resolve("cache")).sha256(file)).isEqualTo(ABC_SHA256);
    }

    @Test
    void shouldHashOnlyTheChangedShardsOfASet() throws IOException {
        for (int i = 0; i < 3; i++) {
            awaitTimestampTick(ShardFiles.writeConsecutive(folder.resolve(i + ".bin"), TokenType.INT32, i, 10));
        }
        assertThat(bytesHashed()).isEqualTo(3 * 64);
        assertThat(bytesHashed()).isZero();
        Files.setLastModifiedTime(folder.resolve("1.bin"), FileTime.fromMillis(1));
        assertThat(bytesHashed()).isEqualTo(64);
    }

    private long bytesHashed() throws IOException {
        HashProgress progress = new HashProgress();
        new ShardSetReader(new ShardSet.Requirements(5, -1, ShardSet.ShardOrder.AS_PACKED), newCache(), progress)
                .add(folder);
        assertThat(progress.state().bytes()).isEqualTo(progress.state().totalBytes());
        return progress.state().bytes();
    }

    @Test
    void shouldTolerateANewHardLinkButDetectAWriteThatPreservesMtime() throws IOException {
        Path file = awaitTimestampTick(ShardFiles.writeConsecutive(folder.resolve("a.bin"), TokenType.INT32, 0, 10));
        ShardFile shard = ShardFile.open(newCache().entry(file), 5, bytes -> {});
        awaitTimestampTick(Files.createLink(folder.resolve("link"), file));
        int[] ids = new int[5];
        shard.read(1, ids, 0);
        assertThat(ids).containsExactly(5, 6, 7, 8, 9);

        FileTime modified = Files.getLastModifiedTime(file);
        Files.setLastModifiedTime(ShardFiles.writeConsecutive(file, TokenType.INT32, 1, 10), modified);
        assertThatThrownBy(() -> shard.read(1, ids, 0)).hasMessageContaining("a.bin: was changed while it was in use");
        assertThatThrownBy(() -> shard.verify(bytes -> {})).hasMessageContaining("was changed");
        assertThat(shard.damage()).as("no changed block was returned").isEmpty();
    }

    @Test
    void shouldStillReportSilentCorruptionAfterTheShardIsRestored() throws IOException {
        Path file = ShardFiles.writeConsecutive(folder.resolve("a.bin"), TokenType.INT32, 0, 10);
        String originalDigest = FileDigest.sha256(file);
        newCache()
                .record(awaitTimestampTick(ShardFiles.writeConsecutive(file, TokenType.INT32, 1, 10)), originalDigest);
        ShardFile shard = ShardFile.open(newCache().entry(file), 5, bytes -> {});

        assertThatThrownBy(() -> shard.verify(bytes -> {})).hasMessageContaining("a.bin is damaged");
        assertThat(newCache().sha256(file)).isNotEqualTo(originalDigest);
        assertThat(newCache().entry(file).isHashed()).isFalse();

        newCache().sha256(awaitTimestampTick(ShardFiles.writeConsecutive(file, TokenType.INT32, 0, 10)));
        ShardFile restored = ShardFile.open(newCache().entry(file), 5, bytes -> {});
        restored.verify(bytes -> {});
        assertThat(restored.earlierDamage()).contains(shard.damage().orElseThrow());
    }
}
