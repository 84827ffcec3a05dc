package org.steelworks.core.step;

import java.util.Arrays;
import java.util.BitSet;
import java.util.function.IntPredicate;
import org.steelworks.core.bucket.UpdateUnits;

/**
 * Tracks the step of each bucket's optimizer state and compute weights on this member. The version is -1 while the data
 * is invalid. An update changes the version only when it finishes.
 *
 * <p>Updates and loads in flight on the device keep writing even if their generation ends. Invalidated buckets can be
 * refilled safely only after those writes finish.
 */
final class BucketVersions {
    private final UpdateUnits units;
    private final long[] stateVersions;
    private final long[] weightsVersion;
    private final BitSet updating = new BitSet();
    private final BitSet loadingState = new BitSet();
    private final BitSet loadingWeights = new BitSet();
    private int pendingWrites;
    private boolean draining;

    BucketVersions(UpdateUnits units) {
        int buckets = units.bucketCount();
        this.units = units;
        this.stateVersions = new long[buckets];
        this.weightsVersion = new long[buckets];
        Arrays.fill(stateVersions, -1);
        Arrays.fill(weightsVersion, -1);
    }

    int count() {
        return stateVersions.length;
    }

    boolean hasState(int bucket, long step) {
        return stateVersions[bucket] == step;
    }

    boolean hasWeights(int bucket, long step) {
        return weightsVersion[bucket] == step;
    }

    /** Returns the step of a bucket's compute weights, or -1 if they are invalid. */
    long weightsVersion(int bucket) {
        return weightsVersion[bucket];
    }

    /** Returns the buckets whose whole unit has the optimizer state of {@code step}. */
    BitSet bucketsWithStateAt(long step) {
        return inCompleteUnits(matchingBuckets(stateVersions, step));
    }

    /** A part of a unit's state cannot be updated, so it does not count as held. */
    private BitSet inCompleteUnits(BitSet buckets) {
        return units.bucketsOf(units.completeIn(buckets));
    }

    /**
     * Returns the buckets that have the state of {@code step}, or will have it once pending updates and loads finish.
     */
    BitSet bucketsExpectingStateAt(long step) {
        BitSet expected = matchingBuckets(stateVersions, step);
        expected.or(updating);
        expected.or(loadingState);
        return inCompleteUnits(expected);
    }

    /** Returns the buckets that have the weights of {@code step}, or will have them once pending updates finish. */
    BitSet bucketsExpectingWeightsAt(long step) {
        BitSet expected = matchingBuckets(weightsVersion, step);
        expected.or(updating);
        return expected;
    }

    /** Returns the buckets whose compute weights are not at {@code step}. */
    BitSet bucketsWithoutWeightsAt(long step) {
        BitSet missing = matchingBuckets(weightsVersion, step);
        missing.flip(0, weightsVersion.length);
        return missing;
    }

    private static BitSet matchingBuckets(long[] versions, long step) {
        BitSet matchingBuckets = new BitSet();
        for (int b = 0; b < versions.length; b++) {
            matchingBuckets.set(b, versions[b] == step);
        }
        return matchingBuckets;
    }

    void setStateVersion(int bucket, long step) {
        stateVersions[bucket] = step;
        weightsVersion[bucket] = step;
    }

    void setWeightsVersion(int bucket, long step) {
        weightsVersion[bucket] = step;
    }

    /** Invalidates the state of buckets that do not match {@code kept}. */
    void retainState(IntPredicate kept) {
        for (int b = 0; b < stateVersions.length; b++) {
            stateVersions[b] = kept.test(b) ? stateVersions[b] : -1;
        }
    }

    /** Invalidates a bucket that is about to be overwritten. */
    void invalidate(int bucket) {
        setStateVersion(bucket, -1);
    }

    void invalidateAll() {
        Arrays.fill(stateVersions, -1);
        Arrays.fill(weightsVersion, -1);
        updating.clear();
        loadingState.clear();
        loadingWeights.clear();
        draining = pendingWrites > 0;
    }

    // ---- pending writes

    boolean isUpdating() {
        return !updating.isEmpty();
    }

    boolean isUpdating(int bucket) {
        return updating.get(bucket);
    }

    boolean hasPendingWrites() {
        return pendingWrites > 0;
    }

    /**
     * Returns whether writes to invalidated buckets are still in flight. No new data may be accepted until they finish.
     */
    boolean isDraining() {
        return draining;
    }

    /** Registers a load that is about to be queued. Returns false if a pending load already covers it. */
    boolean startLoad(int bucket, boolean withState) {
        if (loadingState.get(bucket) || (!withState && loadingWeights.get(bucket))) {
            return false;
        }
        (withState ? loadingState : loadingWeights).set(bucket);
        pendingWrites++;
        return true;
    }

    void finishLoad(int bucket, boolean withState, long step) {
        if (withState) {
            loadingState.clear(bucket);
            setStateVersion(bucket, step);
        } else {
            loadingWeights.clear(bucket);
            setWeightsVersion(bucket, step);
        }
    }

    boolean isLoading() {
        return !loadingState.isEmpty() || !loadingWeights.isEmpty();
    }

    boolean isLoading(int bucket) {
        return loadingState.get(bucket) || loadingWeights.get(bucket);
    }

    /** Registers an update and returns all buckets that are being updated. */
    int[] startUpdate(BitSet buckets) {
        updating.or(buckets);
        pendingWrites++;
        return updating.stream().toArray();
    }

    /**
     * Records a finished update.
     *
     * @param lost the buckets that could not be updated
     */
    void finishUpdate(int[] buckets, BitSet lost, long step) {
        for (int b : buckets) {
            setStateVersion(b, lost.get(b) ? -1 : step);
        }
        updating.clear();
    }

    /**
     * Records the end of a load or an update.
     *
     * @return whether this completes draining
     */
    boolean finishWrite() {
        pendingWrites--;
        boolean drained = draining && pendingWrites == 0;
        draining &= !drained;
        return drained;
    }
}
