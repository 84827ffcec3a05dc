package org.steelworks.core.simulation;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.steelworks.core.bucket.UpdateUnits;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.reward.ReplyKey;
import org.steelworks.core.step.LeafSums;
import org.steelworks.core.step.OutcomeRule;
import org.steelworks.core.step.Prepared;
import org.steelworks.core.step.StepSpec;
import org.steelworks.core.tensor.Bfloat16;

/**
 * Simulates training with 64-bit hashes in place of tensors. Addition is neither commutative nor associative, so a
 * wrong order, missing part, stale weight or outdated data changes the result. {@link #computeReferenceRun} computes the expected
 * values as a fault-free single-worker run.
 *
 * <p>With bf16 reduction, a gradient is four bf16 numbers instead, and every sum and the mean are rounded.
 */
public final class SimValues {
    private static final int VALIDATE_EVERY = 3;
    private static final int VALIDATION_BATCHES = 5;

    public final int leaves;
    public final int buckets;
    public final long steps;
    final LeafTree tree;
    public final StepSpec spec;
    /** The step whose first leaf has a non-finite loss on every worker, or 0 for none. */
    public final long nonFiniteStep;

    final boolean bf16;

    /** The steps after which data was added, in order. */
    private final List<Long> dataChangeSteps;

    /** The steps after which the run moved to machines with different numerics, in order. */
    private final List<Long> chapterStartSteps;

    /** The record from which this run takes its replies, or null if it needs none. */
    private final SimReplyStore replies;

    private long repliesVersion;
    private final List<SimState> states = new ArrayList<>();
    private final List<Decision> decisions = new ArrayList<>();

    SimValues(
            int leaves,
            int unitCount,
            long steps,
            int digestEvery,
            long snapshotEvery,
            long nonFiniteStep,
            boolean bf16) {
        this(
                new StepSpec(
                        leaves,
                        units(unitCount, steps),
                        false,
                        1.0,
                        step -> 1.0 / step,
                        digestEvery,
                        step -> step % snapshotEvery == 0 || step == steps,
                        step -> step % VALIDATE_EVERY == 0 || step == steps,
                        VALIDATION_BATCHES,
                        SimValues::combineDigests,
                        decision -> Optional.empty()),
                steps,
                nonFiniteStep,
                bf16,
                List.of(),
                List.of(),
                null);
    }

    /** In runs with an odd number of steps, the last unit has three buckets, like a large matrix with Muon. */
    private static UpdateUnits units(int count, long steps) {
        int buckets = steps % 2 == 1 ? count + 2 : count;
        BitSet continuing = new BitSet();
        continuing.set(count, buckets);
        return new UpdateUnits(buckets, continuing);
    }

    /** Returns a copy that also validates and saves these steps. */
    SimValues withRounds(List<Long> rounds) {
        StepSpec next = new StepSpec(
                leaves,
                spec.units(),
                spec.perToken(),
                spec.gradClip(),
                spec.learningRate(),
                spec.weightsDigestEvery(),
                spec.snapshotDue().or(rounds::contains),
                spec.validationDue().or(rounds::contains),
                spec.validationBatches(),
                spec.digestFold(),
                spec.refusal());
        return new SimValues(next, steps, nonFiniteStep, bf16, dataChangeSteps, chapterStartSteps, replies);
    }

    /** Returns a copy whose data changes after {@code step}. */
    SimValues withDataChangeAfter(long step) {
        List<Long> updatedSteps = new ArrayList<>(dataChangeSteps);
        updatedSteps.add(step);
        return new SimValues(spec, steps, nonFiniteStep, bf16, updatedSteps, chapterStartSteps, replies);
    }

    /** Returns a copy without the changes that take effect after {@code step}. */
    SimValues forkAfter(long step) {
        return new SimValues(
                spec,
                steps,
                nonFiniteStep,
                bf16,
                dataChangeSteps.stream().filter(after -> after < step).toList(),
                chapterStartSteps.stream().filter(after -> after < step).toList(),
                replies);
    }

    /** Returns a copy that moves to machines with different numerics after {@code step}. */
    SimValues withChapterAfter(long step) {
        List<Long> updatedSteps = new ArrayList<>(chapterStartSteps);
        updatedSteps.add(step);
        return new SimValues(spec, steps, nonFiniteStep, bf16, dataChangeSteps, updatedSteps, replies);
    }

    /** Returns the read-only replay of a record, which follows the record as it grows. */
    SimValues withReplies(SimReplyStore store) {
        return new SimValues(spec, steps, nonFiniteStep, bf16, dataChangeSteps, chapterStartSteps, store);
    }

    private SimValues(
            StepSpec spec,
            long steps,
            long nonFiniteStep,
            boolean bf16,
            List<Long> dataChangeSteps,
            List<Long> chapterStartSteps,
            SimReplyStore replies) {
        this.replies = replies;
        this.dataChangeSteps = List.copyOf(dataChangeSteps);
        this.chapterStartSteps = List.copyOf(chapterStartSteps);
        this.nonFiniteStep = nonFiniteStep;
        this.bf16 = bf16;
        this.leaves = spec.leaves();
        this.buckets = spec.buckets();
        this.steps = steps;
        this.tree = new LeafTree(leaves);
        this.spec = spec;
        computeReferenceRun(spec.weightsDigestEvery());
    }

    private Double meanValidationLoss(SimState state) {
        List<ValidationLosses.Batch> batches = new ArrayList<>();
        for (int batch = 0; batch < VALIDATION_BATCHES; batch++) {
            batches.add(validationLoss(batch, state.weights()));
        }
        return ValidationLosses.mean(List.of(new ValidationLosses(0, batches)));
    }

    private void followReplies() {
        if (replies != null && replies.version() != repliesVersion) {
            states.clear();
            decisions.clear();
            computeReferenceRun(spec.weightsDigestEvery());
        }
    }

    ReplyKey replyKey(long step, int leaf) {
        return new ReplyKey(step, new Digest128(dataVersion(step), leaf));
    }

    /** See {@link SimEpisode#policy}. */
    long policy(long step, int leaf, long[] weights) {
        return gradient(dataVersion(step) + 1000L * chapter(step), step, -2, leaf, weights);
    }

    private void computeReferenceRun(int digestEvery) {
        repliesVersion = replies == null ? 0 : replies.version();
        SimState current = new SimState(buckets);
        for (int b = 0; b < buckets; b++) {
            current.set(b, mix(b + 1), 0);
        }
        states.add(current);
        decisions.add(null);
        OutcomeRule rule = new OutcomeRule(spec);
        long applied = 0;
        for (long step = 1; step <= steps; step++) {
            int[] bucketIds = new int[buckets];
            long[] reduced = new long[buckets];
            double[] squaredNorms = new double[buckets];
            Digest128[] digests = new Digest128[buckets];
            double[] losses = new double[leaves];
            long[] leafReplies = new long[leaves];
            for (int leaf = 0; replies != null && leaf < leaves; leaf++) {
                leafReplies[leaf] = replies.replay(replyKey(step, leaf), policy(step, leaf, current.weights()));
            }
            for (int b = 0; b < buckets; b++) {
                bucketIds[b] = b;
                Map<LeafTree.Node, Long> values = new HashMap<>();
                for (int leaf = 0; leaf < leaves; leaf++) {
                    values.put(
                            new LeafTree.Node(0, leaf), gradient(step, b, leaf, current.weights(), leafReplies[leaf]));
                }
                reduced[b] = reduceMean(values);
                squaredNorms[b] = squaredNorm(reduced[b]);
                digests[b] = digest(reduced[b]);
            }
            for (int leaf = 0; leaf < leaves; leaf++) {
                losses[leaf] = loss(step, leaf, current.weights());
            }
            Prepared prepared = new Prepared(
                    step,
                    bucketIds,
                    squaredNorms,
                    digests,
                    0,
                    new LeafSums(losses, new long[leaves]),
                    new Digest128[0],
                    ValidationLosses.NONE,
                    null);
            Decision decision = rule.decide(step, applied, step == nonFiniteStep, List.of(prepared))
                    .decision();
            applied = decision.appliedSteps();
            SimState after = current.copy();
            for (int b = 0; b < buckets; b++) {
                after.update(b, reduced[b], decision);
            }
            current = after;
            states.add(current);
            if (step == 1 && spec.validationDue().test(0)) {
                decision = decision.withValidationLossBefore(meanValidationLoss(states.get(0)));
            }
            if (spec.validationDue().test(step)) {
                decision = decision.withValidationLoss(meanValidationLoss(current));
            }
            decisions.add(
                    step % digestEvery == 0 ? decision.withWeightsDigest(weightsDigest(current.weights())) : decision);
        }
    }

    static Digest128 weightsDigest(long[] weights) {
        Digest128[] parts = new Digest128[weights.length];
        for (int b = 0; b < weights.length; b++) {
            parts[b] = digest(weights[b]);
        }
        return combineDigests(parts);
    }

    public long weight(long step, int bucket) {
        return state(step).weight(bucket);
    }

    /** Returns the reference run's state after a step. */
    public SimState state(long step) {
        followReplies();
        return states.get((int) step);
    }

    public Decision decision(long step) {
        followReplies();
        return decisions.get((int) step);
    }

    public boolean hasState(long step, SimState state) {
        return IntStream.range(0, buckets).allMatch(bucket -> state.equals(state(step), bucket));
    }

    public boolean hasGradient(Decision recorded) {
        return recorded.gradientDigest().equals(decision(recorded.step()).gradientDigest());
    }

    long reduceMean(Map<LeafTree.Node, Long> values) {
        long sum = tree.sum(tree.root(), values, this::add);
        return bf16 ? packBf16(i -> element(sum, i) / leaves) : mix(sum ^ 0x5151);
    }

    private long dataVersion(long step) {
        return dataChangeSteps.stream().filter(after -> after < step).count();
    }

    long gradient(long step, int bucket, int leaf, long[] weights) {
        return gradient(step, bucket, leaf, weights, 0L);
    }

    /** @param leafReplies the result of the leaf's {@link SimEpisode}, or 0 */
    long gradient(long step, int bucket, int leaf, long[] weights, long leafReplies) {
        long hash = gradient(dataVersion(step) + 1000L * chapter(step), step, bucket, leaf, weights) ^ leafReplies;
        return bf16 ? packBf16(i -> (int) mix(hash + i) * 0x1p-31f) : hash;
    }

    /** Returns the index of the last chapter that began before the step. */
    private int chapter(long step) {
        int chapter = chapterStartSteps.size();
        while (chapter > 0 && chapterStartSteps.get(chapter - 1) >= step) {
            chapter--;
        }
        return chapter;
    }

    private static long gradient(long dataVersion, long step, int bucket, int leaf, long[] weights) {
        long hash = mix(dataVersion * 15_485_863 + step * 1_000_003 + bucket * 7919L + leaf * 104_729L);
        for (long weight : weights) {
            hash = mix(hash * 31 + weight);
        }
        return hash;
    }

    double loss(long step, int leaf, long[] weights) {
        return step == nonFiniteStep && leaf == 0 ? Double.NaN : (gradient(step, -1, leaf, weights) >>> 11) * 0x1p-53;
    }

    static ValidationLosses.Batch validationLoss(int batch, long[] weights) {
        return new ValidationLosses.Batch((gradient(0, -1, -1, batch, weights) >>> 11) * 0x1p-53, 1 + batch);
    }

    long add(long left, long right) {
        return bf16 ? packBf16(i -> element(left, i) + element(right, i)) : mix(left * 3 + mix(right + 0x77));
    }

    private static float element(long gradient, int index) {
        return Bfloat16.value((short) (gradient >>> (Short.SIZE * index)));
    }

    private static long packBf16(IntFunction<Float> elements) {
        long gradient = 0;
        for (int i = 0; i < Long.SIZE / Short.SIZE; i++) {
            gradient |= Short.toUnsignedLong(Bfloat16.of(elements.apply(i))) << (Short.SIZE * i);
        }
        return gradient;
    }

    static double squaredNorm(long reduced) {
        return (reduced >>> 11) * 0x1p-53;
    }

    static Digest128 digest(long value) {
        return new Digest128(value, mix(value));
    }

    static Digest128 combineDigests(Digest128[] parts) {
        long high = 1;
        for (Digest128 part : parts) {
            high = mix(high * 31 + part.high() + mix(part.low()));
        }
        return new Digest128(high, mix(high));
    }

    static long mix(long z) {
        long x = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
        x = (x ^ (x >>> 27)) * 0x94d049bb133111ebL;
        return x ^ (x >>> 31) ^ 0x1234567;
    }
}
