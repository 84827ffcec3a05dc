package org.steelworks.ops.serve;

import org.steelworks.core.spec.ModelSpec;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.SharedGenerator;

/** How much memory the KV caches of a served model get, and the context length that follows. Pure. */
final class CacheRule {
    /** A model that has no room for this many positions is not served. */
    private static final int MIN_CONTEXT = 1024;

    private CacheRule() {}

    /**
     * Bytes for the sequences in work; the prefix cache gets half as much again. That is twice as many full sequences as there
     * are slots, up to a quarter of the memory, and at least one. Where not even one fits beside the weights, it is what is left.
     *
     * @param memory bytes of the whole server
     */
    static long bytes(ModelSpec spec, int slots, long memory) {
        long full = SharedGenerator.textBytes(spec);
        long wanted = Math.max(full, Math.min(2L * slots * full, memory / 4));
        long left = (memory - LanguageModel.weightBytes(spec)) / 3 * 2;
        return Math.max(Math.min(wanted, left), Math.min(full, MIN_CONTEXT * positionBytes(spec)));
    }

    /** The longest sequence for which {@code bytes} have room. */
    static int context(ModelSpec spec, long bytes) {
        return (int) Math.min(spec.maxPositions(), bytes / positionBytes(spec));
    }

    private static long positionBytes(ModelSpec spec) {
        return SharedGenerator.textBytes(spec) / spec.maxPositions();
    }
}
