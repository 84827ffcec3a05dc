package org.steelworks.gpu.train;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.gpu.model.DeviceVectors;

/**
 * What a worker computes differently for each objective: gradients, validation results and the scores of single samples.
 * It owns none of the decoders and weights that it uses. Device thread only.
 */
interface LeafWork extends GradientPass {
    /** Returns the mean loss or reward of one micro-batch of a validation. The weights must be loaded. */
    ValidationLosses.Batch validate(ValidationBatch batch, DeviceVectors weights, BooleanSupplier cancelled);

    /** Returns the loss at each position of one sample, which is 0 where it has no target. The weights must be loaded. */
    float[] tokenLosses(int[] sample, DeviceVectors weights);

    /**
     * Returns the pass that gives a single sample the result that it has as a part of its micro-batch.
     *
     * @param sampleIndices the samples of the micro-batch
     * @param samples gives the sample with an index
     */
    default GradientPass within(long[] sampleIndices, LongFunction<int[]> samples) {
        return this;
    }

    /** Returns the source of the episodes that this work trains on, if it has rewards. Thread-safe. */
    default Optional<EpisodeSource> episodes() {
        return Optional.empty();
    }

    /** Returns the work that audits compare instead of this one, if this one's results do not suit a comparison. */
    default Optional<LeafWork> auditSubstitute() {
        return Optional.empty();
    }

    /** Splits concatenated samples. */
    static List<int[]> split(int[] samples, int length) {
        return IntStream.range(0, samples.length / length)
                .mapToObj(i -> Arrays.copyOfRange(samples, i * length, (i + 1) * length))
                .toList();
    }
}
