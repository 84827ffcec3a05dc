package org.steelworks.core.generation;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import org.steelworks.core.digest.Digest128;

/**
 * The outcome of one step. It is identical on all members, because each computes it from the same Prepared frames.
 *
 * @param step the step number, from 1
 * @param apply whether to update the weights; false if the recipe skips a non-finite step
 * @param appliedSteps AdamW's step count after this step
 * @param loss the mean over leaves, or over target tokens if the recipe normalises per token; summed in leaf order
 * @param gradNorm the L2 norm of the gradient of {@code loss}, before clipping
 * @param gradientScale the factor applied to the reduced gradient, for clipping and any per-token normalisation
 * @param learningRate this step's learning rate
 * @param gradientDigest the bucket digests of the reduced gradient, combined in bucket order
 * @param weightsDigest the combined bucket digests of the weights after the step, or null if not computed
 * @param validationLoss the mean validation loss after the step, or null if not computed
 * @param validationLossBefore the mean validation loss before the step; set only for the first step of a run that
 *     validates
 * @param figures the objective's extra metrics for display, summed over the step; empty for pretraining
 */
@RecordBuilder
public record Decision(
        long step,
        boolean apply,
        long appliedSteps,
        double loss,
        double gradNorm,
        double gradientScale,
        double learningRate,
        Digest128 gradientDigest,
        Digest128 weightsDigest,
        Double validationLoss,
        Double validationLossBefore,
        List<Double> figures)
        implements DecisionBuilder.With {
    public Decision {
        // Older journals lack this field.
        figures = figures == null ? List.of() : List.copyOf(figures);
    }

    /**
     * Returns the more complete of two reports of one step. Only a member that has decided the next step has the
     * weights digest and validation loss.
     */
    public static Decision moreComplete(Decision first, Decision second) {
        return first.weightsDigest != null || first.validationLoss != null ? first : second;
    }
}
