package org.steelworks.gpu.train;

import java.util.function.BooleanSupplier;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientTarget;
import org.steelworks.gpu.model.MicroBatchLoss;
import org.steelworks.gpu.model.SectionListener;

/** What a run makes of one micro-batch of its samples: loss and gradient. A function of the samples and the weights. */
interface LeafWork {
    /**
     * Computes.
     *
     * @param firstSample number of the first sample in the run
     * @param samples of the micro-batch, one after another
     * @param target where the gradient goes
     */
    MicroBatchLoss run(
            long firstSample,
            int[] samples,
            DeviceVectors weights,
            GradientTarget target,
            SectionListener listener,
            BooleanSupplier cancelled);
}
