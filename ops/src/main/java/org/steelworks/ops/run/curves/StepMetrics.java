package org.steelworks.ops.run.curves;

import java.util.List;
import java.util.stream.Stream;

/**
 * The metrics of one stable step, as stored in {@code metrics.jsonl}.
 *
 * @param step 1-based
 * @param loss the mean over the step's leaves
 * @param gradNorm the gradient norm before clipping
 * @param lr the learning rate
 * @param tokens the tokens in this step
 * @param tokensTotal the cumulative token count
 * @param seconds the step's duration
 * @param tokensPerSecond the step's throughput
 * @param mfu model FLOPs utilization as a fraction, or null if the device's peak is unknown
 * @param workers the number of workers
 * @param generation the generation in which the step became stable
 * @param validationLoss the mean validation loss after the step, or null if no validation ran
 * @param validationLossBefore the validation loss before the step; set only for the first step
 * @param dataWait the longest time in seconds that a worker waited for its data
 */
public record StepMetrics(
        long step,
        double loss,
        double gradNorm,
        double lr,
        long tokens,
        long tokensTotal,
        double seconds,
        double tokensPerSecond,
        Double mfu,
        int workers,
        long generation,
        Double validationLoss,
        Double validationLossBefore,
        double dataWait) {

    /**
     * Returns one point per validation, in step order. Only the step and the validation loss of a point are meaningful.
     * The validation of the initial weights is at step 0.
     */
    public static List<StepMetrics> validations(List<StepMetrics> points) {
        return points.stream().flatMap(StepMetrics::validations).toList();
    }

    private Stream<StepMetrics> validations() {
        Stream<StepMetrics> before = validationLossBefore == null ? Stream.empty() : Stream.of(before());
        return Stream.concat(before, validationLoss == null ? Stream.empty() : Stream.of(this));
    }

    /** Returns the validation before this step as a separate point. */
    StepMetrics before() {
        return new StepMetrics(
                step - 1,
                Double.NaN,
                Double.NaN,
                Double.NaN,
                0,
                tokensTotal - tokens,
                Double.NaN,
                Double.NaN,
                null,
                workers,
                generation,
                validationLossBefore,
                null,
                0);
    }
}
