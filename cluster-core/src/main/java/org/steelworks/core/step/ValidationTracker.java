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
    private final Map<Integer, Double> lossByBatch = new HashMap<>();
    /** The batches that this member has to report, or null if no validation is due. */
    private LeafRange share;

    private LeafRange running;
    private boolean skipped;
    /** All assigned batches before this index have a cached loss. */
    private int next;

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
        share = batches;
        next = batches == null ? 0 : batches.from();
        running = null;
        skipped = false;
    }

    /** Skips the remaining batches because the run is stopping. */
    void skipRest() {
        skipped = outstanding();
    }

    /** Whether the members validate the last decided step, even if this one has no batches or has finished them. */
    boolean isScheduled() {
        return share != null;
    }

    /** Whether batches are still to be computed and none is running. */
    boolean due() {
        return running == null && outstanding();
    }

    boolean outstanding() {
        return share != null && !skipped && (running != null || firstUnknown() < share.to());
    }

    private int firstUnknown() {
        while (next < share.to() && lossByBatch.containsKey(next)) {
            next++;
        }
        return next;
    }

    /** Starts the first range of batches whose losses are not known. */
    LeafRange begin() {
        int from = firstUnknown();
        int to = from;
        while (to < share.to() && !lossByBatch.containsKey(to)) {
            to++;
        }
        running = new LeafRange(from, to);
        return running;
    }

    /** Records a batch's loss. Returns whether it completes the running range. */
    boolean done(int batch, double loss) {
        if (running == null) {
            return false;
        }
        lossByBatch.put(batch, loss);
        running = batch == running.to() - 1 ? null : running;
        return running == null;
    }

    /** Returns the losses of the assigned batches. Call only when none is outstanding. */
    ValidationLosses losses() {
        if (share == null) {
            return ValidationLosses.NONE;
        }
        return skipped
                ? ValidationLosses.SKIPPED
                : new ValidationLosses(
                        share.from(),
                        IntStream.range(share.from(), share.to())
                                .mapToObj(lossByBatch::get)
                                .toList());
    }
}
