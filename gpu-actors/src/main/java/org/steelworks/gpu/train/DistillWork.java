package org.steelworks.gpu.train;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.reward.RewardFunction.Answer;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.TrainSpec.Loss.Normalize;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.gpu.kernel.DeviceProgress;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.Divergence;
import org.steelworks.gpu.model.GradientTarget;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.model.MicroBatchLoss;
import org.steelworks.gpu.model.SectionListener;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.objective.DistillMetric;
import org.steelworks.gpu.objective.MarkedExample;

/**
 * Computes the micro-batches of a run with a teacher. Which answers the student samples, and their tokens, depend only on
 * the weights, the run's seed and the sample index. Device thread only.
 *
 * @param teacher the teacher's decoder
 */
record DistillWork(
        SteelDecoder decoder,
        RunSetup setup,
        SteelDecoder teacher,
        Supplier<DeviceVectors> teacherWeights,
        Rollouts rollouts)
        implements LeafWork {

    /** An example, with the sampling of its answer, or null if it keeps the given one. */
    private record Draw(MarkedExample example, Sampling sampling) {}

    /** The passes of a micro-batch, and the answers that the student generated for them. */
    private record Passes(List<MicroBatch> batches, List<Answer> answers) {}

    @Override
    public MicroBatchLoss run(
            long[] sampleIndices,
            int[] samples,
            DeviceVectors weights,
            GradientTarget target,
            SectionListener listener,
            BooleanSupplier cancelFlag) {
        BooleanSupplier cancelled = DeviceProgress.countingPolls(cancelFlag);
        Passes passes;
        if (spec().samplesAnswers()) {
            rollouts.awaitWeights(weights, listener);
            passes = generate(draw(sampleIndices, samples), weights, cancelled);
        } else {
            passes = new Passes(List.of(TokenWork.rows(setup, samples, sampleIndices.length)), List.of());
        }
        CausalLmLoss loss = CausalLmLoss.of(setup.train());
        long targets = targets(passes);
        double scale = loss.tokenGradientScale(targets, target.scale());
        Divergence.Sums sums = Divergence.Sums.ZERO;
        for (int i = 0; i < passes.batches.size(); i++) {
            MicroBatch batch = passes.batches.get(i);
            try (Divergence divergence = teach(batch, cancelled)) {
                sums = sums.plus(decoder.forwardBackward(
                        divergence,
                        weights,
                        new GradientTarget(target.gradBuffers(), target.accumulate() || i > 0, scale),
                        setup.train().recomputeLayers(),
                        i == passes.batches.size() - 1 ? listener : new IntermediatePassListener(listener),
                        cancelled));
            }
        }
        double sum = (1 - spec().weight()) * sums.crossEntropy() + spec().weight() * sums.divergence();
        long count = Math.max(1, targets);
        return new MicroBatchLoss(loss.value(sum, count), sum, targets, metrics(loss, sums, targets, passes.answers));
    }

    /**
     * Returns the cross-entropy of the given answers, and the divergence for bare prompts. An unweighted validation scores
     * bare prompts only in a batch without any answer.
     */
    @Override
    public ValidationLosses.Batch validate(ValidationBatch batch, DeviceVectors weights, BooleanSupplier cancelled) {
        int[] samples = batch.samples();
        boolean hasExamples = setup.traits().kind().isFineTuning();
        if (hasExamples && hasOnlyPrompts(samples)) {
            return batch.perTarget(greedyDivergence(samples, weights, cancelled));
        }
        MicroBatchLoss answers = new CrossEntropy(decoder, setup).mean(batch, weights, cancelled);
        if (!hasExamples || !batch.weighted() || !hasBarePrompts(samples)) {
            return batch.perTarget(answers);
        }
        MicroBatchLoss prompts = greedyDivergence(samples, weights, cancelled);
        double sum = answers.sum() + prompts.sum();
        long targets = answers.targetCount() + prompts.targetCount();
        return batch.perTarget(new MicroBatchLoss(sum / targets, sum, targets));
    }

    @Override
    public float[] tokenLosses(int[] sample, DeviceVectors weights) {
        return new CrossEntropy(decoder, setup).ofEachToken(sample, 1, weights);
    }

    /** Whether a validation's micro-batch has only bare prompts, and therefore no cross-entropy. */
    private boolean hasOnlyPrompts(int[] samples) {
        return spec().samplesAnswers() && examples(samples).stream().noneMatch(MarkedExample::hasAnswer);
    }

    /** Whether a validation's micro-batch has a bare prompt, which the student answers. */
    private boolean hasBarePrompts(int[] samples) {
        return spec().samplesAnswers() && !examples(samples).stream().allMatch(MarkedExample::hasAnswer);
    }

    /** Returns the mean divergence on the student's greedy answers to the bare prompts. The weights must be loaded. */
    MicroBatchLoss greedyDivergence(int[] samples, DeviceVectors weights, BooleanSupplier cancelFlag) {
        BooleanSupplier cancelled = DeviceProgress.countingPolls(cancelFlag);
        List<Draw> draws = examples(samples).stream()
                .filter(example -> !example.hasAnswer())
                .map(example -> new Draw(example, Sampling.GREEDY))
                .toList();
        Passes passes = generate(draws, weights, cancelled);
        double sum = 0;
        for (MicroBatch batch : passes.batches) {
            try (Divergence divergence = teach(batch, cancelled)) {
                sum += decoder.compare(divergence, weights, cancelled).divergence();
            }
        }
        long targets = targets(passes);
        return new MicroBatchLoss(sum / targets, sum, targets);
    }

    private DistillSpec spec() {
        return setup.train().distill().orElseThrow();
    }

    private Divergence teach(MicroBatch batch, BooleanSupplier cancelled) {
        return teacher.teach(
                batch,
                setup.train().ignoreIndex(),
                teacherWeights.get(),
                spec(),
                spec().endTokenMove(setup.model(), setup.traits().kind()),
                cancelled);
    }

    private long targets(Passes passes) {
        return passes.batches.stream()
                .mapToLong(batch -> batch.countTargets(setup.train().ignoreIndex()))
                .sum();
    }

    private List<MarkedExample> examples(int[] samples) {
        return LeafWork.split(samples, setup.sampleLength()).stream()
                .flatMap(row -> MarkedExample.ofRow(row).stream())
                .toList();
    }

    private List<Draw> draw(long[] sampleIndices, int[] samples) {
        List<int[]> rows = LeafWork.split(samples, setup.sampleLength());
        List<Draw> draws = new ArrayList<>();
        for (int row = 0; row < rows.size(); row++) {
            List<MarkedExample> examples = MarkedExample.ofRow(rows.get(row));
            for (int i = 0; i < examples.size(); i++) {
                // Negative numbers keep this draw independent of the answer's tokens.
                double uniform = (rollouts.seed(sampleIndices[row], -1 - i) >>> 11) * 0x1p-53;
                boolean sampled =
                        uniform < spec().onPolicy() || !examples.get(i).hasAnswer();
                Sampling sampling = new Sampling(spec().temperature(), 0, 1, 1, rollouts.seed(sampleIndices[row], i));
                draws.add(new Draw(examples.get(i), sampled ? sampling : null));
            }
        }
        return draws;
    }

    /** Packed examples may outgrow their rows, so they are divided into passes of the micro-batch's size. */
    private Passes generate(List<Draw> draws, DeviceVectors weights, BooleanSupplier cancelled) {
        List<Rollouts.Group> groups = new ArrayList<>();
        for (Draw draw : draws) {
            if (draw.sampling != null) {
                int[] prompt = draw.example.prompt();
                int room = Math.max(1, setup.sequenceLength() - prompt.length);
                groups.add(new Rollouts.Group(prompt, List.of(draw.sampling), Math.min(room, spec().newTokens())));
            }
        }
        List<Answer> answers = rollouts.generate(groups, weights, Set.copyOf(spec().stopIds()), cancelled).stream()
                .map(group -> group.get(0))
                .toList();
        List<MarkedExample> examples = new ArrayList<>();
        int next = 0;
        for (Draw draw : draws) {
            examples.add(
                    draw.sampling == null
                            ? draw.example
                            : draw.example.withAnswer(answers.get(next++).ids()));
        }
        long maxTokens = (long) setup.train().microBatch() * setup.sampleLength();
        List<MicroBatch> batches = MarkedExample.groups(examples, maxTokens).stream()
                .map(group -> MicroBatch.ofExamples(MarkedExample.rows(group), group.size()))
                .toList();
        return new Passes(batches, answers);
    }

    private static double[] metrics(CausalLmLoss loss, Divergence.Sums sums, long targets, List<Answer> answers) {
        return Arrays.stream(DistillMetric.values())
                .mapToDouble(metric -> switch (metric) {
                    case TARGETS -> targets;
                    case DIVISOR -> loss.normalize() == Normalize.TOKEN ? targets : 1;
                    case CROSS_ENTROPY -> loss.value(sums.crossEntropy(), Math.max(1, targets));
                    case DIVERGENCE -> loss.value(sums.divergence(), Math.max(1, targets));
                    case SAMPLED_ANSWERS -> answers.size();
                    case SAMPLED_TOKENS ->
                        answers.stream().mapToInt(answer -> answer.ids().length).sum();
                    case CUT_OFF ->
                        answers.stream()
                                .filter(answer -> !answer.hasStopToken())
                                .count();
                })
                .toArray();
    }
}
