package org.steelworks.gpu.train;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientTarget;
import org.steelworks.gpu.model.MicroBatchLoss;
import org.steelworks.gpu.model.SectionListener;

/**
 * Computes the loss and gradient of one micro-batch for a run's objective. The result depends only on the samples and
 * weights.
 */
interface LeafWork {
    /**
     * Runs the forward and backward pass.
     *
     * @param sampleIndices the samples' indices in the run. There is at least one, but fewer than a micro-batch if some are
     *     skipped.
     * @param samples the concatenated samples
     * @param target the destination of the gradient
     */
    MicroBatchLoss run(
            long[] sampleIndices,
            int[] samples,
            DeviceVectors weights,
            GradientTarget target,
            SectionListener listener,
            BooleanSupplier cancelled);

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
