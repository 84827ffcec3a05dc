package org.steelworks.ops.node.dashboard.evaluation;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.io.LruMap;
import org.steelworks.eval.compare.Comparison;
import org.steelworks.eval.result.ResultFiles;

/**
 * Caches the most recently used comparisons. Building one reads all answers, and an open page requests it repeatedly.
 *
 * <p>Thread-safe. A caller that requests a comparison under construction waits for it.
 */
public final class ComparisonCache {
    private static final int CACHE_SIZE = 4;

    private static final class LazyEntry {
        private @Nullable Comparison comparison;

        private synchronized Comparison get(ResultFiles first, ResultFiles second) throws IOException {
            if (comparison == null) {
                comparison = Comparison.of(first, second);
            }
            return comparison;
        }
    }

    private final Map<List<ResultFiles>, LazyEntry> entries = new LruMap<>(CACHE_SIZE);

    /** Entries never become stale, because each evaluation writes its results under new file names. */
    Comparison of(ResultFiles first, ResultFiles second) throws IOException {
        LazyEntry entry;
        synchronized (entries) {
            entry = entries.computeIfAbsent(List.of(first, second), files -> new LazyEntry());
        }
        return entry.get(first, second);
    }
}
