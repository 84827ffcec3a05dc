package org.steelworks.data.shard;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.function.LongConsumer;
import org.steelworks.core.digest.Sha256;

/** Digests of whole files, as lower-case hex. */
public final class FileDigest {
    /** For files of at least this size, Steel-LLM hashes only the two ends. */
    private static final long PARTIAL_HASH_THRESHOLD = 50_000_000;

    private static final long PARTIAL_HASH_BYTES = 25_000_000;

    private FileDigest() {}

    /** SHA-256 of the whole file. */
    public static String sha256(Path file) throws IOException {
        return sha256(file, bytes -> {});
    }

    /** @param progress gets the length of each piece that was read */
    static String sha256(Path file, LongConsumer progress) throws IOException {
        try (FileChannel channel = FileChannel.open(file)) {
            return Sha256.of(channel, progress);
        }
    }

    /**
     * Returns the key by which Steel-LLM's loader sorts files: the MD5 of the file, or of its first and last 25 MB if
     * it has 50 MB or more.
     */
    static String steelLlmSortKey(Path file) throws IOException {
        long bytes = Files.size(file);
        MessageDigest digest = md5();
        try (InputStream in = Files.newInputStream(file)) {
            if (bytes < PARTIAL_HASH_THRESHOLD) {
                update(digest, in, bytes);
            } else {
                update(digest, in, PARTIAL_HASH_BYTES);
                in.skipNBytes(bytes - 2 * PARTIAL_HASH_BYTES);
                update(digest, in, PARTIAL_HASH_BYTES);
            }
        }
        return HexFormat.of().formatHex(digest.digest());
    }

    private static void update(MessageDigest digest, InputStream in, long bytes) throws IOException {
        byte[] buffer = new byte[1 << 18];
        long remaining = bytes;
        while (remaining > 0) {
            int read = in.read(buffer, 0, (int) Math.min(buffer.length, remaining));
            if (read < 0) {
                return;
            }
            digest.update(buffer, 0, read);
            remaining -= read;
        }
    }

    private static MessageDigest md5() {
        try {
            return MessageDigest.getInstance("MD5");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has MD5", e);
        }
    }
}
