package org.steelworks.ops.transfer.mirror;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.steelworks.core.s3.S3Url;
import org.steelworks.ops.remote.s3.S3Failure;
import org.steelworks.ops.remote.s3.S3Object;
import org.steelworks.ops.remote.s3.S3Storage;
import org.steelworks.ops.run.files.ReplyFiles;

/**
 * Reads and replaces a mirror's index, and garbage-collects objects that the index no longer references. Blocks on the
 * network.
 */
record MirrorStore(S3Storage storage, S3Url url) {
    static final String INDEX = "mirror.json";
    /** The size limit of the index. The index of a million-step run is about 50 KB, and 1 TB of replies adds 14 MB. */
    private static final int MAX_INDEX_BYTES = 16 << 20;

    /** @param etag null if the index is not stored yet */
    record Version(MirrorIndex index, String etag) {}

    /** Reads the index. Returns empty if no run has used the mirror. */
    Optional<Version> read() throws IOException {
        Optional<S3Storage.Content> content = storage.get(url.resolve(INDEX), MAX_INDEX_BYTES);
        if (content.isPresent()) {
            return Optional.of(
                    new Version(parse(content.get().bytes(), url), content.get().etag()));
        }
        if (!objects().isEmpty()) {
            throw new IOException("checkpoint.mirror " + url + " is incomplete: it has files of a run, but no " + INDEX
                    + ". Restore that object, empty the mirror, or name another one");
        }
        return Optional.empty();
    }

    static MirrorIndex parse(byte[] json, S3Url url) throws IOException {
        try {
            JsonNode tree = JSON.readTree(json);
            int format = tree.path("format").asInt();
            if (format < 1 || format > MirrorIndex.FORMAT) {
                throw new IOException(url.resolve(INDEX)
                        + " is damaged, or of a newer release: use the release that wrote it, or name another mirror");
            }
            return JSON.treeToValue(tree, MirrorIndex.class);
        } catch (JsonProcessingException e) {
            String detail =
                    e.getCause() instanceof IllegalArgumentException refused ? " (" + refused.getMessage() + ")" : "";
            throw new IOException(
                    url.resolve(INDEX) + " is damaged" + detail + ": restore that object, or name another mirror", e);
        }
    }

    /** Replaces the index with a compare-and-swap. Returns false if the stored version is no longer {@code expected}. */
    boolean commit(Version expected, MirrorIndex next) throws IOException {
        S3Url key = url.resolve(INDEX);
        // Check the ETag first, because some servers ignore conditional write headers.
        if (!Objects.equals(
                expected.etag(), storage.head(key).map(S3Object::etag).orElse(null))) {
            return false;
        }
        try {
            byte[] json = JSON.writeValueAsBytes(next);
            if (json.length > MAX_INDEX_BYTES) {
                throw new IOException("the run's files no longer fit into " + key
                        + ", so the mirror keeps its last state. Copy the run's folder with another tool");
            }
            if (expected.etag() == null) {
                storage.putIfAbsent(key, json);
            } else {
                storage.putIfMatch(key, json, expected.etag());
            }
            return true;
        } catch (S3Failure e) {
            if (e.kind() != S3Failure.Kind.CHANGED) {
                throw e;
            }
            // avoid endless retries if the server rejects a precondition that actually holds
            Optional<Version> current = read();
            if (Objects.equals(expected.etag(), current.map(Version::etag).orElse(null))) {
                throw e;
            }
            return false;
        }
    }

    /** Reads one block of a top-level file or of replies. Returns empty if it is missing or damaged. */
    Optional<byte[]> block(MirrorIndex.StoredFile file, int block) throws IOException {
        return storage.get(
                        url.resolve(file.key(block)),
                        ReplyFiles.isFile(file.name()) ? MirroredReplies.BLOCK_BYTES : FileUploads.BLOCK_BYTES)
                .map(S3Storage.Content::bytes)
                .filter(bytes -> FileUploads.sha256(bytes)
                        .equals(file.blocks().get(block).sha256()));
    }

    /** The objects of all revisions by their keys. */
    Map<String, S3Object> objects() throws IOException {
        return objects(url);
    }

    private Map<String, S3Object> objects(S3Url folder) throws IOException {
        Map<String, S3Object> objects = new HashMap<>();
        storage.list(folder).forEach(object -> objects.put(url.relativize(object.url()), object));
        objects.keySet().removeIf(key -> MirrorIndex.revisionOf(key).isEmpty());
        return objects;
    }

    /** Deletes all objects that the committed index does not reference. */
    void sweepAll(MirrorIndex index) throws IOException {
        sweep(url, index);
    }

    /**
     * Deletes the objects that {@code before} references and {@code index} does not, without listing the whole mirror.
     */
    void sweepDropped(MirrorIndex before, MirrorIndex index) throws IOException {
        Set<String> dropped = before.keys();
        dropped.removeAll(index.keys());
        for (long revision : dropped.stream()
                .flatMap(key -> MirrorIndex.revisionOf(key).stream())
                .distinct()
                .toList()) {
            sweep(url.resolve(MirrorIndex.folder(revision)), index);
        }
    }

    /**
     * Deletes unreferenced objects under a prefix. Newer revisions are kept, because they may belong to a newer writer.
     */
    private void sweep(S3Url folder, MirrorIndex index) throws IOException {
        Set<String> referenced = index.keys();
        Map<String, S3Object> unused = objects(folder);
        unused.keySet()
                .removeIf(key -> referenced.contains(MirrorIndex.entryOf(key))
                        || MirrorIndex.revisionOf(key).orElseThrow() > index.revision());
        storage.delete(unused.values().stream().map(S3Object::url).toList());
    }
}
