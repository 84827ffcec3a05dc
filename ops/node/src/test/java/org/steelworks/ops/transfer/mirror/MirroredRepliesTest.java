package org.steelworks.ops.transfer.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.io.Disk;
import org.steelworks.core.reward.ReplyKey;
import org.steelworks.core.s3.S3Url;
import org.steelworks.ops.remote.s3.MemoryS3;
import org.steelworks.ops.remote.s3.S3Storage;
import org.steelworks.ops.run.files.ReplyFiles;

@Timeout(300)
class MirroredRepliesTest {
    private static final String FILE = "replies/steps-1-100.jsonl";

    private final MemoryS3 server = new MemoryS3();
    private MirroredFolder run;
    private Path file;
    private long steps;

    @TempDir
    private Path dir;

    @BeforeEach
    void start() {
        run = folder("run");
        file = dir.resolve("run").resolve(FILE);
    }

    @AfterEach
    void close() {
        server.close();
    }

    private MirroredFolder folder(String name) {
        return MirroredFolder.of(server, S3Url.parse("s3://plain/run"), dir.resolve(name), null);
    }

    private static ReplyKey key(long step) {
        return new ReplyKey(step, new Digest128(0, 0));
    }

    private void append(String entry) throws IOException {
        ReplyFiles.writer(Files.createDirectories(run.mirror().dir()), () -> steps, 1)
                .append(key(steps + 1), entry);
    }

    private void train(String entry) throws IOException {
        append(entry);
        run.train("a", ++steps).sync(9, 0);
    }

    private Path restored() throws IOException {
        Disk.delete(dir.resolve("restored"));
        return folder("restored").restore(false).mirror().dir();
    }

    private Set<String> blocks() {
        return server.objects().keySet().stream()
                .filter(key -> key.contains(FILE))
                .collect(Collectors.toSet());
    }

    @Test
    void shouldUploadOnlyTheLastBlockOfAFileThatHasGrown() throws IOException {
        train("1".repeat(2 * MirroredReplies.BLOCK_BYTES + 9));
        Set<String> before = blocks();
        run.sync(9, 0);
        assertThat(blocks()).hasSize(3).isEqualTo(before);

        train("2");

        assertThat(blocks())
                .hasSize(3)
                .filteredOn(block -> !before.contains(block))
                .hasSize(1);
        assertThat(Files.mismatch(restored().resolve(FILE), file)).isEqualTo(-1);
    }

    @Test
    void shouldDropAnEntryThatTheSuccessorNeverGot() throws IOException {
        train("1");
        byte[] common = Files.readAllBytes(file);
        append("\"only on the former leader\"");
        run.sync(9, 0);
        Files.write(file, common);

        train("2");

        assertThat(ReplyFiles.reader(restored()).entries(key(2))).containsExactly("2");
    }

    @Test
    void shouldKeepTheRepliesThatTheDiskLosesAndGiveThemBack() throws IOException {
        train("[1]");
        train("[2]");
        String intact = Files.readString(file);

        for (String text : List.of(intact.replace("[1]", "[7]"), intact.substring(0, 150), "")) {
            Files.setLastModifiedTime(Files.writeString(file, text), FileTime.fromMillis(text.length()));
            run.sync(9, 0);
            assertThat(restored().resolve(FILE)).hasContent(intact);
        }
        Files.writeString(file, intact.replace("[1]", "[7]") + intact);
        assertThatThrownBy(() -> run.sync(9, 0)).hasMessageContaining("line 1 of " + file);
        assertThat(run.resume().needsRepair()).isFalse();

        Disk.delete(file.getParent());
        train("[3]");
        assertThat(run.resume().needsRepair()).isTrue();
        assertThat(run.repair()).contains("restored the missing files of " + file.getParent());

        assertThat(file).hasContent(intact);
        assertThat(ReplyFiles.reader(restored()).entries(key(3))).containsExactly("[3]");
    }

    @Test
    void shouldIndexATerabyteAndRefuseAnIndexThatCouldNotBeRead() throws IOException {
        train("1");
        try (S3Storage storage = S3Storage.open(server.settings())) {
            MirrorStore store = new MirrorStore(storage, run.mirror().url());
            assertThat(commit(store, 1_000_000_000_000L)).isTrue();

            assertThatThrownBy(() -> commit(store, 2_000_000_000_000L)).hasMessageContaining("no longer fit");
            assertThat(store.read()
                            .orElseThrow()
                            .index()
                            .file(FILE)
                            .orElseThrow()
                            .bytes())
                    .isBetween(999_000_000_000L, 1_000_000_000_000L);
        }
    }

    private static boolean commit(MirrorStore store, long bytes) throws IOException {
        MirrorStore.Version version = store.read().orElseThrow();
        MirrorIndex.Block block = new MirrorIndex.Block(100_000, MirroredReplies.BLOCK_BYTES, "0".repeat(64));
        return store.commit(
                version,
                version.index()
                        .nextWith(new MirrorIndex.StoredFile(
                                FILE, 0, Collections.nCopies((int) (bytes / block.bytes()), block))));
    }

    @Test
    void shouldBringTheRepliesOfAnOldBackupUpToItsLedger() throws IOException {
        train("1");
        byte[] ledger = Files.readAllBytes(run.ledger());
        byte[] replies = Files.readAllBytes(file);
        train("2");
        Files.write(run.ledger(), ledger);
        Files.write(file, replies);

        run.repair();

        assertThat(run.ledger()).content().hasLineCount(2);
        assertThat(ReplyFiles.reader(run.mirror().dir()).entries(key(2))).containsExactly("2");
    }
}
