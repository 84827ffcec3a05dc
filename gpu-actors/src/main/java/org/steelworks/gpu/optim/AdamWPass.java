package org.steelworks.gpu.optim;

import org.agrona.UnsafeApi;
import org.steelworks.core.spec.TrainSpec;

/**
 * One pass of AdamW through memory, with clipping and both bf16 conversions. {@link #scalar} specifies the results. It
 * has only fp32 additions, multiplications, one division and one square root, which IEEE 754 defines exactly.
 * Implementations are thread-safe.
 */
interface AdamWPass {

    AdamWPass SCALAR = AdamWPass::scalar;

    /** The factors of one step and range. Each is computed in fp64 and rounded once. */
    record Factors(
            float clip,
            float beta1,
            float oneMinusBeta1,
            float beta2,
            float oneMinusBeta2,
            float rootCorrection,
            float eps,
            float decay,
            float stepSize) {

        static Factors of(TrainSpec.Optimizer optimizer, UpdatePlan.Range range, Optimizer.Step step) {
            double rate = step.learningRate() * range.lrScale();
            double count = step.appliedSteps() + 1.0;
            return new Factors(
                    step.clipFactor(),
                    (float) optimizer.beta1(),
                    (float) (1 - optimizer.beta1()),
                    (float) optimizer.beta2(),
                    (float) (1 - optimizer.beta2()),
                    (float) (1 / Math.sqrt(1 - StrictMath.pow(optimizer.beta2(), count))),
                    (float) optimizer.eps(),
                    (float) (1 - rate * range.weightDecay()),
                    (float) (rate / (1 - StrictMath.pow(optimizer.beta1(), count))));
        }
    }

    /** Updates the elements from {@code from} up to {@code to}. */
    void run(UpdateSpan span, int from, int to, Factors factors);

    /** The number of elements that one instruction computes. */
    default int lanes() {
        return 1;
    }

    /**
     * A subnormal moment becomes zero. The moments of a rare token's embedding would otherwise stay subnormal for good,
     * and many CPUs compute with such numbers many times more slowly.
     */
    static void scalar(UpdateSpan span, int from, int to, Factors f) {
        for (long i = from; i < to; i++) {
            long offset = i * Float.BYTES;
            float g = span.gradientAt(i) * f.clip;
            float m = UnsafeApi.getFloat(span.firstMoment() + offset) * f.beta1 + g * f.oneMinusBeta1;
            float v = UnsafeApi.getFloat(span.secondMoment() + offset) * f.beta2 + g * f.oneMinusBeta2 * g;
            m = Math.abs(m) < Float.MIN_NORMAL ? 0 : m;
            v = v < Float.MIN_NORMAL ? 0 : v;
            UnsafeApi.putFloat(span.firstMoment() + offset, m);
            UnsafeApi.putFloat(span.secondMoment() + offset, v);
            // The fp64 root of an fp32 number rounds to the correctly rounded fp32 root.
            float change = m / ((float) Math.sqrt(v) * f.rootCorrection + f.eps) * f.stepSize;
            span.putWeight(i, UnsafeApi.getFloat(span.weight() + offset) * f.decay - change);
        }
    }
}
