package org.steelworks.gpu.train;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.example.PromptSample;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.reward.AnswerDigest;
import org.steelworks.core.reward.AnsweredPrompt;
import org.steelworks.core.reward.RewardFunction;
import org.steelworks.core.reward.RewardFunction.Answer;
import org.steelworks.core.reward.RewardFunction.ScoredAnswer;
import org.steelworks.core.reward.RewardFunction.Verdict;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.gpu.kernel.DeviceProgress;
import org.steelworks.gpu.model.ComputeCancelled;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientTarget;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.model.MicroBatchLoss;
import org.steelworks.gpu.model.SectionListener;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.Advantages;
import org.steelworks.gpu.objective.GrpoLoss;
import org.steelworks.gpu.objective.GrpoLoss.Metric;

/**
 * Computes GRPO micro-batches: generates answers to each prompt, scores them and backpropagates the loss. The answers
 * depend only on the weights, the run's seed and the sample index, so any worker generates the same ones. Device thread
 * only.
 *
 * @param referenceWeights the run's initial weights, or null if the KL weight is 0
 * @param listener receives the scored answers
 * @param rewardNs adds up the time spent on scoring
 */
record GrpoWork(
        SteelDecoder decoder,
        RunSetup setup,
        Rollouts rollouts,
        RewardFunction judge,
        Supplier<DeviceVectors> referenceWeights,
        AnswerListener listener,
        AtomicLong rewardNs)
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
        rollouts.awaitWeights(weights, sectionListener);
        List<int[]> prompts = LeafWork.split(samples, setup.sampleLength());
        List<List<Answer>> answers = generate(prompts, i -> samplings(sampleIndices[i]), weights, cancelled);
        return trainOn(sampleIndices, prompts, answers, weights, target, sectionListener, cancelled);
    }

    /**
     * Scores the answers to a micro-batch's prompts, and backpropagates their loss.
     *
     * @param prompts the sample of each prompt
     */
    MicroBatchLoss trainOn(
            long[] sampleIndices,
            List<int[]> prompts,
            List<List<Answer>> answers,
            DeviceVectors weights,
            GradientTarget target,
            SectionListener sectionListener,
            BooleanSupplier cancelled) {
        MicroBatchLoss total = null;
        for (int i = 0; i < prompts.size(); i++) {
            boolean last = i == prompts.size() - 1;
            MicroBatchLoss promptLoss = prompt(
                    sampleIndices[i],
                    prompts.get(i),
                    answers.get(i),
                    weights,
                    new GradientTarget(target.gradBuffers(), target.accumulate() || i > 0, target.scale()),
                    last ? sectionListener : new IntermediatePassListener(sectionListener),
                    cancelled);
            total = total == null ? promptLoss : total.plus(promptLoss);
        }
        return total;
    }

    @Override
    public Optional<LeafWork> auditSubstitute() {
        return Optional.of(new GrpoWork(
                decoder,
                setup,
                rollouts,
                new AuditRewards(judge.stopTokens()),
                referenceWeights,
                AnswerListener.NONE,
                new AtomicLong()));
    }

    /**
     * Returns the mean reward of the greedy answers to some prompts.
     *
     * @param samples the concatenated samples of a micro-batch
     * @param weights weights that are already loaded
     */
    double reward(int[] samples, DeviceVectors weights, BooleanSupplier cancelFlag) {
        BooleanSupplier cancelled = DeviceProgress.countingPolls(cancelFlag);
        List<int[]> prompts = LeafWork.split(samples, setup.sampleLength());
        List<List<Answer>> answers = generate(prompts, i -> List.of(Sampling.GREEDY), weights, cancelled);
        double sum = 0;
        for (int i = 0; i < prompts.size(); i++) {
            int[] sample = prompts.get(i);
            sum += judge(PromptSample.prompt(sample), PromptSample.row(sample), answers.get(i), cancelled)
                    .get(0)
                    .reward();
        }
        return sum / prompts.size();
    }

    private List<List<Answer>> generate(
            List<int[]> samples,
            IntFunction<List<Sampling>> samplings,
            DeviceVectors weights,
            BooleanSupplier cancelled) {
        List<Rollouts.Group> groups = IntStream.range(0, samples.size())
                .mapToObj(i -> new Rollouts.Group(
                        PromptSample.prompt(samples.get(i)),
                        samplings.apply(i),
                        setup.objective().grpo().newTokens()))
                .toList();
        return rollouts.generate(groups, weights, judge.stopTokens(), cancelled);
    }

    private List<ScoredAnswer> judge(int[] prompt, String row, List<Answer> completions, BooleanSupplier cancelled) {
        long startNs = System.nanoTime();
        List<ScoredAnswer> scores = judge.score(prompt, row, completions, () -> {
            if (cancelled.getAsBoolean()) {
                throw new ComputeCancelled("the rewards of a prompt");
            }
        });
        rewardNs.addAndGet(System.nanoTime() - startNs);
        return scores;
    }

    private MicroBatchLoss prompt(
            long sampleIndex,
            int[] sample,
            List<Answer> completions,
            DeviceVectors weights,
            GradientTarget target,
            SectionListener sectionListener,
            BooleanSupplier cancelled) {
        int[] prompt = PromptSample.prompt(sample);
        List<ScoredAnswer> scores = judge(prompt, PromptSample.row(sample), completions, cancelled);
        double[] rewards = scores.stream().mapToDouble(ScoredAnswer::reward).toArray();
        ObjectiveSpec.Grpo settings = setup.objective().grpo();
        double[] advantages = Advantages.of(rewards, settings.scaled());
        boolean zeroGradient = hasZeroGradient(rewards);
        MicroBatch rows =
                zeroGradient ? rows(Arrays.copyOf(prompt, 1), firstTokens(completions)) : rows(prompt, completions);
        double temperature = setup.arithmetic().tempersLogProbs() ? settings.temperature() : 1;
        float[] referenceLogProbs = referenceWeights == null
                ? null
                : decoder.tokenScores(rows, referenceWeights.get(), false, temperature, cancelled)
                        .logProbs();
        MicroBatchLoss loss = decoder.forwardBackward(
                rows,
                weights,
                new GrpoLoss(settings, temperature, advantages, null, referenceLogProbs),
                target,
                setup.train().recomputeLayers(),
                sectionListener,
                cancelled);
        if (zeroGradient) {
            loss = withFullTokenCount(loss, completions);
        }
        addRewardMetrics(loss.metricSums(), rewards, scores, completions);
        double[] digest = AnswerDigest.words(
                sampleIndex, completions.stream().map(Answer::ids).toList(), rewards);
        System.arraycopy(digest, 0, loss.metricSums(), Metric.DIGEST.ordinal(), digest.length);
        listener.onAnswered(toAnsweredPrompt(
                sampleIndex, judge.prompt(prompt, PromptSample.row(sample)), completions, scores, advantages));
        return loss;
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

    private static List<Answer> firstTokens(List<Answer> completions) {
        return completions.stream()
                .map(answer -> new Answer(Arrays.copyOf(answer.ids(), 1), false))
                .toList();
    }

    /**
     * Restores the full token count of a skipped zero-gradient group, because its tokens still count in the step's loss
     * normalization.
     */
    private MicroBatchLoss withFullTokenCount(MicroBatchLoss loss, List<Answer> completions) {
        long tokens =
                completions.stream().mapToLong(answer -> answer.ids().length).sum();
        loss.metricSums()[Metric.TOKENS.ordinal()] = tokens;
        boolean byToken = setup.objective().grpo().mean() == ObjectiveSpec.Mean.TOKEN;
        return new MicroBatchLoss(loss.value(), loss.sum(), byToken ? tokens : loss.targetCount(), loss.metricSums());
    }

    private AnsweredPrompt toAnsweredPrompt(
            long sampleIndex, String prompt, List<Answer> completions, List<ScoredAnswer> scores, double[] advantages) {
        List<AnsweredPrompt.Scored> answers = new ArrayList<>();
        for (int i = 0; i < scores.size(); i++) {
            ScoredAnswer score = scores.get(i);
            answers.add(new AnsweredPrompt.Scored(
                    score.text(),
                    completions.get(i).ids().length,
                    score.verdict(),
                    score.reward(),
                    advantages[i],
                    !completions.get(i).hasStopToken()));
        }
        return new AnsweredPrompt(
                sampleIndex / setup.train().globalBatch() + 1, sampleIndex, prompt, answers, judge.warning());
    }

    /** Returns the sampling settings for each answer to a prompt. */
    private List<Sampling> samplings(long sampleIndex) {
        ObjectiveSpec.Grpo settings = setup.objective().grpo();
        List<Sampling> samplings = new ArrayList<>();
        for (int g = 0; g < settings.completions(); g++) {
            samplings.add(new Sampling(settings.temperature(), 0, settings.topP(), 1, rollouts.seed(sampleIndex, g)));
        }
        return samplings;
    }

    private static MicroBatch rows(int[] prompt, List<Answer> completions) {
        int maxLength = completions.stream()
                .mapToInt(answer -> answer.ids().length)
                .max()
                .orElse(0);
        int width = prompt.length + maxLength + 1;
        int[] rows = new int[completions.size() * width];
        Arrays.fill(rows, MarkedToken.padding(0));
        for (int row = 0; row < completions.size(); row++) {
            int offset = row * width;
            System.arraycopy(prompt, 0, rows, offset, prompt.length);
            offset += prompt.length;
            for (int id : completions.get(row).ids()) {
                rows[offset++] = MarkedToken.target(id);
            }
        }
        return MicroBatch.ofRows(rows, completions.size()).withGroupSize(completions.size());
    }

    private static void addRewardMetrics(
            double[] metrics, double[] rewards, List<ScoredAnswer> scores, List<Answer> completions) {
        double mean = Arrays.stream(rewards).average().orElse(0);
        double sumSquaredDeviations = Arrays.stream(rewards)
                .map(reward -> (reward - mean) * (reward - mean))
                .sum();
        metrics[Metric.PROMPTS.ordinal()] = 1;
        metrics[Metric.ANSWERS.ordinal()] = rewards.length;
        metrics[Metric.REWARD.ordinal()] = Arrays.stream(rewards).sum();
        metrics[Metric.REWARD_STD.ordinal()] = Math.sqrt(sumSquaredDeviations / Math.max(1, rewards.length - 1));
        metrics[Metric.EQUAL_GROUPS.ordinal()] = Advantages.allEqual(rewards) ? 1 : 0;
        metrics[Metric.RIGHT.ordinal()] = count(scores, Verdict.RIGHT);
        metrics[Metric.WRONG.ordinal()] = count(scores, Verdict.WRONG);
        metrics[Metric.NO_ANSWER.ordinal()] = count(scores, Verdict.NO_ANSWER);
        metrics[Metric.CUT_OFF.ordinal()] = (double)
                completions.stream().filter(answer -> !answer.hasStopToken()).count();
    }

    private static double count(List<ScoredAnswer> scores, Verdict verdict) {
        return (double)
                scores.stream().filter(score -> score.verdict() == verdict).count();
    }
}
