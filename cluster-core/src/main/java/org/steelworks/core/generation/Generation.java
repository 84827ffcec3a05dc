package org.steelworks.core.generation;

import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import org.steelworks.core.leaf.LeafRange;

/**
 * One version of a run's worker group and its assignment of work. Every frame and message carries the generation
 * number. Those from older generations are dropped and counted.
 *
 * @param number incremented on every attempt to form a generation
 * @param members the workers, in the order of {@code ranges}; a member's index is its rank in frames
 * @param ranges the leaves that each member computes; together they cover each leaf of a step once
 * @param holders for each bucket, the indices of the members that store its master weights and optimizer moments; the
 *     first is the primary
 */
public record Generation(long number, List<Member> members, List<LeafRange> ranges, List<int[]> holders) {
    public Generation {
        members = List.copyOf(members);
        ranges = List.copyOf(ranges);
        holders = List.copyOf(holders);
        if (members.size() != ranges.size()) {
            throw new IllegalArgumentException(
                    "generation " + number + " has " + members.size() + " members and " + ranges.size() + " ranges");
        }
    }

    /** Index of the member, or -1. */
    public int indexOf(Member member) {
        return members.indexOf(member);
    }

    /** Returns the index of the member that reduces a bucket's gradient. */
    public int primary(int bucket) {
        return holders.get(bucket)[0];
    }

    /** Whether the member with this index stores a bucket's master weights and optimizer moments. */
    public boolean holds(int member, int bucket) {
        for (int holder : holders.get(bucket)) {
            if (holder == member) {
                return true;
            }
        }
        return false;
    }

    /** Returns the buckets whose master weights and optimizer moments the member with this index stores. */
    public BitSet heldBy(int member) {
        BitSet held = new BitSet();
        IntStream.range(0, bucketCount())
                .filter(bucket -> holds(member, bucket))
                .forEach(held::set);
        return held;
    }

    /** Returns the buckets that have a holder on a node. The node's workers load only these from a checkpoint. */
    public BitSet heldOn(String node) {
        BitSet held = new BitSet();
        IntStream.range(0, members.size())
                .filter(member -> members.get(member).worker().node().equals(node))
                .forEach(member -> held.or(heldBy(member)));
        return held;
    }

    /** Returns the buckets whose gradients the member with this index reduces. */
    public int[] bucketsReducedBy(int member) {
        return IntStream.range(0, bucketCount())
                .filter(bucket -> primary(bucket) == member)
                .toArray();
    }

    public int bucketCount() {
        return holders.size();
    }

    /** Returns, for each bucket, the member that writes it to checkpoints. This is the bucket's primary. */
    public List<Member> checkpointWriters() {
        return IntStream.range(0, bucketCount())
                .mapToObj(bucket -> members.get(primary(bucket)))
                .toList();
    }
}
