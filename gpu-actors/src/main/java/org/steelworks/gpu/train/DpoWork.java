package org.steelworks.gpu.train;

import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.steelworks.core.example.PairSample;
import org.steelworks.core.generation.ValidationLosses;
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
 * Computes DPO micro-batches of chosen and rejected answers.
 *
 * @param referenceWeights the run's initial weights, used as the reference model. Null if the samples contain precomputed
 *     reference log-probabilities.
 */
record DpoWork(SteelDecoder decoder, RunSetup setup, Supplier<DeviceVectors> referenceWeights) implements LeafWork {
    @Override
    public MicroBatchLoss run(
            long[] sampleIndices,
            int[] samples,
            DeviceVectors weights,
            GradientTarget target,
            SectionListener listener,
            BooleanSupplier cancelled) {
        List<int[]> passes = passes(samples);
        MicroBatchLoss total = null;
        for (int i = 0; i < passes.size(); i++) {
            MicroBatch rows = rows(passes.get(i));
            MicroBatchLoss passLoss = decoder.forwardBackward(
                    rows,
                    weights,
                    objective(passes.get(i), rows, cancelled),
                    new GradientTarget(target.gradBuffers(), target.accumulate() || i > 0, target.scale()),
                    setup.train().recomputeLayers(),
                    i == passes.size() - 1 ? listener : new IntermediatePassListener(listener),
                    cancelled);
            total = total == null ? passLoss : total.plus(passLoss);
        }
        return total;
    }

    @Override
    public ValidationLosses.Batch validate(ValidationBatch batch, DeviceVectors weights, BooleanSupplier cancelled) {
        return batch.perSample(loss(batch.samples(), weights, cancelled));
    }

    @Override
    public float[] tokenLosses(int[] sample, DeviceVectors weights) {
        return Arrays.copyOf(
                new CrossEntropy(decoder, setup).ofEachToken(PairSample.rows(sample, 1), 2, weights), sample.length);
    }

    /** Computes the mean loss of one micro-batch without gradients. */
    double loss(int[] samples, DeviceVectors weights, BooleanSupplier cancelled) {
        double sum = 0;
        for (int[] pass : passes(samples)) {
            MicroBatch rows = rows(pass);
            sum += objective(pass, rows, cancelled)
                    .evaluate(decoder.tokenScores(rows, weights, cancelled))
                    .loss();
        }
        return sum / pairCount(samples);
    }

    /**
     * Whether the policy must use the same batch shape as the stored reference values. These were computed one pair at
     * a time, and a matmul's bits depend on its number of rows.
     */
    private boolean mustMatchReferenceShape() {
        return referenceWeights == null && setup.arithmetic().repeatsReferencePasses();
    }

    /**
     * Splits a micro-batch into forward passes: one per pair if the stored reference values require it, otherwise a
     * single pass.
     */
    private List<int[]> passes(int[] samples) {
        int passCount = mustMatchReferenceShape() ? pairCount(samples) : 1;
        return LeafWork.split(samples, samples.length / passCount);
    }

    private int pairCount(int[] samples) {
        return samples.length / setup.sampleLength();
    }

    private MicroBatch rows(int[] samples) {
        return MicroBatch.ofRows(PairSample.rows(samples, pairCount(samples)), 2 * pairCount(samples))
                .withGroupSize(2);
    }

    private DpoLoss objective(int[] samples, MicroBatch rows, BooleanSupplier cancelled) {
        double[] referenceLogProbs = PairSample.referenceLogprobs(samples, pairCount(samples));
        if (referenceWeights != null) {
            TokenObjective.TokenScores scores = decoder.tokenScores(rows, referenceWeights.get(), cancelled);
            Arrays.setAll(referenceLogProbs, scores::sum);
        }
        return new DpoLoss(setup.objective().dpo(), referenceLogProbs, mustMatchReferenceShape());
    }
}
