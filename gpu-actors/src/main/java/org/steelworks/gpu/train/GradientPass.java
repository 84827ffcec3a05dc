package org.steelworks.gpu.train;

import java.util.function.BooleanSupplier;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientTarget;
import org.steelworks.gpu.model.MicroBatchLoss;
import org.steelworks.gpu.model.SectionListener;

/** Computes the loss and gradient of one micro-batch. The result depends only on the samples and weights. */
interface GradientPass {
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
}
