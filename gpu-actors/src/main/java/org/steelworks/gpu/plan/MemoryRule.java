package org.steelworks.gpu.plan;

import java.util.Locale;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;

/**
 * Whether a machine can have a worker of a run at all. Counts what is needed in the best case, shared with as many workers as the
 * run has leaves: a machine that is refused would see its worker killed each time that it enters.
 */
public final class MemoryRule {
    private static final double GIB = 1L << 30;

    private MemoryRule() {}

    /**
     * Why it cannot, in a sentence with what to do; empty where it can.
     *
     * @param length positions of a sequence
     * @param objective null for plain text
     * @param headChunkRows rows of logits that exist at a time
     * @param memory of the machine, bytes
     */
    public static Reason refusal(
            ParameterTable table,
            TrainSpec train,
            int length,
            ObjectiveSpec objective,
            int headChunkRows,
            long memory) {
        long least = Math.min(
                needed(MemoryPlan.of(table, train, 1, 1, length, objective, headChunkRows, false)),
                needed(MemoryPlan.of(table, train, train.leaves(), 1, length, objective, headChunkRows, false)));
        return least <= memory ? Reason.NONE : ReasonCode.MEMORY_TOO_SMALL.of(gib(memory), gib(least));
    }

    private static String gib(long bytes) {
        return String.format(Locale.ROOT, "%.1f", bytes / GIB);
    }

    /** Without what may lie in the memory of another worker, and what an allocator may do without. */
    private static long needed(MemoryPlan plan) {
        return plan.total() - plan.inbox() - plan.fragments();
    }
}
