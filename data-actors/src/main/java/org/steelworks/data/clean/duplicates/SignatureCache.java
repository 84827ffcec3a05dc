package org.steelworks.data.clean.duplicates;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Reads document signatures from their files through an LRU cache, because large buckets look up the same signatures
 * repeatedly. Not thread-safe.
 */
final class SignatureCache implements Closeable {
    private static final int MAX_OPEN_FILES = 6;
    private static final int MAX_CACHED_SIGNATURES = 1024;

    private final KeyTable table;
    /** In both maps, the least recently used entry comes first. */
    private final Map<Path, LongFile> files = new LinkedHashMap<>(16, 0.75f, true);

    private final Map<Long, long[]> signatures = new LinkedHashMap<>(16, 0.75f, true);

    SignatureCache(KeyTable table) {
        this.table = table;
    }

    long[] get(long document) throws IOException {
        long[] signature = signatures.get(document);
        if (signature == null) {
            if (signatures.size() == MAX_CACHED_SIGNATURES) {
                signatures.remove(signatures.keySet().iterator().next());
            }
            signature = table.signature(document, this::open);
            signatures.put(document, signature);
        }
        return signature;
    }

    private LongFile open(Path path) throws IOException {
        LongFile file = files.get(path);
        if (file == null) {
            if (files.size() == MAX_OPEN_FILES) {
                files.remove(files.keySet().iterator().next()).close();
            }
            file = new LongFile(path);
            files.put(path, file);
        }
        return file;
    }

    @Override
    public void close() throws IOException {
        for (LongFile file : files.values()) {
            file.close();
        }
    }
}
