package org.steelworks.gpu.train;

import java.util.function.BooleanSupplier;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.model.MicroBatchLoss;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.objective.TokenObjective;

/** Measures the next-token loss without gradients, z-loss or label smoothing. Device thread only. */
record CrossEntropy(SteelDecoder decoder, RunSetup setup) {
    /** Returns the mean over a batch of pretraining blocks or examples. */
    MicroBatchLoss mean(ValidationBatch batch, DeviceVectors weights, BooleanSupplier cancelled) {
        int[] samples = batch.samples();
        MicroBatch rows = hasLossMask()
                ? MicroBatch.ofExamples(samples, batch.count())
                : MicroBatch.ofBlocks(samples, batch.count(), samples.length / batch.count() - 1);
        int ignoreIndex = hasLossMask() || ValidationBatch.weighsTargets(setup)
                ? setup.train().ignoreIndex()
                : MicroBatch.NO_IGNORE_INDEX;
        return decoder.loss(rows, weights, CausalLmLoss.validation(setup.train(), ignoreIndex), cancelled);
    }

    /** Returns the loss at each position of concatenated rows, which is 0 where they have no target. */
    float[] ofEachToken(int[] tokens, int rowCount, DeviceVectors weights) {
        float[] losses = new float[tokens.length];
        int width = tokens.length / rowCount;
        MicroBatch batch =
                hasLossMask() ? MicroBatch.ofRows(tokens, rowCount) : MicroBatch.ofBlocks(tokens, rowCount, width - 1);
        TokenObjective.TokenScores scores = decoder.tokenScores(batch, weights, () -> false);
        for (int i = 0; i < rowCount * scores.length(); i++) {
            int target = i / scores.length() * width + i % scores.length() + 1;
            if (scores.unmasked()[i] && tokens[target] != setup.train().ignoreIndex()) {
                losses[target] = -scores.logProbs()[i];
            }
        }
        return losses;
    }

    /** Whether samples are fine-tuning rows that mark their targets, rather than plain pretraining blocks. */
    private boolean hasLossMask() {
        return setup.traits().kind().isFineTuning();
    }
}
