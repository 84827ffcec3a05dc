package org.steelworks.gpu.selftest;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToDoubleBiFunction;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;

/** Decides whether a device's results are deterministic and close to the CPU's. */
public final class SelfTestRule {
    /**
     * A different summation order causes a relative error of about 1e-6 in fp32. A broken kernel causes one of about 1.
     */
    private static final double FP32_TOLERANCE = 1e-3;
    /** SelfTestTest verifies that the accumulated bf16 rounding error stays below a third of this. */
    private static final double BF16_TOLERANCE = 0.15;
    /**
     * Detects wrong scale factors, which change a result's norm proportionally, whereas rounding errors mostly cancel.
     * SelfTestTest verifies that the bf16 rounding error stays below a third of this.
     */
    static final double NORM_TOLERANCE = 0.075;

    /**
     * Some gradients are zero whatever the weights are, such as that of a key's bias without RoPE. Their rounding error is
     * below 1 % of the median gradient. An error is therefore relative to at least this share of that median.
     */
    static final double GRADIENT_FLOOR = 0.1;

    /**
     * The name of the result that must be bit-identical to {@link #BATCHED_LOGITS}. A case without generation has
     * neither.
     */
    static final String UNBATCHED_LOGITS = "generation: logits of a sequence alone";

    static final String BATCHED_LOGITS = "generation: logits of a sequence among others";

    /** The largest relative deviation from the CPU, and the name of the result that has it. NaN counts as infinite. */
    public record Deviation(double relativeError, String result) {}

    /**
     * The result of a self-test.
     *
     * @param digest the digest of the device's first run
     * @param repeatable whether the second run has the same digest
     * @param batchInvariant whether a sequence's logits are bit-identical alone and in a batch
     * @param maxRelativeError the largest relative L2 error of any result against the CPU. NaN counts as infinite.
     * @param worstResult the name of the result with that error
     * @param norm the largest relative difference between a result's norm and the CPU's
     */
    public record Verdict(
            Digest128 digest,
            boolean repeatable,
            boolean batchInvariant,
            double maxRelativeError,
            String worstResult,
            double tolerance,
            Deviation norm) {
        /** The reason why the device failed, or empty if it passed. */
        public Optional<String> failure() {
            if (!repeatable) {
                return Optional.of("two computations of the same input gave different bits");
            }
            if (!batchInvariant) {
                return Optional.of("the bits of a generated sequence depend on the other sequences of its batch");
            }
            return toleranceViolation('"' + worstResult + '"', "the CPU's", maxRelativeError, tolerance)
                    .or(() -> toleranceViolation(
                            "the norm of \"" + norm.result + '"', "the CPU's", norm.relativeError, NORM_TOLERANCE));
        }

        private static Optional<String> toleranceViolation(
                String subject, String reference, double actual, double allowed) {
            return actual <= allowed
                    ? Optional.empty()
                    : Optional.of(String.format(
                            Locale.ROOT,
                            "%s differs from %s by %.1f %%, and at most %.1f %% is allowed",
                            subject,
                            reference,
                            100 * actual,
                            100 * allowed));
        }
    }

    private SelfTestRule() {}

    /**
     * Compares two device runs with each other and with the CPU. All three maps must have the same keys in the same
     * order.
     */
    static Verdict judge(
            Map<String, float[]> first,
            Map<String, float[]> second,
            Map<String, float[]> cpu,
            TrainSpec.Precision precision) {
        Deviation distance = maxDeviation(first, cpu, SelfTestRule::distance);
        Deviation norm = maxDeviation(first, cpu, (actual, expected) -> Math.abs(norm(actual) - norm(expected)));
        Digest128 digest = digest(first);
        boolean batchInvariant = Arrays.equals(first.get(UNBATCHED_LOGITS), first.get(BATCHED_LOGITS));
        return new Verdict(
                digest,
                digest.equals(digest(second)),
                batchInvariant,
                distance.relativeError,
                distance.result,
                tolerance(precision),
                norm);
    }

    /** Returns the relative error of the losses and of each parameter's gradient. NaN counts as infinite. */
    static Map<String, Double> errors(RealMicroBatch.Result actual, RealMicroBatch.Result reference) {
        double[] norms = reference.gradients().values().stream()
                .mapToDouble(SelfTestRule::norm)
                .sorted()
                .toArray();
        double floor = GRADIENT_FLOOR * norms[norms.length / 2];
        Map<String, Double> errors = new LinkedHashMap<>();
        errors.put("loss", relative(distance(actual.losses(), reference.losses()), norm(reference.losses())));
        reference
                .gradients()
                .forEach((name, expected) -> errors.put(
                        name,
                        relative(distance(actual.gradients().get(name), expected), Math.max(norm(expected), floor))));
        return errors;
    }

    /** Describes the result with the largest of these errors, if that is beyond the tolerance. */
    static Optional<String> describe(Map<String, Double> errors, String reference, TrainSpec.Precision precision) {
        return errors.entrySet().stream()
                .max(Map.Entry.comparingByValue())
                .flatMap(worst -> Verdict.toleranceViolation(
                        "the " + worst.getKey(), reference, worst.getValue(), tolerance(precision)));
    }

    private static double relative(double absolute, double size) {
        double relative = absolute == 0 ? 0 : absolute / size;
        return Double.isNaN(relative) ? Double.POSITIVE_INFINITY : relative;
    }

    static double tolerance(TrainSpec.Precision precision) {
        return precision == TrainSpec.Precision.FP32 ? FP32_TOLERANCE : BF16_TOLERANCE;
    }

    private static Deviation maxDeviation(
            Map<String, float[]> device, Map<String, float[]> cpu, ToDoubleBiFunction<float[], float[]> measure) {
        Deviation maxDeviation = new Deviation(-1, "");
        for (Map.Entry<String, float[]> expected : cpu.entrySet()) {
            double absolute = measure.applyAsDouble(device.get(expected.getKey()), expected.getValue());
            double relativeError = relative(absolute, norm(expected.getValue()));
            if (relativeError > maxDeviation.relativeError) {
                maxDeviation = new Deviation(relativeError, expected.getKey());
            }
        }
        return maxDeviation;
    }

    private static double distance(float[] actual, float[] expected) {
        double sumOfSquares = 0;
        for (int i = 0; i < expected.length; i++) {
            double difference = (double) actual[i] - expected[i];
            sumOfSquares += difference * difference;
        }
        return Math.sqrt(sumOfSquares);
    }

    private static double norm(float[] values) {
        return distance(values, new float[values.length]);
    }

    private static Digest128 digest(Map<String, float[]> results) {
        List<Digest128> parts = results.values().stream()
                .map(values -> {
                    ByteBuffer bytes = AlignedBuffers.allocate(DType.F32, values.length);
                    bytes.asFloatBuffer().put(values);
                    return Digest128.of(bytes);
                })
                .toList();
        return Digest128.combine(parts);
    }
}
