package org.steelworks.core.bucket;

import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Divides a run's buckets into units: consecutive buckets that the optimizer can only update together. A worker holds
 * the state of a whole unit or none of it. Only a large matrix in a Muon run has more than one bucket in its unit.
 */
public final class UpdateUnits {
    /** The first bucket of each unit, followed by the number of buckets. */
    private final int[] starts;

    private final int[] unitByBucket;

    /** @param continuing the buckets that are in the same unit as their predecessor */
    public UpdateUnits(int buckets, BitSet continuing) {
        this.starts = IntStream.rangeClosed(0, buckets)
                .filter(bucket -> !continuing.get(bucket))
                .toArray();
        this.unitByBucket = new int[buckets];
        for (int bucket = 1; bucket < buckets; bucket++) {
            unitByBucket[bucket] = unitByBucket[bucket - 1] + (continuing.get(bucket) ? 0 : 1);
        }
    }

    /** Returns units of one bucket each. */
    public static UpdateUnits single(int buckets) {
        return new UpdateUnits(buckets, new BitSet());
    }

    public int bucketCount() {
        return unitByBucket.length;
    }

    public int unitOf(int bucket) {
        return unitByBucket[bucket];
    }

    public IntStream bucketsOf(int unit) {
        return IntStream.range(starts[unit], starts[unit + 1]);
    }

    public BitSet bucketsOf(BitSet units) {
        BitSet buckets = new BitSet();
        units.stream().forEach(unit -> buckets.set(starts[unit], starts[unit + 1]));
        return buckets;
    }

    /** Returns the units that have all their buckets in the given set. */
    public BitSet completeIn(BitSet buckets) {
        BitSet units = new BitSet();
        int from = buckets.nextSetBit(0);
        while (from >= 0 && from < bucketCount()) {
            int to = buckets.nextClearBit(from);
            int firstUnit = from == 0 ? 0 : unitOf(from - 1) + 1;
            int endUnit = to < bucketCount() ? unitOf(to) : starts.length - 1;
            units.set(firstUnit, Math.max(firstUnit, endUnit));
            from = buckets.nextSetBit(to);
        }
        return units;
    }

    /** Returns the size of each unit. */
    public int[] sizes(int[] bucketSizes) {
        return IntStream.range(0, starts.length - 1)
                .map(unit -> bucketsOf(unit).map(bucket -> bucketSizes[bucket]).sum())
                .toArray();
    }

    /**
     * Splits distinct buckets into their units.
     *
     * @throws IllegalArgumentException if a unit is incomplete
     */
    public List<int[]> split(int[] buckets) {
        List<int[]> units = IntStream.of(buckets)
                .map(this::unitOf)
                .distinct()
                .mapToObj(unit -> bucketsOf(unit).toArray())
                .toList();
        if (units.stream().mapToInt(unit -> unit.length).sum() != buckets.length) {
            throw new IllegalArgumentException("an update covers only some buckets of a matrix");
        }
        return units;
    }
}
