package org.steelworks.gpu.train;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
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
import org.steelworks.core.reward.RewardFunction.Judged;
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
import org.steelworks.gpu.objective.GrpoLoss.Figure;

/**
 * Computes GRPO micro-batches: generates answers to each prompt, scores them and backpropagates the loss. The answers
 * depend only on the weights, the run's seed and the sample index, so any worker generates the same ones. Device thread
 * only.
 *
 * @param reference the run's initial weights, or null if the KL weight is 0
 * @param listener receives the scored answers
 */
record GrpoWork(
        SteelDecoder decoder,
        RunSetup setup,
        Rollouts rollouts,
        RewardFunction judge,
        Supplier<DeviceVectors> reference,
        AnswerListener listener)
        implements LeafWork {

    @Override
    public MicroBatchLoss run(
            long[] numbers,
            int[] samples,
            DeviceVectors weights,
            GradientTarget target,
            SectionListener sections,
            BooleanSupplier givenUp) {
        BooleanSupplier cancelled = watched(givenUp);
        for (int section = 0; section < setup.model().layers() + 2; section++) {
            sections.beforeForward(section);
            weights.load(section);
        }
        List<int[]> prompts = split(samples);
        List<List<Answer>> answers = generate(prompts, i -> draws(numbers[i]), weights, cancelled);
        MicroBatchLoss all = null;
        for (int i = 0; i < prompts.size(); i++) {
            boolean last = i == prompts.size() - 1;
            MicroBatchLoss one = prompt(
                    numbers[i],
                    prompts.get(i),
                    answers.get(i),
                    weights,
                    new GradientTarget(target.sums(), target.adding() || i > 0, target.factor()),
                    last ? sections : new PartialPass(sections),
                    cancelled);
            all = all == null ? one : all.plus(one);
        }
        return all;
    }

    /** Wraps a cancel flag so that each poll also counts as device progress. */
    private BooleanSupplier watched(BooleanSupplier cancelled) {
        return () -> {
            DeviceProgress.advance();
            return cancelled.getAsBoolean();
        };
    }

    /**
     * Returns the mean reward of the greedy answers to some prompts.
     *
     * @param samples the concatenated samples of a micro-batch
     * @param weights weights that are already loaded
     */
    double reward(int[] samples, DeviceVectors weights, BooleanSupplier givenUp) {
        BooleanSupplier cancelled = watched(givenUp);
        List<int[]> prompts = split(samples);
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

    private List<int[]> split(int[] samples) {
        int length = setup.sampleLength();
        return IntStream.range(0, samples.length / length)
                .mapToObj(i -> Arrays.copyOfRange(samples, i * length, (i + 1) * length))
                .toList();
    }

    private List<List<Answer>> generate(
            List<int[]> samples, IntFunction<List<Sampling>> draws, DeviceVectors weights, BooleanSupplier cancelled) {
        List<Rollouts.Group> groups = IntStream.range(0, samples.size())
                .mapToObj(i -> new Rollouts.Group(PromptSample.prompt(samples.get(i)), draws.apply(i)))
                .toList();
        return rollouts.generate(groups, weights, judge.ends(), cancelled);
    }

    private List<Judged> judge(int[] prompt, String row, List<Answer> written, BooleanSupplier cancelled) {
        return judge.judge(prompt, row, written, () -> {
            if (cancelled.getAsBoolean()) {
                throw new ComputeCancelled("the rewards of a prompt");
            }
        });
    }

    private MicroBatchLoss prompt(
            long number,
            int[] sample,
            List<Answer> written,
            DeviceVectors weights,
            GradientTarget target,
            SectionListener sections,
            BooleanSupplier cancelled) {
        int[] prompt = PromptSample.prompt(sample);
        List<Judged> judged = judge(prompt, PromptSample.row(sample), written, cancelled);
        double[] rewards = judged.stream().mapToDouble(Judged::reward).toArray();
        ObjectiveSpec.Grpo settings = setup.objective().grpo();
        double[] advantages = Advantages.of(rewards, settings.scaled());
        boolean idle = teachesNothing(rewards);
        MicroBatch rows = idle ? rows(Arrays.copyOf(prompt, 1), firstTokens(written)) : rows(prompt, written);
        float[] before = reference == null
                ? null
                : decoder.seen(rows, reference.get(), cancelled).logProbs();
        MicroBatchLoss loss = decoder.forwardBackward(
                rows,
                weights,
                new GrpoLoss(settings, advantages, null, before),
                target,
                setup.train().recomputeLayers(),
                sections,
                cancelled);
        if (idle) {
            loss = withAllTokens(loss, written);
        }
        count(loss.figures(), rewards, judged);
        double[] digest =
                AnswerDigest.words(number, written.stream().map(Answer::ids).toList(), rewards);
        System.arraycopy(digest, 0, loss.figures(), Figure.DIGEST.ordinal(), digest.length);
        listener.answered(
                answered(number, judge.prompt(prompt, PromptSample.row(sample)), written, judged, advantages));
        return loss;
    }

    /**
     * Whether a group's loss and gradient are zero regardless of its tokens. If so, a pass over one token per answer
     * replaces it, so that the gradient is still written and the section hooks still run.
     */
    private boolean teachesNothing(double[] rewards) {
        return setup.arithmetic().skipsZeroGradientGroups()
                && reference == null
                && setup.objective().grpo().entropy() == 0
                && Advantages.allEqual(rewards);
    }

    private static List<Answer> firstTokens(List<Answer> written) {
        return written.stream()
                .map(answer -> new Answer(Arrays.copyOf(answer.ids(), 1), false))
                .toList();
    }

    /** The tokens that were not computed still count in the step's mean. */
    private MicroBatchLoss withAllTokens(MicroBatchLoss loss, List<Answer> written) {
        long tokens = written.stream().mapToLong(answer -> answer.ids().length).sum();
        loss.figures()[Figure.TOKENS.ordinal()] = tokens;
        boolean byToken = setup.objective().grpo().mean() == ObjectiveSpec.Mean.TOKEN;
        return new MicroBatchLoss(loss.value(), loss.sum(), byToken ? tokens : loss.targets(), loss.figures());
    }

    private AnsweredPrompt answered(
            long number, String prompt, List<Answer> written, List<Judged> judged, double[] advantages) {
        List<AnsweredPrompt.Scored> answers = new ArrayList<>();
        for (int i = 0; i < judged.size(); i++) {
            Judged one = judged.get(i);
            answers.add(new AnsweredPrompt.Scored(
                    one.text(), written.get(i).ids().length, one.verdict(), one.reward(), advantages[i]));
        }
        return new AnsweredPrompt(number / setup.train().globalBatch() + 1, number, prompt, answers);
    }

    /** Returns the sampling settings for each answer to a prompt. */
    private List<Sampling> draws(long number) {
        ObjectiveSpec.Grpo settings = setup.objective().grpo();
        List<Sampling> draws = new ArrayList<>();
        for (int g = 0; g < settings.completions(); g++) {
            draws.add(new Sampling(settings.temperature(), 0, settings.topP(), 1, seed(number, g)));
        }
        return draws;
    }

    /** Derives a distinct sampling seed for each answer of each sample. */
    private long seed(long number, int answer) {
        long mixed = setup.train().seed() * 0x9e3779b97f4a7c15L + number;
        mixed = (mixed ^ mixed >>> 31) * 0xbf58476d1ce4e5b9L + answer;
        return (mixed ^ mixed >>> 29) * 0x94d049bb133111ebL;
    }

    private static MicroBatch rows(int[] prompt, List<Answer> written) {
        int longest = written.stream().mapToInt(one -> one.ids().length).max().orElse(0);
        int width = prompt.length + longest + 1;
        int[] rows = new int[written.size() * width];
        Arrays.fill(rows, MarkedToken.padding(0));
        for (int row = 0; row < written.size(); row++) {
            int at = row * width;
            System.arraycopy(prompt, 0, rows, at, prompt.length);
            at += prompt.length;
            for (int id : written.get(row).ids()) {
                rows[at++] = MarkedToken.learnt(id);
            }
        }
        return MicroBatch.ofRows(rows, written.size()).inGroups(written.size());
    }

    private static void count(double[] figures, double[] rewards, List<Judged> judged) {
        double mean = Arrays.stream(rewards).average().orElse(0);
        double squares = Arrays.stream(rewards)
                .map(reward -> (reward - mean) * (reward - mean))
                .sum();
        figures[Figure.PROMPTS.ordinal()] = 1;
        figures[Figure.ANSWERS.ordinal()] = rewards.length;
        figures[Figure.REWARD.ordinal()] = Arrays.stream(rewards).sum();
        figures[Figure.REWARD_STD.ordinal()] = Math.sqrt(squares / Math.max(1, rewards.length - 1));
        figures[Figure.EQUAL_GROUPS.ordinal()] = Advantages.allEqual(rewards) ? 1 : 0;
        for (int i = 0; i < judged.size(); i++) {
            Figure verdict =
                    switch (judged.get(i).verdict()) {
                        case RIGHT -> Figure.RIGHT;
                        case WRONG -> Figure.WRONG;
                        case NO_ANSWER -> Figure.NO_ANSWER;
                        case CUT_OFF -> Figure.CUT_OFF;
                    };
            figures[verdict.ordinal()]++;
        }
    }
}
