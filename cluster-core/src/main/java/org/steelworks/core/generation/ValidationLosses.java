package org.steelworks.core.generation;

import java.util.Comparator;
import java.util.List;
import org.steelworks.core.leaf.LeafRange;

/**
 * The losses that one member computed in a validation pass.
 *
 * @param firstBatch the index of the member's first batch
 * @param losses the loss of each of its batches, in order; empty if nothing was validated
 */
public record ValidationLosses(int firstBatch, List<Batch> losses) {
    /**
     * The result of one validation batch.
     *
     * @param loss the batch's mean loss, which has no meaning if the weight is 0
     * @param weight its weight in the mean over all batches
     */
    public record Batch(double loss, long weight) {}

    /** Nothing was validated. */
    public static final ValidationLosses NONE = new ValidationLosses(0, List.of());

    /**
     * The run stopped before the member finished its batches. The mean is then NaN, and the validation is repeated on
     * resume.
     */
    public static final ValidationLosses SKIPPED = new ValidationLosses(0, List.of(new Batch(Double.NaN, 1)));

    public ValidationLosses {
        losses = List.copyOf(losses);
    }

    /**
     * Returns the range of validation batches for member {@code index} of {@code members}. Range sizes differ by at
     * most one.
     */
    public static LeafRange batchRange(int batches, int index, int members) {
        return new LeafRange((int) ((long) batches * index / members), (int) ((long) batches * (index + 1) / members));
    }

    /**
     * Returns the weighted mean loss, or null if nothing was scored. Losses are summed in batch order, so the result
     * does not depend on the number of members.
     */
    public static Double mean(List<ValidationLosses> lossesByMember) {
        List<ValidationLosses> ordered = lossesByMember.stream()
                .filter(memberLosses -> !memberLosses.losses.isEmpty())
                .sorted(Comparator.comparingInt(ValidationLosses::firstBatch))
                .toList();
        double sum = 0;
        long weight = 0;
        for (ValidationLosses memberLosses : ordered) {
            for (Batch batch : memberLosses.losses) {
                sum += batch.weight == 0 ? 0 : batch.loss * batch.weight;
                weight += batch.weight;
            }
        }
        return weight == 0 ? null : (Double) (sum / weight);
    }
}
