package org.steelworks.ops.workflow.quickstart;

import java.util.Collection;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;

/**
 * The validation loss of the best checkpoint, which is the one that is exported.
 *
 * @param initialLoss the loss of the untrained model
 * @param step the step of the best checkpoint
 * @param loss the loss at that step
 * @param finalLoss the loss at the last validation
 */
record HeldOutLoss(double initialLoss, long step, double loss, double finalLoss) {
    /** Overfitting is reported if the final loss exceeds the best loss by this factor. A smaller increase is noise. */
    private static final double OVERFIT_RATIO = 1.02;

    /**
     * Chooses the checkpoint with the lowest loss; empty if none was validated.
     *
     * @param losses validation losses by step; step 0 is the untrained model
     * @param checkpoints the steps that have a checkpoint
     */
    static Optional<HeldOutLoss> lowest(NavigableMap<Long, Double> losses, Collection<Long> checkpoints) {
        return losses.entrySet().stream()
                .filter(entry -> checkpoints.contains(entry.getKey()) && Double.isFinite(entry.getValue()))
                .min(Map.Entry.comparingByValue())
                .map(best -> new HeldOutLoss(
                        losses.firstEntry().getValue(),
                        best.getKey(),
                        best.getValue(),
                        losses.lastEntry().getValue()));
    }

    /** The result for the console. */
    String describe() {
        String result = String.format(
                Locale.ROOT,
                "Loss on held-out text, which was not trained on: %.2f -> %.2f at step %,d, the exported model",
                initialLoss,
                loss,
                step);
        return finalLoss <= OVERFIT_RATIO * loss
                ? result
                : result
                        + String.format(
                                Locale.ROOT, ". Later steps memorized the text and raised it to %.2f", finalLoss);
    }
}
