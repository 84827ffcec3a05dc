package org.steelworks.ops.run.finetune;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.IntStream;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Judges what quantizing a model to NF4 does to its loss. The usual cost grows with the square of the weights' error. A
 * model that QLoRA has trained has a small error, but that error is exactly what it has learnt.
 */
final class QuantizationRule {
    /** The relative root mean square error of NF4 on normally distributed weights. */
    private static final double USUAL_ERROR = 0.092;

    /** The largest ordinary change of the loss at that error. SmolLM2-135M, which is sensitive, changes by about 0.25. */
    private static final double USUAL_COST = 0.5;

    /** Rounding to bf16 can change the loss by about half of this. */
    private static final double NEGLIGIBLE_COST = 0.02;

    private static final double STANDARD_ERRORS = 2;

    private QuantizationRule() {}

    /**
     * Returns a warning, or {@link Reason#NONE}.
     *
     * @param before the losses of some tokens
     * @param after those of the same tokens with the quantized model
     * @param weightError the relative root mean square error of the quantized matrices
     */
    static Reason check(double[] before, double[] after, double weightError) {
        int count = before.length;
        if (count < 2) {
            return Reason.NONE;
        }
        double change = mean(after) - mean(before);
        double squares = IntStream.range(0, count)
                .mapToDouble(i -> Math.pow(after[i] - before[i] - change, 2))
                .sum();
        double standardError = Math.sqrt(squares / (count - 1) / count);
        double usual = Math.max(NEGLIGIBLE_COST, USUAL_COST * Math.min(1, Math.pow(weightError / USUAL_ERROR, 2)));
        // The run's data need not be what the model has learnt, so a lower loss also shows that it is another model.
        return Math.abs(change) - STANDARD_ERRORS * standardError > usual
                ? ReasonCode.QUANTIZING_COSTS.of(format(mean(before)), format(mean(after)), count)
                : Reason.NONE;
    }

    private static double mean(double[] values) {
        return Arrays.stream(values).average().orElseThrow();
    }

    private static String format(double loss) {
        return String.format(Locale.ROOT, "%.3f", loss);
    }
}
