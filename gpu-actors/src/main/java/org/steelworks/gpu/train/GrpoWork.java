package org.steelworks.gpu.train;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.example.PromptSample;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.reward.AnswerDigest;
import org.steelworks.core.reward.AnsweredPrompt;
import org.steelworks.core.reward.Episode;
import org.steelworks.core.reward.RewardFunction.Verdict;
import org.steelworks.core.spec.FeedbackSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.gpu.kernel.DeviceProgress;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientTarget;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.model.MicroBatchLoss;
import org.steelworks.gpu.model.SectionListener;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.Advantages;
import org.steelworks.gpu.objective.GrpoLoss;
import org.steelworks.gpu.objective.GrpoLoss.Metric;
import org.steelworks.gpu.objective.ObjectiveMetrics;

/**
 * Computes GRPO micro-batches: takes a group of episodes for each prompt, and backpropagates their loss. Only the tokens
 * that the model has sampled are trained. Device thread only.
 *
 * @param referenceWeights the run's initial weights, or null if the KL weight is 0
 * @param listener receives the scored episodes
 */
record GrpoWork(
        SteelDecoder decoder,
        RunSetup setup,
        EpisodeSource source,
        Supplier<DeviceVectors> referenceWeights,
        AnswerListener listener)
        implements LeafWork {
    @Override
    public MicroBatchLoss run(
            long[] sampleIndices,
            int[] samples,
            DeviceVectors weights,
            GradientTarget target,
            SectionListener sectionListener,
            BooleanSupplier cancelFlag) {
        BooleanSupplier cancelled = DeviceProgress.countingPolls(cancelFlag);
        List<List<Episode>> groups = source.sample(sampleIndices, samples, weights, sectionListener, cancelled);
        MicroBatchLoss loss = trainOn(sampleIndices, groups, weights, target, sectionListener, cancelled);
        List<int[]> prompts = LeafWork.split(samples, setup.sampleLength());
        for (int i = 0; i < groups.size(); i++) {
            listener.onAnswered(answered(sampleIndices[i], prompts.get(i), groups.get(i)));
        }
        return loss;
    }

    /** With recorded replies, the pass plays the whole micro-batch, because the record has no smaller unit. */
    @Override
    public GradientPass within(long[] sampleIndices, LongFunction<int[]> samples) {
        if (!setup.recordsReplies()) {
            return this;
        }
        int[] microBatch = LongStream.of(sampleIndices)
                .mapToObj(samples)
                .flatMapToInt(IntStream::of)
                .toArray();
        return (one, sample, weights, target, sectionListener, cancelled) -> trainOn(
                one,
                List.of(source.sample(sampleIndices, microBatch, weights, sectionListener, cancelled)
                        .get(Arrays.binarySearch(sampleIndices, one[0]))),
                weights,
                target,
                sectionListener,
                cancelled);
    }

    /** Backpropagates the loss of each sample's group. */
    MicroBatchLoss trainOn(
            long[] sampleIndices,
            List<List<Episode>> groups,
            DeviceVectors weights,
            GradientTarget target,
            SectionListener sectionListener,
            BooleanSupplier cancelled) {
        MicroBatchLoss total = null;
        for (int i = 0; i < groups.size(); i++) {
            boolean last = i == groups.size() - 1;
            MicroBatchLoss loss = lossOf(
                    groups.get(i),
                    weights,
                    new GradientTarget(target.gradBuffers(), target.accumulate() || i > 0, target.scale()),
                    last ? sectionListener : new IntermediatePassListener(sectionListener),
                    cancelled);
            loss = new MicroBatchLoss(
                    loss.value(),
                    loss.sum(),
                    loss.targetCount(),
                    withGroupMetrics(loss.metricSums(), sampleIndices[i], groups.get(i)));
            total = total == null ? loss : total.plus(loss);
        }
        return total;
    }

    @Override
    public Optional<LeafWork> auditSubstitute() {
        return Optional.of(new GrpoWork(decoder, setup, source.forAudits(), referenceWeights, AnswerListener.NONE));
    }

    @Override
    public Optional<EpisodeSource> episodes() {
        return Optional.of(source);
    }

    /** A sample is only a prompt, so it has no targets. */
    @Override
    public float[] tokenLosses(int[] sample, DeviceVectors weights) {
        return new float[sample.length];
    }

    /** Returns the mean reward. See {@link EpisodeSource#greedy}. */
    @Override
    public ValidationLosses.Batch validate(ValidationBatch batch, DeviceVectors weights, BooleanSupplier cancelled) {
        List<Episode> episodes = source.greedy(
                batch.step(), batch.index(), batch.samples(), weights, DeviceProgress.countingPolls(cancelled));
        double sum = 0;
        for (Episode episode : episodes) {
            sum += episode.score().reward();
        }
        return batch.perSample(sum / episodes.size());
    }

    private MicroBatchLoss lossOf(
            List<Episode> group,
            DeviceVectors weights,
            GradientTarget target,
            SectionListener sectionListener,
            BooleanSupplier cancelled) {
        double[] rewards = rewards(group);
        ObjectiveSpec.Grpo settings = setup.objective().grpo();
        boolean zeroGradient = hasZeroGradient(rewards);
        MicroBatch rows = rows(zeroGradient ? firstTokens(group) : group);
        double temperature = setup.arithmetic().tempersLogProbs() ? settings.temperature() : 1;
        float[] referenceLogProbs = referenceWeights == null
                ? null
                : decoder.tokenScores(rows, referenceWeights.get(), false, temperature, cancelled)
                        .logProbs();
        MicroBatchLoss loss = decoder.forwardBackward(
                rows,
                weights,
                new GrpoLoss(settings, temperature, Advantages.of(rewards, settings.scaled()), null, referenceLogProbs),
                target,
                setup.train().recomputeLayers(),
                sectionListener,
                cancelled);
        return zeroGradient ? withFullTokenCount(loss, group) : loss;
    }

    private static double[] rewards(List<Episode> group) {
        return group.stream().mapToDouble(episode -> episode.score().reward()).toArray();
    }

    /**
     * Whether a group's loss and gradient are zero regardless of its tokens. If so, a pass over one token per answer
     * replaces it, so that the gradient is still written and the section hooks still run.
     */
    private boolean hasZeroGradient(double[] rewards) {
        return setup.arithmetic().skipsZeroGradientGroups()
                && referenceWeights == null
                && setup.objective().grpo().entropy() == 0
                && Advantages.allEqual(rewards);
    }

    private static List<Episode> firstTokens(List<Episode> group) {
        return group.stream()
                .map(episode -> new Episode(
                        Arrays.copyOf(episode.prompt(), 1),
                        Arrays.copyOf(episode.completion(), 1),
                        true,
                        episode.score(),
                        null))
                .toList();
    }

    /**
     * Restores the full token count of a skipped zero-gradient group, because its tokens still count in the step's loss
     * normalization.
     */
    private MicroBatchLoss withFullTokenCount(MicroBatchLoss loss, List<Episode> group) {
        long tokens = group.stream().mapToLong(Episode::sampledTokens).sum();
        loss.metricSums()[Metric.TOKENS.ordinal()] = tokens;
        boolean byToken = setup.objective().grpo().mean() == ObjectiveSpec.Mean.TOKEN;
        return new MicroBatchLoss(loss.value(), loss.sum(), byToken ? tokens : loss.targetCount(), loss.metricSums());
    }

    private AnsweredPrompt answered(long sampleIndex, int[] sample, List<Episode> group) {
        ObjectiveSpec.Grpo settings = setup.objective().grpo();
        String row = PromptSample.row(sample);
        return AnsweredPrompt.of(
                sampleIndex / setup.train().globalBatch() + 1,
                sampleIndex,
                source.judge().prompt(PromptSample.prompt(sample), row),
                row,
                group,
                Advantages.of(rewards(group), settings.scaled()),
                settings.feedback().weights().stream()
                        .map(FeedbackSpec.Weight::name)
                        .toList(),
                source.judge().warning());
    }

    private static MicroBatch rows(List<Episode> group) {
        int width = 1
                + group.stream()
                        .mapToInt(episode -> episode.prompt().length + episode.completion().length)
                        .max()
                        .orElse(0);
        int[] rows = new int[group.size() * width];
        Arrays.fill(rows, MarkedToken.padding(0));
        for (int row = 0; row < group.size(); row++) {
            int[] prompt = group.get(row).prompt();
            int[] completion = group.get(row).completion();
            System.arraycopy(prompt, 0, rows, row * width, prompt.length);
            System.arraycopy(completion, 0, rows, row * width + prompt.length, completion.length);
        }
        return MicroBatch.ofRows(rows, group.size()).withGroupSize(group.size());
    }

    /** Completes the loss's metrics with those of the episodes, and appends the sums of the named rewards. */
    private double[] withGroupMetrics(double[] ofLoss, long sampleIndex, List<Episode> group) {
        double[] metrics = Arrays.copyOf(ofLoss, ObjectiveMetrics.grpoSums(setup.traits()));
        double[] rewards = rewards(group);
        double mean = Arrays.stream(rewards).average().orElse(0);
        double sumSquaredDeviations = Arrays.stream(rewards)
                .map(reward -> (reward - mean) * (reward - mean))
                .sum();
        metrics[Metric.PROMPTS.ordinal()] = 1;
        metrics[Metric.ANSWERS.ordinal()] = rewards.length;
        metrics[Metric.REWARD.ordinal()] = Arrays.stream(rewards).sum();
        metrics[Metric.REWARD_STD.ordinal()] = Math.sqrt(sumSquaredDeviations / Math.max(1, rewards.length - 1));
        metrics[Metric.EQUAL_GROUPS.ordinal()] = Advantages.allEqual(rewards) ? 1 : 0;
        for (Episode episode : group) {
            Verdict verdict = episode.score().verdict();
            metrics[Metric.RIGHT.ordinal()] += verdict == Verdict.RIGHT ? 1 : 0;
            metrics[Metric.WRONG.ordinal()] += verdict == Verdict.WRONG ? 1 : 0;
            metrics[Metric.NO_ANSWER.ordinal()] += verdict == Verdict.NO_ANSWER ? 1 : 0;
            metrics[Metric.CUT_OFF.ordinal()] += episode.isCutOff() ? 1 : 0;
            Episode.Dialogue dialogue = episode.dialogue();
            if (dialogue != null) {
                metrics[Metric.TURNS.ordinal()] += dialogue.turns();
                metrics[Metric.TOOL_CALLS.ordinal()] += dialogue.toolCalls();
                metrics[Metric.TOOL_ERRORS.ordinal()] += dialogue.toolErrors();
                metrics[Metric.REWARDED.ordinal()] += dialogue.isRewarded() ? 1 : 0;
            }
            for (int part = 0; part < episode.score().parts().size(); part++) {
                metrics[ofLoss.length + part] += episode.score().parts().get(part);
            }
        }
        double[] digest = AnswerDigest.words(
                sampleIndex,
                group.stream()
                        .map(episode -> Arrays.stream(episode.completion())
                                .map(MarkedToken::id)
                                .toArray())
                        .toList(),
                rewards);
        System.arraycopy(digest, 0, metrics, Metric.DIGEST.ordinal(), digest.length);
        return metrics;
    }
}
