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
public record ValidationLosses(int firstBatch, List<Double> losses) {
    /** Nothing was validated. */
    public static final ValidationLosses NONE = new ValidationLosses(0, List.of());

    /**
     * The run stopped before the member finished its batches. The mean is then NaN, and the validation is repeated on
     * resume.
     */
    public static final ValidationLosses SKIPPED = new ValidationLosses(0, List.of(Double.NaN));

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
     * Returns the mean loss, or null if no member validated. Losses are summed in batch order, so the result does not
     * depend on the number of members.
     */
    public static Double mean(List<ValidationLosses> lossesByMember) {
        List<ValidationLosses> ordered = lossesByMember.stream()
                .filter(memberLosses -> !memberLosses.losses.isEmpty())
                .sorted(Comparator.comparingInt(ValidationLosses::firstBatch))
                .toList();
        double sum = 0;
        int batches = 0;
        for (ValidationLosses memberLosses : ordered) {
            for (double loss : memberLosses.losses) {
                sum += loss;
                batches++;
            }
        }
        return batches == 0 ? null : (Double) (sum / batches);
    }
}
