package org.steelworks.ops.run.history;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.steelworks.data.plan.SampleRange;
import org.steelworks.data.shard.SampleFinder;
import org.steelworks.gpu.train.SampleScore;
import org.steelworks.ops.run.replay.RecordedRun;
import org.steelworks.ops.run.replay.Replay;
import org.steelworks.ops.run.replay.StepReplay;

/**
 * The samples of a step, ranked by their individual loss under the weights before that step.
 *
 * @param samples highest loss first, without the samples that the run skips
 * @param skip the samples that a fork should skip: the worst one, other outliers, continuations of their text in later
 *     steps, and the repeats of all these in later epochs
 */
public record Blame(long step, List<ScoredSample> samples, List<Long> skip) {

    /** The fraction of a sample's tokens, those with the highest loss, that is highlighted. */
    private static final double HIGHLIGHT_FRACTION = 0.1;

    /**
     * A sample with its loss and gradient norm.
     *
     * @param highlightedText its text, with the highest-loss tokens between ⟦ and ⟧
     */
    public record ScoredSample(Sample sample, double loss, double gradientNorm, String highlightedText) {}

    /** Replays up to the step, scores each sample, and checks the step itself against the ledger. */
    public static Blame of(RecordedRun run, long step, Replay.Listener listener) throws IOException {
        // a step that stopped the run because it was not finite is not in the ledger
        boolean recorded =
                step != run.ledger().lastStep() + 1 || step > run.spec().train().steps();
        StepReplay replay = recorded ? StepReplay.before(run, step) : StepReplay.after(run, step - 1);
        try (StepSamples stepSamples = new StepSamples(run)) {
            return replay.replay(listener, state -> {
                List<ScoredSample> samples = score(state, stepSamples);
                // NaN is the largest value in this order
                samples.sort(Comparator.comparingDouble(ScoredSample::loss).reversed());
                Set<Long> blocks = outlierBlocks(
                        state, stepSamples.finder(), samples, !run.spec().kind().isFineTuning());
                if (recorded) {
                    replay.requireMatch(state, state.next());
                }
                return new Blame(step, List.copyOf(samples), stepSamples.samplesOf(blocks, step));
            });
        }
    }

    /**
     * Returns the blocks with an outlier loss. Scores at most one more step's worth of neighbouring blocks.
     *
     * @param continuous whether a block's text continues in its neighbours
     */
    private static Set<Long> outlierBlocks(
            Replay state, SampleFinder finder, List<ScoredSample> samples, boolean continuous) throws IOException {
        double outlierThreshold = SpikeRule.outlierLoss(
                samples.stream().mapToDouble(ScoredSample::loss).toArray());
        Set<Long> outlierBlocks = new HashSet<>();
        Set<Long> seen = new HashSet<>();
        Deque<Long> neighbours = new ArrayDeque<>();
        for (ScoredSample blamed : samples) {
            long block = finder.blockOf(blamed.sample().number());
            seen.add(block);
            if (outlierBlocks.isEmpty() || !(blamed.loss() <= outlierThreshold)) {
                outlierBlocks.add(block);
                neighbours.addAll(continuous ? List.of(block - 1, block + 1) : List.of());
            }
        }
        while (!neighbours.isEmpty() && seen.size() < 2 * samples.size()) {
            long block = neighbours.remove();
            Optional<int[]> tokens = seen.add(block) ? finder.read(block) : Optional.empty();
            if (tokens.isPresent() && !(state.device().score(0, tokens.get()).loss() <= outlierThreshold)) {
                outlierBlocks.add(block);
                neighbours.addAll(List.of(block - 1, block + 1));
            }
        }
        return outlierBlocks;
    }

    private static List<ScoredSample> score(Replay state, StepSamples stepSamples) throws IOException {
        List<ScoredSample> scored = new ArrayList<>();
        SampleRange range = state.data().feed().step(state.step() + 1);
        for (long number = range.first(); number < range.end(); number++) {
            Sample sample = stepSamples.sample(number);
            if (!sample.skipped()) {
                int[] tokens = tokens(state, number);
                SampleScore score = state.device().scoreInStep(number, index -> tokens(state, index));
                scored.add(new ScoredSample(
                        sample,
                        score.loss(),
                        score.gradientNorm(),
                        stepSamples.highlighted(tokens, highestLossPositions(score.tokenLosses()))));
            }
        }
        return scored;
    }

    private static int[] tokens(Replay state, long sample) {
        int[] tokens = new int[state.data().blocks().blockLength()];
        try {
            state.data().blocks().read(sample, tokens, 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return tokens;
    }

    private static IntPredicate highestLossPositions(float[] losses) {
        double[] sorted = IntStream.range(0, losses.length)
                .mapToDouble(i -> losses[i])
                .filter(loss -> loss > 0)
                .sorted()
                .toArray();
        double threshold = sorted.length == 0
                ? Double.POSITIVE_INFINITY
                : sorted[(int) (sorted.length * (1 - HIGHLIGHT_FRACTION))];
        return i -> losses[i] >= threshold;
    }
}
