package org.steelworks.ops.transfer.upload;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.digest.Sha256;
import org.steelworks.ops.run.identity.UploadId;
import org.steelworks.ops.testkit.RandomFiles;
import org.steelworks.ops.transfer.upload.UploadManifest.Entry;
import org.steelworks.ops.transfer.upload.UploadRefused.Reason;

class UploadStoreTest {
    /** The SHA-256 of "abc" (from FIPS 180-2). The next constant is the SHA-256 of empty input. */
    private static final String ABC_SHA256 = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";

    private static final String EMPTY_SHA256 = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
    private static final String NAMESPACE = UploadId.namespaceOf("ada");

    @TempDir
    Path dir;

    private UploadStore store;

    @BeforeEach
    void open() {
        store = store(0, Duration.ZERO);
    }

    private UploadStore store(long minFree, Duration clockOffset) {
        return new UploadStore(
                new UploadSettings(dir, 0, Duration.ofDays(7), minFree), Clock.offset(Clock.systemUTC(), clockOffset));
    }

    private static UploadManifest abcManifest(String... paths) throws UploadRefused {
        return UploadManifest.of(
                Stream.of(paths).map(path -> new Entry(path, 3, ABC_SHA256)).toList());
    }

    private static InputStream bytes(String text) {
        return new ByteArrayInputStream(text.getBytes(UTF_8));
    }

    private UploadState upload(UploadManifest manifest) throws IOException {
        store.receive(store.declare(NAMESPACE, manifest, 3).upload(), ABC_SHA256, 3, 0, bytes("abc"));
        return store.declare(NAMESPACE, manifest, 3);
    }

    private static void assertRefused(ThrowingCallable call, Reason reason, String detail) {
        assertThatThrownBy(call).isInstanceOfSatisfying(UploadRefused.class, refused -> {
            assertThat(refused.reason()).isEqualTo(reason);
            assertThat(refused).hasMessageContaining(detail);
        });
    }

    private void assertNothingStored() throws IOException {
        try (Stream<Path> all = Files.walk(dir)) {
            assertThat(all).containsExactlyInAnyOrder(dir, dir.resolve(NAMESPACE), dir.resolve(NAMESPACE + "/lock"));
        }
    }

    @Test
    void resumesAfterABrokenTransferAndARestart() throws IOException {
        UploadManifest manifest =
                UploadManifest.of(List.of(new Entry("m/a.txt", 3, ABC_SHA256), new Entry("m/b/空", 0, EMPTY_SHA256)));
        UploadId id = store.declare(NAMESPACE, manifest, 3).upload();
        assertRefused(() -> store.receive(id, ABC_SHA256, 3, 0, bytes("ab")), Reason.BROKEN_OFF, "after 2 of 3 bytes");

        open();
        UploadState state = store.declare(NAMESPACE, manifest, 3);
        assertThat(state.missing()).extracting(UploadState.Missing::offset).containsExactly(2L, 0L);
        assertThat(state.path()).doesNotExist();
        assertRefused(() -> store.receive(id, ABC_SHA256, 3, 0, bytes("abc")), Reason.CONFLICT, "2 bytes");
        store.receive(id, ABC_SHA256, 3, 2, bytes("c"));
        store.receive(id, EMPTY_SHA256, 0, 0, bytes(""));

        assertThat(store.declare(NAMESPACE, manifest, 3).missing()).isEmpty();
        assertThat(state.path().resolve("m/a.txt")).hasContent("abc");
        assertThat(state.path().resolve("m/b/空")).isEmptyFile();
    }

    @Test
    void isBusyWhileAFileArrives() throws IOException {
        UploadId id = store.declare(NAMESPACE, abcManifest("a"), 3).upload();
        store.receive(id, ABC_SHA256, 3, 0, new FilterInputStream(bytes("abc")) {
            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                assertThat(store.declare(NAMESPACE, abcManifest("a"), 3).busy()).isTrue();
                assertRefused(() -> store.receive(id, ABC_SHA256, 3, 0, bytes("abc")), Reason.CONFLICT, "under way");
                assertRefused(() -> store.remove(id), Reason.CONFLICT, "being received");
                return super.read(into, offset, length);
            }
        });
        assertThat(store.declare(NAMESPACE, abcManifest("a"), 3).path().resolve("a"))
                .hasContent("abc");
    }

    @Test
    void shouldDeduplicateContentOnlyWithinANamespace() throws IOException {
        UploadState first = upload(abcManifest("a.txt", "b.txt"));
        UploadState renamed = store.declare(NAMESPACE, abcManifest("c.txt"), 3);

        assertThat(renamed.missing()).isEmpty();
        assertThat(Files.isSameFile(
                        first.path().resolve("b.txt"), renamed.path().resolve("c.txt")))
                .isTrue();
        assertThat(store.usage(NAMESPACE).bytes()).isEqualTo(3);
        UploadState other = store.declare(UploadId.namespaceOf("eve"), abcManifest("c.txt"), 3);
        assertThat(other.missing()).extracting(UploadState.Missing::offset).containsExactly(0L);
        assertThat(other.path()).doesNotExist();

        store.remove(first.upload());
        assertThat(renamed.path().resolve("c.txt")).hasContent("abc");
    }

    @Test
    void discardsContentWithAnotherHash() throws IOException {
        UploadId id = store.declare(NAMESPACE, abcManifest("a"), 3).upload();
        assertRefused(
                () -> store.receive(id, ABC_SHA256, 3, 0, bytes("abd")),
                Reason.WRONG_CONTENT,
                "instead of " + ABC_SHA256);
        assertRefused(() -> store.receive(id, ABC_SHA256, 3, 0, bytes("x")), Reason.BROKEN_OFF, "after 1 of 3");
        assertRefused(
                () -> store.receive(id, ABC_SHA256, 3, 1, bytes("bc")),
                Reason.WRONG_CONTENT,
                "instead of " + ABC_SHA256);
        assertRefused(() -> store.receive(id, ABC_SHA256, 4, 0, bytes("abcd")), Reason.UNKNOWN, "lacks 4 bytes");

        UploadState state = store.declare(NAMESPACE, abcManifest("a"), 3);
        assertThat(state.missing()).extracting(UploadState.Missing::offset).containsExactly(0L);
        assertThat(state.path()).doesNotExist();
    }

    @Test
    void shouldCheckQuotaAndDiskSpaceBeforeTheTransfer() throws IOException {
        assertRefused(() -> store.declare(NAMESPACE, abcManifest("a"), 2), Reason.QUOTA, "needs 3 B");
        assertRefused(
                () -> store(Long.MAX_VALUE, Duration.ZERO).declare(NAMESPACE, abcManifest("a"), 3),
                Reason.DISK_FULL,
                "min-free");
        assertNothingStored();

        UploadId id = store.declare(NAMESPACE, abcManifest("a"), 3).upload();
        UploadManifest more = UploadManifest.of(List.of(new Entry("b", 1, EMPTY_SHA256)));
        assertRefused(() -> store.declare(NAMESPACE, more, 3), Reason.QUOTA, "already uses 3 B");
        assertRefused(
                () -> store(Long.MAX_VALUE, Duration.ZERO).receive(id, ABC_SHA256, 3, 0, bytes("abc")),
                Reason.DISK_FULL,
                "min-free");
    }

    @Test
    void shouldRejectPathTraversalLinksAndMalformedManifests() {
        for (String path : List.of("../a", "a/../../b", "/a", "a//b", "a/", ".", "")) {
            assertRefused(() -> abcManifest(path), Reason.INVALID, "has '..', '.' or an empty name");
        }
        assertRefused(() -> abcManifest("a\nb"), Reason.INVALID, "control character");
        assertRefused(() -> abcManifest("a", "a"), Reason.INVALID, "twice");
        assertRefused(() -> abcManifest("a", "a/b"), Reason.INVALID, "both a file and a folder");
        assertRefused(() -> abcManifest("run/recipe.resolved.yaml"), Reason.INVALID, "belongs to a run");
        String link =
                "{\"files\": [{\"path\": \"a\", \"bytes\": 3, \"sha256\": \"" + ABC_SHA256 + "\", \"link\": \"b\"}]}";
        assertRefused(() -> UploadManifest.read(bytes(link)), Reason.INVALID, "\"link\"");
        for (String json : List.of("", "null", "{}", "{\"files\": [null]}", "{\"files\": [{\"path\": \"a\"}]}")) {
            assertRefused(() -> UploadManifest.read(bytes(json)), Reason.INVALID, "file");
        }
    }

    @Test
    void expiresCompleteAndPartialUploadsAfterTheirLastUse() throws IOException {
        UploadId complete = upload(abcManifest("a")).upload();
        UploadId partial = store.declare(NAMESPACE, UploadManifest.of(List.of(new Entry("b", 1, EMPTY_SHA256))), 4)
                .upload();
        assertThat(store(0, Duration.ofDays(6)).touch(complete)).isTrue();

        assertThat(store(0, Duration.ofDays(8)).expire(complete)).isFalse();
        assertThat(store(0, Duration.ofDays(8)).expire(partial)).isTrue();
        assertThat(store(0, Duration.ofDays(14)).expire(complete)).isTrue();
        assertNothingStored();
    }

    private static String sha256(byte[] content) throws NoSuchAlgorithmException {
        return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(content));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3})
    void receivesAFileOfManyBuffersAndResumesAfterEachBreak(int breaks) throws Exception {
        int attempt = 3 * Sha256.BUFFER_BYTES + 1001;
        byte[] content = RandomFiles.bytes((breaks + 1) * attempt, 1);
        String sha256 = sha256(content);
        UploadManifest manifest = UploadManifest.of(List.of(new Entry("a", content.length, sha256)));
        UploadId id = store.declare(NAMESPACE, manifest, content.length).upload();

        for (int i = 0; i < breaks; i++) {
            int offset = i * attempt;
            assertRefused(
                    () -> store.receive(
                            id, sha256, content.length, offset, new ByteArrayInputStream(content, offset, attempt)),
                    Reason.BROKEN_OFF,
                    "after " + (offset + attempt) + " of");
        }
        // Bytes beyond the declared size are not stored.
        InputStream rest = new ByteArrayInputStream(Arrays.copyOfRange(content, breaks * attempt, content.length + 9));
        store.receive(id, sha256, content.length, (long) breaks * attempt, rest);

        Path stored = store.declare(NAMESPACE, manifest, content.length).path().resolve("a");
        assertThat(Arrays.mismatch(Files.readAllBytes(stored), content)).isEqualTo(-1);
    }

    @Test
    void checksTheSpaceForTheRestAfterEachInterval() throws Exception {
        long interval = 2L * Sha256.BUFFER_BYTES;
        byte[] content = RandomFiles.bytes((int) (3 * interval) + 1001, 1);
        Path part = Files.write(dir.resolve("part"), Arrays.copyOf(content, 1000));
        List<Long> required = new ArrayList<>();

        try (FileChannel channel = FileChannel.open(part, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            new IncomingFile(channel, sha256(content), content.length, required::add, interval)
                    .complete(new ByteArrayInputStream(content, 1000, content.length));
        }

        assertThat(required).containsExactly(3 * interval + 1, 2 * interval + 1, interval + 1, 1L);
    }

    @Test
    void acceptsAManifestAtEachLimitAndRefusesOneBeyondIt() throws IOException {
        String longPath = ("d".repeat(204) + "/").repeat(4) + "f".repeat(204);
        for (String path : List.of("é".repeat(127) + "a", longPath, "d/".repeat(15) + "f")) {
            assertThat(abcManifest(path).entry(path)).isPresent();
        }
        assertRefused(() -> abcManifest("é".repeat(128)), Reason.INVALID, "over 255 bytes");
        assertRefused(() -> abcManifest(longPath + "f"), Reason.INVALID, "longer than 1024 bytes");
        assertRefused(() -> abcManifest("d/".repeat(16) + "f"), Reason.INVALID, "more than 16 levels");

        String[] names = IntStream.range(0, 20_001).mapToObj(i -> "f" + i).toArray(String[]::new);
        assertRefused(() -> abcManifest(names), Reason.INVALID, "has 20001 files");
        UploadManifest largest = abcManifest(Arrays.copyOf(names, 20_000));
        String json = new String(largest.json(), UTF_8);
        String padded = " ".repeat((8 << 20) - json.length()) + json;
        assertThat(UploadManifest.read(bytes(padded)).equals(largest)).isTrue();
        assertRefused(() -> UploadManifest.read(bytes(padded + " ")), Reason.INVALID, "is larger than");
    }

    @Test
    void receivesEightFilesOfATokenAtATime() throws Exception {
        List<Entry> files = new ArrayList<>();
        for (int i = 0; i < 9; i++) {
            files.add(new Entry("f" + i, 1, sha256(String.valueOf(i).getBytes(UTF_8))));
        }
        UploadManifest manifest = UploadManifest.of(files);

        receiveDuringTheEarlierOnes(store.declare(NAMESPACE, manifest, 9).upload(), files, 0);

        assertThat(store.declare(NAMESPACE, manifest, 9).missing())
                .extracting(UploadState.Missing::file)
                .containsExactly(files.get(8));
    }

    private void receiveDuringTheEarlierOnes(UploadId id, List<Entry> files, int index) throws UploadRefused {
        store.receive(id, files.get(index).sha256(), 1, 0, new FilterInputStream(bytes(String.valueOf(index))) {
            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                if (index < 7) {
                    receiveDuringTheEarlierOnes(id, files, index + 1);
                } else {
                    assertRefused(
                            () -> store.receive(id, files.get(8).sha256(), 1, 0, bytes("8")),
                            Reason.CONFLICT,
                            "under way");
                }
                return super.read(into, offset, length);
            }
        });
    }
}
