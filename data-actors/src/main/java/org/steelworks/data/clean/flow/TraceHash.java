package org.steelworks.data.clean.flow;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.steelworks.core.digest.Digest128;
import org.steelworks.data.read.unit.Unit;

/**
 * A deterministic hash for sampling documents. It depends on the set, the file, the unit's offset and the document's
 * index.
 */
record TraceHash(long unit) {
    private static final long GOLDEN_GAMMA = 0x9E3779B97F4A7C15L;

    static TraceHash of(PreparePlan plan, Unit unit) {
        String key = plan.set(unit).name() + '\0' + unit.file().source() + '\0' + unit.start();
        return new TraceHash(Digest128.of(ByteBuffer.wrap(key.getBytes(StandardCharsets.UTF_8)))
                .high());
    }

    /** @param index the document's index within the unit */
    long of(long index) {
        // SplitMix64
        long hash = unit + (index + 1) * GOLDEN_GAMMA;
        hash = (hash ^ hash >>> 30) * 0xBF58476D1CE4E5B9L;
        hash = (hash ^ hash >>> 27) * 0x94D049BB133111EBL;
        return hash ^ hash >>> 31;
    }
}
