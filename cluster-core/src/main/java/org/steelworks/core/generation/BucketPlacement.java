package org.steelworks.core.generation;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Assigns the replicas of each bucket to members. The goals, in order, are to spread them over as many machines as
 * possible, to balance the load, and to avoid transfers.
 *
 * <p>Rebalancing depends only on the placement, so a completed placement is stable while the members stay the same.
 */
final class BucketPlacement {
    /** Replicas are not moved between members whose loads differ by at most this factor. */
    private static final double TOLERANCE = 1.1;
    /** Fibonacci hashing. A member's buckets are scattered over the model, so that its traffic is spread over the step. */
    private static final int SCATTER = 0x9E3779B9;

    /** Buckets, largest first. All other fields and methods identify a bucket by its position in this order. */
    private final int[] order;

    private final int[] sizes;
    private final Machines machines;
    private final int replicas;
    private final List<BitSet> held;
    private final List<BitSet> placed = new ArrayList<>();
    private final int[] copies;
    private final int[][] copiesByMachine;
    /** Per bucket, how many more copies may go to a machine that already has one. */
    private final int[] colocationsLeft;

    private final long[] load;
    private final NavigableSet<Integer> byLoad;

    private BucketPlacement(int[] elements, Machines machines, int replicas, List<BitSet> held) {
        this.order = IntStream.range(0, elements.length)
                .boxed()
                .sorted(Comparator.<Integer>comparingInt(b -> -elements[b])
                        .thenComparingLong(b -> Integer.toUnsignedLong(b * SCATTER)))
                .mapToInt(b -> b)
                .toArray();
        this.sizes = Arrays.stream(order).map(b -> elements[b]).toArray();
        this.machines = machines;
        this.replicas = replicas;
        this.held = held.stream().map(this::toPositions).toList();
        this.copies = new int[order.length];
        this.copiesByMachine = new int[order.length][machines.count()];
        this.colocationsLeft = new int[order.length];
        Arrays.fill(colocationsLeft, Math.max(0, replicas - machines.count()));
        this.load = new long[machines.memberCount()];
        this.byLoad =
                new TreeSet<>(Comparator.<Integer>comparingLong(m -> load[m]).thenComparingInt(m -> m));
        for (int member = 0; member < load.length; member++) {
            placed.add(new BitSet());
            byLoad.add(member);
        }
    }

    /** Returns the buckets assigned to each member. See {@link HolderPlan#of} for the parameters. */
    static List<BitSet> of(int[] elements, Machines machines, int replicas, List<BitSet> held, List<BitSet> previous) {
        if (replicas >= machines.memberCount()) {
            BitSet all = new BitSet();
            all.set(0, elements.length);
            return held.stream().map(member -> (BitSet) all.clone()).toList();
        }
        BucketPlacement placement = new BucketPlacement(elements, machines, replicas, held);
        placement.place(previous.stream().map(placement::toPositions).toList());
        return placement.placed.stream().map(placement::toBuckets).toList();
    }

    private void place(List<BitSet> previous) {
        fill((member, bucket) ->
                held.get(member).get(bucket) && previous.get(member).get(bucket));
        fill((member, bucket) -> held.get(member).get(bucket));
        fill((member, bucket) -> true);
        // This terminates, because each move lowers the sum of the squared loads.
        boolean moved = true;
        while (moved) {
            moved = rebalance();
        }
    }

    private interface Candidates {
        boolean include(int member, int bucket);
    }

    /** Assigns missing replicas to the least loaded candidates. */
    private void fill(Candidates candidates) {
        for (int bucket = 0; bucket < order.length; bucket++) {
            if (copies[bucket] == replicas) {
                continue;
            }
            for (int member : List.copyOf(byLoad)) {
                if (copies[bucket] < replicas
                        && candidates.include(member, bucket)
                        && !placed.get(member).get(bucket)
                        && machineAllowsCopy(member, bucket)) {
                    add(member, bucket);
                }
            }
        }
    }

    private boolean machineAllowsCopy(int member, int bucket) {
        return copiesByMachine[bucket][machines.of(member)] == 0 || colocationsLeft[bucket] > 0;
    }

    /**
     * Repeatedly moves a replica from the most loaded member, skipping members for which a move has failed. Returns
     * whether any moved.
     */
    private boolean rebalance() {
        BitSet stuck = new BitSet();
        boolean moved = false;
        while (stuck.cardinality() < load.length) {
            int from = byLoad.descendingSet().stream()
                    .filter(member -> !stuck.get(member))
                    .findFirst()
                    .orElseThrow();
            if (moveOneFrom(from)) {
                moved = true;
            } else {
                stuck.set(from);
            }
        }
        return moved;
    }

    private boolean moveOneFrom(int from) {
        for (int to = byLoad.first(); load[from] > TOLERANCE * load[to]; to = byLoad.higher(to)) {
            int bucket = cheapestMove(from, to);
            if (bucket >= 0) {
                remove(from, bucket);
                add(to, bucket);
                return true;
            }
        }
        return false;
    }

    /**
     * Returns a bucket to move, or -1. Prefers a move that adds no transfer, because the target already has the bucket
     * or the source does not have it yet.
     */
    private int cheapestMove(int from, int to) {
        BitSet free = (BitSet) placed.get(from).clone();
        BitSet costly = (BitSet) held.get(from).clone();
        costly.andNot(held.get(to));
        free.andNot(costly);
        int bucket = firstMovable(free, from, to);
        return bucket >= 0 ? bucket : firstMovable(placed.get(from), from, to);
    }

    private int firstMovable(BitSet buckets, int from, int to) {
        int sourceMachine = machines.of(from);
        for (int bucket = buckets.nextSetBit(0); bucket >= 0; bucket = buckets.nextSetBit(bucket + 1)) {
            boolean keepsSpread = sourceMachine == machines.of(to)
                    || copiesByMachine[bucket][sourceMachine] > 1
                    || machineAllowsCopy(to, bucket);
            if (keepsSpread
                    && load[to] + sizes[bucket] < load[from]
                    && !placed.get(to).get(bucket)) {
                return bucket;
            }
        }
        return -1;
    }

    private void add(int member, int bucket) {
        if (copiesByMachine[bucket][machines.of(member)]++ > 0) {
            colocationsLeft[bucket]--;
        }
        copies[bucket]++;
        placed.get(member).set(bucket);
        addLoad(member, sizes[bucket]);
    }

    private void remove(int member, int bucket) {
        if (--copiesByMachine[bucket][machines.of(member)] > 0) {
            colocationsLeft[bucket]++;
        }
        copies[bucket]--;
        placed.get(member).clear(bucket);
        addLoad(member, -sizes[bucket]);
    }

    private void addLoad(int member, long elements) {
        byLoad.remove(member);
        load[member] += elements;
        byLoad.add(member);
    }

    private BitSet toPositions(BitSet buckets) {
        BitSet positions = new BitSet();
        IntStream.range(0, order.length)
                .filter(position -> buckets.get(order[position]))
                .forEach(positions::set);
        return positions;
    }

    private BitSet toBuckets(BitSet positions) {
        BitSet buckets = new BitSet();
        positions.stream().forEach(position -> buckets.set(order[position]));
        return buckets;
    }
}
