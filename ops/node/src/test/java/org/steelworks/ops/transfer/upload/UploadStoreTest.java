package org.steelworks.ops.transfer.upload;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.run.identity.UploadId;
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
}
