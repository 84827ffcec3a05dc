package org.steelworks.core.step;

import java.util.Arrays;
import java.util.BitSet;
import java.util.function.IntPredicate;

/**
 * Of which step this member has each bucket's state and compute weights; -1 while something else is written over them. Updates and loads
 * that are under way on the device write whatever happens to their generation: what is given up meanwhile is safe to fill again
 * only once they have ended.
 */
final class BucketVersions {
    private final long[] state;
    private final long[] weights;
    private final BitSet updating = new BitSet();
    private final BitSet loadingState = new BitSet();
    private final BitSet loadingWeights = new BitSet();
    private int writes;
    private boolean draining;

    BucketVersions(int buckets) {
        this.state = new long[buckets];
        this.weights = new long[buckets];
        Arrays.fill(state, -1);
        Arrays.fill(weights, -1);
    }

    int count() {
        return state.length;
    }

    boolean hasState(int bucket, long step) {
        return state[bucket] == step;
    }

    boolean hasWeights(int bucket, long step) {
        return weights[bucket] == step;
    }

    /** Step of a bucket's compute weights, or -1. */
    long weights(int bucket) {
        return weights[bucket];
    }

    /** Buckets with the state of a step. */
    BitSet statesOf(long step) {
        return of(state, step);
    }

    /** The same, with those that have it once updates and loads under way are done. */
    BitSet statesSoonOf(long step) {
        BitSet soon = of(state, step);
        soon.or(updating);
        soon.or(loadingState);
        return soon;
    }

    /** Buckets with the weights of a step, or that have them once updates under way are done. */
    BitSet weightsSoonOf(long step) {
        BitSet soon = of(weights, step);
        soon.or(updating);
        return soon;
    }

    /** Buckets without the weights of a step. */
    BitSet withoutWeightsOf(long step) {
        BitSet without = of(weights, step);
        without.flip(0, weights.length);
        return without;
    }

    private static BitSet of(long[] versions, long step) {
        BitSet of = new BitSet();
        for (int b = 0; b < versions.length; b++) {
            of.set(b, versions[b] == step);
        }
        return of;
    }

    void stateIsOf(int bucket, long step) {
        state[bucket] = step;
        weights[bucket] = step;
    }

    void weightsAreOf(int bucket, long step) {
        weights[bucket] = step;
    }

    /** Forgets the state of all other buckets. */
    void keepStateOf(IntPredicate kept) {
        for (int b = 0; b < state.length; b++) {
            state[b] = kept.test(b) ? state[b] : -1;
        }
    }

    /** Something else is written over it from now on. */
    void forget(int bucket) {
        stateIsOf(bucket, -1);
    }

    void forgetAll() {
        Arrays.fill(state, -1);
        Arrays.fill(weights, -1);
        updating.clear();
        loadingState.clear();
        loadingWeights.clear();
        draining = writes > 0;
    }

    // ---- writes under way

    boolean isUpdating() {
        return !updating.isEmpty();
    }

    boolean isUpdating(int bucket) {
        return updating.get(bucket);
    }

    boolean isWritten() {
        return writes > 0;
    }

    /** Whether something still writes what was given up, so that nothing new may come in. */
    boolean isDraining() {
        return draining;
    }

    /** Counts a load that is about to be queued. Returns false if one that gives the same is queued already. */
    boolean startLoad(int bucket, boolean withState) {
        if (loadingState.get(bucket) || (!withState && loadingWeights.get(bucket))) {
            return false;
        }
        (withState ? loadingState : loadingWeights).set(bucket);
        writes++;
        return true;
    }

    void loaded(int bucket, boolean withState, long step) {
        if (withState) {
            loadingState.clear(bucket);
            stateIsOf(bucket, step);
        } else {
            loadingWeights.clear(bucket);
            weightsAreOf(bucket, step);
        }
    }

    boolean isLoading() {
        return !loadingState.isEmpty() || !loadingWeights.isEmpty();
    }

    boolean isLoading(int bucket) {
        return loadingState.get(bucket) || loadingWeights.get(bucket);
    }

    /** @return all buckets that the update is for */
    int[] update(BitSet buckets) {
        updating.or(buckets);
        writes++;
        return updating.stream().toArray();
    }

    /** @param lost buckets whose update could not be made */
    void updated(int[] buckets, BitSet lost, long step) {
        for (int b : buckets) {
            stateIsOf(b, lost.get(b) ? -1 : step);
        }
        updating.clear();
    }

    /** A load or an update has ended. @return whether it was the last one that wrote what had been given up */
    boolean writeEnded() {
        writes--;
        boolean drained = draining && writes == 0;
        draining &= !drained;
        return drained;
    }
}
