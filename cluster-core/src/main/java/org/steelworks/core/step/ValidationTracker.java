package org.steelworks.core.step;

import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.leaf.LeafRange;

/**
 * Tracks the validation batches assigned to a member for the last decided step. Batch losses are cached until the
 * weights change, so a new generation does not recompute them. Not thread-safe.
 */
final class ValidationTracker {
    private final Map<Integer, ValidationLosses.Batch> lossByBatch = new HashMap<>();
    /** The batches that this member has to report, or null if no validation is due. */
    private LeafRange assignedBatches;

    private LeafRange runningBatches;
    private boolean skipped;
    /** All assigned batches before this index have a cached loss. */
    private int nextBatch;

    /** Clears the cached losses because the weights have changed. */
    void reset() {
        lossByBatch.clear();
        assign(null);
    }

    /**
     * Sets this member's validation batches.
     *
     * @param batches the batches for the current generation, or null if no validation is due
     */
    void assign(LeafRange batches) {
        assignedBatches = batches;
        nextBatch = batches == null ? 0 : batches.from();
        runningBatches = null;
        skipped = false;
    }

    /** Skips the remaining batches because the run is stopping. */
    void skipRest() {
        skipped = hasPendingBatches();
    }

    /** Whether the members validate the last decided step, even if this one has no batches or has finished them. */
    boolean isScheduled() {
        return assignedBatches != null;
    }

    /** Whether batches are still to be computed and none is running. */
    boolean canStart() {
        return runningBatches == null && hasPendingBatches();
    }

    boolean hasPendingBatches() {
        return assignedBatches != null
                && !skipped
                && (runningBatches != null || firstUncachedBatch() < assignedBatches.to());
    }

    private int firstUncachedBatch() {
        while (nextBatch < assignedBatches.to() && lossByBatch.containsKey(nextBatch)) {
            nextBatch++;
        }
        return nextBatch;
    }

    /** Starts the first range of batches whose losses are not known. */
    LeafRange begin() {
        int from = firstUncachedBatch();
        int to = from;
        while (to < assignedBatches.to() && !lossByBatch.containsKey(to)) {
            to++;
        }
        runningBatches = new LeafRange(from, to);
        return runningBatches;
    }

    /** Records a batch's loss. Returns whether it completes the running range. */
    boolean recordLoss(int batch, ValidationLosses.Batch loss) {
        if (runningBatches == null) {
            return false;
        }
        lossByBatch.put(batch, loss);
        runningBatches = batch == runningBatches.to() - 1 ? null : runningBatches;
        return runningBatches == null;
    }

    /** Returns the losses of the assigned batches. Call only when none is outstanding. */
    ValidationLosses losses() {
        if (assignedBatches == null) {
            return ValidationLosses.NONE;
        }
        return skipped
                ? ValidationLosses.SKIPPED
                : new ValidationLosses(
                        assignedBatches.from(),
                        IntStream.range(assignedBatches.from(), assignedBatches.to())
                                .mapToObj(lossByBatch::get)
                                .toList());
    }
}
