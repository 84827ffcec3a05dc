package org.steelworks.gpu.train;

import java.util.function.BooleanSupplier;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientTarget;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.model.MicroBatchLoss;
import org.steelworks.gpu.model.SectionListener;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.CausalLmLoss;

/** Computes the next-token loss and gradient for pretraining and SFT. */
record TokenWork(SteelDecoder decoder, RunSetup setup, CausalLmLoss loss) implements LeafWork {
    @Override
    public MicroBatchLoss run(
            long[] sampleIndices,
            int[] samples,
            DeviceVectors weights,
            GradientTarget target,
            SectionListener listener,
            BooleanSupplier cancelled) {
        boolean isSft = setup.traits().kind().isFineTuning();
        MicroBatch rows = rows(setup, samples, sampleIndices.length);
        // Older LoRA runs drop the padding here. In newer runs, the decoder lays out the examples.
        if (isSft
                && !setup.arithmetic().sharesExamplePrefixes()
                && setup.model().hasLora()
                && !decoder.mixesPositions()) {
            rows = rows.packIntoOneRow();
        }
        MicroBatchLoss result = decoder.forwardBackward(
                rows, weights, loss, target, setup.train().recomputeLayers(), listener, cancelled);
        if (isSft) {
            return result.withMetricSums(new double[] {result.targetCount()});
        }
        // The last block may hold one token and padding. Older runs treat its mean over no targets as a non-finite
        // loss.
        return result.targetCount() == 0 && setup.model().hasRecordedIds() ? new MicroBatchLoss(0, 0, 0) : result;
    }

    @Override
    public ValidationLosses.Batch validate(ValidationBatch batch, DeviceVectors weights, BooleanSupplier cancelled) {
        return batch.perTarget(new CrossEntropy(decoder, setup).mean(batch, weights, cancelled));
    }

    @Override
    public float[] tokenLosses(int[] sample, DeviceVectors weights) {
        return new CrossEntropy(decoder, setup).ofEachToken(sample, 1, weights);
    }

    static MicroBatch rows(RunSetup setup, int[] samples, int count) {
        return setup.traits().kind().isFineTuning()
                ? MicroBatch.ofExamples(samples, count)
                : MicroBatch.ofBlocks(samples, count, setup.sequenceLength());
    }
}
