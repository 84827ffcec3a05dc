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
    private static final String ABC = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";

    @TempDir
    private Path folder;

    @TempDir
    private Path root;

    /** Creates an instance with no in-memory state, as another process would. */
    private DigestCache cache() {
        return new DigestCache(root);
    }

    private static Path settled(Path file) {
        await().pollInterval(Duration.ofMillis(10))
                .until(() -> FileStamp.of(file).isSettled(System.currentTimeMillis()));
        return file;
    }

    private Path abc(String name) throws IOException {
        return settled(Files.writeString(folder.resolve(name), "abc"));
    }

    @Test
    void shouldRememberADigestWithoutWritingBesideTheFile() throws IOException {
        Path file = abc("a b=\n中.bin");
        assertThat(cache().sha256(file)).isEqualTo(ABC);
        AtomicLong read = new AtomicLong();
        assertThat(cache().entry(file).sha256(read::addAndGet)).isEqualTo(ABC);
        assertThat(read).hasValue(0);
        assertThat(Disk.list(folder)).containsExactly(file);
    }

    @Test
    void shouldHashAgainAfterAWriteThatKeepsSizeAndModificationTime() throws IOException {
        Path file = settled(Files.writeString(folder.resolve("a.bin"), "xyz"));
        FileTime modified = Files.getLastModifiedTime(file);
        cache().sha256(file);
        Files.setLastModifiedTime(Files.writeString(file, "abc"), modified);
        assertThat(cache().sha256(file)).isEqualTo(ABC);
    }

    @Test
    void shouldNotTrustAStampWithinItsClockTick() {
        assertThat(new FileStamp(1, 0, 5_001_000_000L, 1).isSettled(5_005)).isFalse();
        assertThat(new FileStamp(1, 0, 5_001_000_000L, 1).isSettled(5_900)).isTrue();
        assertThat(new FileStamp(1, 0, 5_000_000_000L, 1).isSettled(5_900)).isFalse();
    }

    @Test
    void shouldIgnoreDamagedLinesAndKeepLaterOnes() throws IOException {
        Path first = abc("a.bin");
        Path second = abc("b.bin");
        cache().record(first, ABC);
        Path log = Disk.list(root).get(0);
        Files.writeString(log, Files.readString(log).replace("ba78", "0000") + "\n\0é torn li");
        cache().record(second, ABC);
        assertThat(cache().entry(first).isHashed()).isFalse();
        assertThat(cache().entry(second).isHashed()).isTrue();
    }

    @Test
    void shouldKeepTheEntriesOfConcurrentWritersAndCompactRepeats() throws IOException {
        List<Path> files = ParallelFiles.map(40, index -> {
            Path file = Files.writeString(folder.resolve(index + ".bin"), "abc");
            cache().record(file, ABC);
            return file;
        });
        DigestCache writer = cache();
        for (int i = 0; i < 200; i++) {
            writer.record(files.get(0), ABC);
        }
        for (Path file : files) {
            assertThat(cache().entry(file).isHashed()).isTrue();
        }
        assertThat(Files.readString(Disk.list(root).get(0)).strip()).hasLineCount(40);
    }

    @Test
    void shouldWorkWithoutAWritableCache() throws IOException {
        Path file = abc("a.bin");
        assertThat(new DigestCache(file.resolve("cache")).sha256(file)).isEqualTo(ABC);
    }

    @Test
    void shouldHashOnlyTheChangedShardsOfASet() throws IOException {
        for (int i = 0; i < 3; i++) {
            settled(ShardFiles.counting(folder.resolve(i + ".bin"), TokenType.INT32, i, 10));
        }
        assertThat(bytesHashed()).isEqualTo(3 * 64);
        assertThat(bytesHashed()).isZero();
        Files.setLastModifiedTime(folder.resolve("1.bin"), FileTime.fromMillis(1));
        assertThat(bytesHashed()).isEqualTo(64);
    }

    private long bytesHashed() throws IOException {
        HashProgress progress = new HashProgress();
        new ShardSetReader(new ShardSet.Requirements(5, -1, ShardSet.ShardOrder.AS_PACKED), cache(), progress)
                .add(folder);
        assertThat(progress.state().bytes()).isEqualTo(progress.state().totalBytes());
        return progress.state().bytes();
    }

    @Test
    void shouldKeepReadingAfterANewLinkButNotAfterAHiddenWrite() throws IOException {
        Path file = settled(ShardFiles.counting(folder.resolve("a.bin"), TokenType.INT32, 0, 10));
        ShardFile shard = ShardFile.open(cache().entry(file), 5, bytes -> {});
        settled(Files.createLink(folder.resolve("link"), file));
        int[] ids = new int[5];
        shard.read(1, ids, 0);
        assertThat(ids).containsExactly(5, 6, 7, 8, 9);

        FileTime modified = Files.getLastModifiedTime(file);
        Files.setLastModifiedTime(ShardFiles.counting(file, TokenType.INT32, 1, 10), modified);
        assertThatThrownBy(() -> shard.read(1, ids, 0)).hasMessageContaining("a.bin: was changed while it was in use");
        assertThatThrownBy(() -> shard.verify(bytes -> {})).hasMessageContaining("was changed");
        assertThat(shard.damage()).as("no changed block was returned").isEmpty();
    }

    @Test
    void shouldRememberSilentDamageAfterTheShardIsRestored() throws IOException {
        Path file = ShardFiles.counting(folder.resolve("a.bin"), TokenType.INT32, 0, 10);
        String right = FileDigest.sha256(file);
        cache().record(settled(ShardFiles.counting(file, TokenType.INT32, 1, 10)), right);
        ShardFile shard = ShardFile.open(cache().entry(file), 5, bytes -> {});

        assertThatThrownBy(() -> shard.verify(bytes -> {})).hasMessageContaining("a.bin is damaged");
        assertThat(cache().sha256(file)).isNotEqualTo(right);
        assertThat(cache().entry(file).isHashed()).isFalse();

        cache().sha256(settled(ShardFiles.counting(file, TokenType.INT32, 0, 10)));
        ShardFile restored = ShardFile.open(cache().entry(file), 5, bytes -> {});
        restored.verify(bytes -> {});
        assertThat(restored.earlierDamage()).contains(shard.damage().orElseThrow());
    }
}
