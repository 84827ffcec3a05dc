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
     * @param numbers of the samples in the run; fewer than a micro-batch where some are skipped, but at least one
     * @param samples one after another
     * @param target where the gradient goes
     */
    MicroBatchLoss run(
            long[] numbers,
            int[] samples,
            DeviceVectors weights,
            GradientTarget target,
            SectionListener listener,
            BooleanSupplier cancelled);
}
