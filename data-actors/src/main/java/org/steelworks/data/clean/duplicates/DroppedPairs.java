package org.steelworks.data.clean.duplicates;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Collects the first few dropped documents of each input part, each with the document kept instead. The result does not
 * depend on insertion order. Not thread-safe.
 */
final class DroppedPairs {
    private final Ranges ranges;
    private final int maxPairs;
    private final List<TreeMap<Long, Long>> parts = new ArrayList<>();

    /**
     * @param ranges the documents of each part
     * @param maxPairs the maximum number of pairs per part
     */
    DroppedPairs(Ranges ranges, int maxPairs) {
        this.ranges = ranges;
        this.maxPairs = maxPairs;
        for (int i = 0; i < ranges.size(); i++) {
            parts.add(new TreeMap<>());
        }
    }

    /** @param kept the document kept instead of the dropped one */
    void offer(long dropped, long kept) {
        TreeMap<Long, Long> pairs = parts.get(ranges.indexOf(dropped));
        if (pairs.size() < maxPairs || dropped < pairs.lastKey()) {
            pairs.put(dropped, kept);
            if (pairs.size() > maxPairs) {
                pairs.pollLastEntry();
            }
        }
    }

    /** Returns a part's pairs, as a map from dropped to kept document. */
    Map<Long, Long> of(int part) {
        return parts.get(part);
    }

    void write(Path file) throws IOException {
        try (LongWriter out = new LongWriter(file)) {
            for (Map<Long, Long> part : parts) {
                for (Map.Entry<Long, Long> pair : part.entrySet()) {
                    Buckets.writePair(out, pair.getValue(), pair.getKey());
                }
            }
        }
    }

    void read(Path file) throws IOException {
        Buckets.read(file, (kept, document) -> {
            if (document != kept) {
                offer(document, kept);
            }
        });
    }
}
