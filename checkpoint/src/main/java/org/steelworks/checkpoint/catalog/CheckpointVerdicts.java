package org.steelworks.checkpoint.catalog;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.steelworks.checkpoint.format.BucketEntry;

/** Remembers which checkpoints were read in full, so that the stages of one resume read each of them once. One thread. */
public final class CheckpointVerdicts {
    private record Identity(String name, List<BucketEntry> buckets) {}

    private final Map<Identity, Optional<String>> faults = new HashMap<>();

    /** As {@link CheckpointCatalog#fault}. */
    public String fault(CheckpointFolder checkpoint) {
        Identity identity =
                new Identity(checkpoint.name(), checkpoint.manifest().buckets());
        return faults.computeIfAbsent(identity, key -> Optional.ofNullable(CheckpointCatalog.fault(checkpoint)))
                .orElse(null);
    }

    /** The resume is over. A later one must find damage that occurs from now on. */
    public void forget() {
        faults.clear();
    }
}
