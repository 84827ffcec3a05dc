package org.steelworks.gpu.train;

import java.util.Arrays;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.steelworks.core.example.PairSample;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientTarget;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.model.MicroBatchLoss;
import org.steelworks.gpu.model.SectionListener;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.DpoLoss;
import org.steelworks.gpu.objective.TokenObjective;

/**
 * Pairs of a better and a worse answer.
 *
 * @param start the weights that the run began with; null where the samples say what these think
 */
record DpoWork(SteelDecoder decoder, RunSetup setup, Supplier<DeviceVectors> start) implements LeafWork {
    @Override
    public MicroBatchLoss run(
            long firstSample,
            int[] samples,
            DeviceVectors weights,
            GradientTarget target,
            SectionListener listener,
            BooleanSupplier cancelled) {
        MicroBatch rows = rows(samples);
        return decoder.forwardBackward(
                rows,
                weights,
                objective(samples, rows, cancelled),
                target,
                setup.train().recomputeLayers(),
                listener,
                cancelled);
    }

    /** Mean over one micro-batch, without gradients. */
    double loss(int[] samples, DeviceVectors weights, BooleanSupplier cancelled) {
        MicroBatch rows = rows(samples);
        TokenObjective.Weighed weighed =
                objective(samples, rows, cancelled).weigh(decoder.seen(rows, weights, cancelled));
        return weighed.loss() / weighed.counted();
    }

    private MicroBatch rows(int[] samples) {
        int pairs = setup.train().microBatch();
        return MicroBatch.ofRows(PairSample.rows(samples, pairs), 2 * pairs);
    }

    private DpoLoss objective(int[] samples, MicroBatch rows, BooleanSupplier cancelled) {
        double[] reference = PairSample.reference(samples, setup.train().microBatch());
        if (start != null) {
            TokenObjective.Seen seen = decoder.seen(rows, start.get(), cancelled);
            Arrays.setAll(reference, seen::sum);
        }
        return new DpoLoss(setup.objective().dpo(), reference);
    }
}
