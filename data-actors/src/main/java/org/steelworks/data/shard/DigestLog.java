package org.steelworks.data.shard;

import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.zip.CRC32;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.Disk;

/**
 * The append-only file that stores the {@link DigestCache} entries of one folder. Each line has a checksum, a file name
 * and the cached values as {@code key=value}. The last line for a name wins. Processes append without locking, because
 * a partial or lost line only causes a file to be hashed again. Thread-safe.
 */
final class DigestLog {
    /** The key of the corruption record, the only value that is retained when the file changes. */
    static final String DAMAGE = "damage";

    private static final Logger LOG = LoggerFactory.getLogger(DigestLog.class);
    private static final Duration MAX_IDLE_AGE = Duration.ofDays(180);
    private static final int COMPACTION_SLACK_LINES = 64;
    private static final AtomicBoolean WARNED = new AtomicBoolean();
    private static final AtomicBoolean PRUNED = new AtomicBoolean();

    private final Path file;
    private final Map<String, Map<String, String>> entries = new ConcurrentHashMap<>();

    DigestLog(Path file) {
        this.file = file;
        try {
            if (Files.exists(file)) {
                load();
            }
        } catch (IOException e) {
            warn(e);
        }
    }

    private void load() throws IOException {
        int lines = 0;
        for (String line : Files.readString(file, StandardCharsets.ISO_8859_1).split("\n", -1)) {
            lines++;
            String[] fields = line.split(" ", -1);
            if (fields.length > 2 && fields[0].equals(checksum(line.substring(fields[0].length() + 1)))) {
                Map<String, String> values = new HashMap<>();
                for (int i = 2; i < fields.length; i++) {
                    int equalsIndex = fields[i].indexOf('=');
                    values.put(fields[i].substring(0, Math.max(0, equalsIndex)), fields[i].substring(equalsIndex + 1));
                }
                putEntry(fields[1], values);
            }
        }
        if (lines > 2 * entries.size() + COMPACTION_SLACK_LINES) {
            compact();
        }
        Files.setLastModifiedTime(file, FileTime.from(Instant.now()));
    }

    private void putEntry(String name, Map<String, String> values) {
        String damage = entries.getOrDefault(name, Map.of()).get(DAMAGE);
        if (damage != null) {
            values.putIfAbsent(DAMAGE, damage);
        }
        entries.put(name, values);
    }

    private void compact() throws IOException {
        StringBuilder text = new StringBuilder();
        entries.forEach((name, values) -> text.append(line(name, values)));
        Path tempFile = Files.createTempFile(file.getParent(), "compact", ".tmp");
        try {
            Files.writeString(tempFile, text);
            Disk.publish(tempFile, file);
        } finally {
            Files.deleteIfExists(tempFile);
        }
    }

    /** Empty for an unknown file. Do not modify the result. */
    Map<String, String> get(Path target) {
        return entries.getOrDefault(name(target), Map.of());
    }

    /** Keys and values are ASCII without spaces. A cache that cannot be written causes one warning. */
    synchronized void put(Path target, Map<String, String> values) {
        putEntry(name(target), new HashMap<>(values));
        try {
            if (!Files.exists(file)) {
                Files.createDirectories(file.getParent());
                prune();
            }
            Files.writeString(file, line(name(target), values), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            if (values.containsKey(DAMAGE)) {
                Disk.sync(file);
            }
        } catch (IOException e) {
            warn(e);
        }
    }

    /** Deletes the cache files of folders that nobody has opened for months. */
    private void prune() throws IOException {
        if (PRUNED.compareAndSet(false, true)) {
            long cutoffMs = Instant.now().minus(MAX_IDLE_AGE).toEpochMilli();
            for (Path old : Disk.list(file.getParent(), other -> other.toFile().lastModified() < cutoffMs)) {
                Files.deleteIfExists(old);
            }
        }
    }

    private static String name(Path target) {
        return URLEncoder.encode(target.getFileName().toString(), StandardCharsets.UTF_8);
    }

    /** Formats an entry. The leading newline isolates it from a partially written previous line. */
    private static String line(String name, Map<String, String> values) {
        StringBuilder text = new StringBuilder(name);
        values.forEach((key, value) -> text.append(' ').append(key).append('=').append(value));
        return "\n" + checksum(text.toString()) + " " + text;
    }

    private static String checksum(String text) {
        CRC32 crc = new CRC32();
        crc.update(text.getBytes(StandardCharsets.ISO_8859_1));
        return Long.toHexString(crc.getValue());
    }

    private void warn(IOException cause) {
        if (WARNED.compareAndSet(false, true)) {
            LOG.warn(
                    "the digest cache {} cannot be used ({}), so shards are hashed at every start: set XDG_CACHE_HOME"
                            + " to a writable folder",
                    file.getParent(),
                    cause.toString());
        }
    }
}
