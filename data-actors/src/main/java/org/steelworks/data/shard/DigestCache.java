package org.steelworks.data.shard;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.steelworks.core.digest.Sha256;
import org.steelworks.core.io.Futures;

/**
 * A persistent cache of values computed from file contents, such as SHA-256 digests. An entry is valid while the file's
 * {@link FileStamp} (size, times and inode) is unchanged. Nothing is written to the data folders. An instance loads
 * each folder's entries only once, so create one per task. Thread-safe.
 */
public final class DigestCache {
    private static final String STAMP = "stamp";
    private static final String SHA256 = "sha256";

    /**
     * The key for the correct digest of a silently corrupted file. Nothing is cached for that stamp until the file has
     * this digest again.
     */
    private static final String EXPECTED = "expected";

    private final Path root;
    private final Map<Path, DigestLog> logs = new HashMap<>();

    DigestCache(Path root) {
        this.root = root;
    }

    /** The cache that all processes of this user on this machine share. */
    public static DigestCache ofUser() {
        String cache = System.getenv().getOrDefault("XDG_CACHE_HOME", "");
        String home = System.getenv().getOrDefault("HOME", System.getProperty("user.home"));
        Path caches = cache.isEmpty() ? Path.of(home, ".cache") : Path.of(cache);
        return new DigestCache(caches.resolve("steelworks/shard-digests"));
    }

    /** The SHA-256 of a file. Reads the file only if the cache does not have it. */
    public String sha256(Path file) throws IOException {
        Entry entry = entry(file);
        String sha256 = entry.sha256(bytes -> {});
        entry.save();
        return sha256;
    }

    /**
     * Returns a value that depends only on the content of these files. Computes it only if the cache does not have it.
     *
     * @param name identifies the computation; it and the value are ASCII without spaces
     * @param files at least one file
     */
    public String derived(String name, List<Path> files, Futures.IoSupplier<String> compute) throws IOException {
        Entry entry = entry(files.get(0));
        List<FileStamp> stamps = stamps(files);
        long nowMs = System.currentTimeMillis();
        String key = name + "-"
                + Sha256.of(stamps.stream().map(FileStamp::key).toList().toString());
        String value = entry.getOrCompute(key, compute);
        if (stamps.stream().allMatch(stamp -> stamp.isSettled(nowMs)) && stamps.equals(stamps(files))) {
            entry.save();
        }
        return value;
    }

    private static List<FileStamp> stamps(List<Path> files) throws IOException {
        List<FileStamp> stamps = new ArrayList<>();
        for (Path file : files) {
            stamps.add(FileStamp.of(file));
        }
        return stamps;
    }

    /** Records the SHA-256 of a file that the caller has written. Call it after the last rename or change of its times. */
    public void record(Path file, String sha256) throws IOException {
        log(file).put(file, Map.of(STAMP, FileStamp.of(file).key(), SHA256, sha256));
    }

    /** Records silent corruption: the file's content changed but its stamp did not. */
    void recordCorruption(Path file, FileStamp stamp, ShardDamage damage) throws IOException {
        log(file).put(file, Map.of(STAMP, stamp.key(), EXPECTED, damage.sha256(), DigestLog.DAMAGE, damage.id()));
    }

    Entry entry(Path file) throws IOException {
        return new Entry(file, FileStamp.of(file), log(file));
    }

    private synchronized DigestLog log(Path file) throws IOException {
        Path folder = file.toAbsolutePath().getParent();
        DigestLog log = logs.get(folder);
        if (log == null) {
            log = new DigestLog(root.resolve(Sha256.of(folder.toRealPath().toString())));
            logs.put(folder, log);
        }
        return log;
    }

    /** The cached values of one file in its current state. Not thread-safe. */
    final class Entry {
        private final Path file;
        private final FileStamp stamp;
        private final DigestLog log;
        private final Map<String, String> cachedValues;
        private final String damage;
        private boolean dirty;
        private boolean stampReliable = true;

        private Entry(Path file, FileStamp stamp, DigestLog log) {
            this.file = file;
            this.stamp = stamp;
            this.log = log;
            Map<String, String> stored = log.get(file);
            String key = stamp.key();
            this.cachedValues = new HashMap<>(key.equals(stored.get(STAMP)) ? stored : Map.of(STAMP, key));
            this.damage = stored.get(DigestLog.DAMAGE);
            cachedValues.remove(DigestLog.DAMAGE);
        }

        DigestCache cache() {
            return DigestCache.this;
        }

        Path file() {
            return file;
        }

        FileStamp stamp() {
            return stamp;
        }

        boolean isHashed() {
            return cachedValues.containsKey(SHA256);
        }

        /** Returns the last silent corruption detected at this path, even if the file has since been restored. */
        Optional<ShardDamage> damage() {
            return Optional.ofNullable(damage).map(id -> ShardDamage.of(file, id));
        }

        String sha256(LongConsumer progress) throws IOException {
            return getOrCompute(SHA256, () -> FileDigest.sha256(file, progress));
        }

        /**
         * Returns the cached value, computing it if absent. The value must depend only on the key and the file's
         * content.
         */
        String getOrCompute(String key, Futures.IoSupplier<String> compute) throws IOException {
            String value = cachedValues.get(key);
            if (value == null) {
                stampReliable &= stamp.isSettled(System.currentTimeMillis());
                value = compute.get();
                cachedValues.put(key, value);
                dirty = true;
            }
            return value;
        }

        /** Persists newly computed values, unless the file may have changed during the computation. */
        void save() throws IOException {
            String expected = cachedValues.get(EXPECTED);
            boolean intact = expected == null || expected.equals(cachedValues.get(SHA256));
            if (dirty && stampReliable && intact && FileStamp.of(file).equals(stamp)) {
                log.put(file, cachedValues);
            }
        }
    }
}
