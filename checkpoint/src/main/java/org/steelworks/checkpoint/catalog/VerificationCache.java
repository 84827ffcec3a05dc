package org.steelworks.checkpoint.catalog;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.steelworks.checkpoint.format.BucketEntry;

/** Caches verification results, so that a resume reads each checkpoint in full only once. Not thread-safe. */
public final class VerificationCache {
    private record CacheKey(String name, List<BucketEntry> buckets) {}

    private final Map<CacheKey, Optional<String>> errorByCheckpoint = new HashMap<>();

    /** Returns the cached result of {@link CheckpointCatalog#fault}, computing it on first use. */
    public String verificationError(CheckpointFolder checkpoint) {
        CacheKey identity =
                new CacheKey(checkpoint.name(), checkpoint.manifest().buckets());
        return errorByCheckpoint
                .computeIfAbsent(identity, key -> Optional.ofNullable(CheckpointCatalog.fault(checkpoint)))
                .orElse(null);
    }

    /** Clears the cache after a resume, so that the next resume detects new damage. */
    public void clear() {
        errorByCheckpoint.clear();
    }
}
