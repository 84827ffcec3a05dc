package org.steelworks.ops.transfer.mirror;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.steelworks.core.io.Disk;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.s3.S3Url;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.ops.remote.s3.S3Failure;
import org.steelworks.ops.remote.s3.S3Object;
import org.steelworks.ops.remote.s3.S3Settings;
import org.steelworks.ops.remote.s3.S3Storage;

/**
 * Tries each operation that a new run's mirror will need, on an object of its own.
 *
 * @param maxFileBytes an upper estimate of the run's largest file, which decides whether it needs multipart uploads
 */
public record MirrorProbe(Mirror mirror, long maxFileBytes) {

    /** A checkpoint has a weight and up to two moments for each parameter. */
    private static final int CHECKPOINT_BYTES_PER_PARAMETER = 3 * Float.BYTES;

    private interface Operation<T> {
        T run() throws IOException;
    }

    /** @param model null if it is not known yet */
    public static MirrorProbe of(Mirror mirror, ModelSpec model) {
        return new MirrorProbe(
                mirror,
                model == null
                        ? 0
                        : Math.max(
                                ParameterTable.of(model).elements() * CHECKPOINT_BYTES_PER_PARAMETER,
                                ParameterTable.of(model.base()).elements() * Float.BYTES));
    }

    /** Throws if the storage refuses an operation, or cannot be reached. */
    public void run(S3Settings settings) throws IOException {
        Path scratch = Files.createTempDirectory("steel-probe-");
        try (S3Storage storage = S3Storage.open(settings)) {
            Optional<MirrorIndex> index = attempt("read", new MirrorStore(storage, mirror.url())::read)
                    .map(MirrorStore.Version::index);
            if (index.isPresent()
                    && !OwnerRule.mayWrite(index.get(), mirror.submitter(), MirrorOwnerMarker.of(mirror.dir()))) {
                throw new MirrorConflict(mirror.url(), OwnerRule.foreignMessage(index.get()));
            }
            probe(storage, scratch.resolve("probe"), maxFileBytes > settings.partBytes());
        } finally {
            Disk.delete(scratch);
        }
    }

    private void probe(S3Storage storage, Path file, boolean multipart) throws IOException {
        S3Url key = mirror.url().resolve("probe-" + UUID.randomUUID());
        attempt("create", () -> storage.putIfAbsent(key, new byte[] {1}));
        try (Closeable deletion = () -> attempt("delete", () -> {
            storage.delete(List.of(key));
            return key;
        })) {
            attempt("list", () -> storage.list(mirror.url()));
            String etag = attempt("read", () -> {
                S3Object object = storage.head(key)
                        .orElseThrow(() -> new MirrorConflict(
                                mirror.url(), "does not show an object that was just written: use another server"));
                storage.download(object, file);
                return object.etag();
            });
            attempt("replace", () -> storage.putIfMatch(key, new byte[] {2}, etag));
            if (multipart) {
                attempt("upload large", () -> {
                    storage.uploadAsMultipart(file, key);
                    return key;
                });
            }
        }
    }

    private <T> T attempt(String verb, Operation<T> operation) throws IOException {
        try {
            return operation.run();
        } catch (S3Failure e) {
            if (e.kind() == S3Failure.Kind.UNREACHABLE) {
                throw e;
            }
            throw new MirrorConflict(
                    mirror.url(),
                    "cannot be used, because the run cannot " + verb + " objects there: " + e.getMessage());
        }
    }
}
