package org.steelworks.data.clean.duplicates;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The first dropped documents of each part of the inputs, and for each the document that stands for it. However the
 * documents come, the result is the same. Bounded; not thread-safe.
 */
final class DroppedPairs {
    private final Ranges ranges;
    private final int most;
    private final List<TreeMap<Long, Long>> parts = new ArrayList<>();

    /**
     * @param ranges the documents of each part
     * @param most pairs of a part
     */
    DroppedPairs(Ranges ranges, int most) {
        this.ranges = ranges;
        this.most = most;
        for (int i = 0; i < ranges.size(); i++) {
            parts.add(new TreeMap<>());
        }
    }

    /** @param other document that stands for it */
    void offer(long dropped, long other) {
        TreeMap<Long, Long> first = parts.get(ranges.indexOf(dropped));
        if (first.size() < most || dropped < first.lastKey()) {
            first.put(dropped, other);
            if (first.size() > most) {
                first.pollLastEntry();
            }
        }
    }

    /** Those of one part, by the number of the dropped document. */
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
