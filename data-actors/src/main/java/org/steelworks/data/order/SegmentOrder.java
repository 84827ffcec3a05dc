package org.steelworks.data.order;

import java.util.List;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.steelworks.core.ledger.Segment;
import org.steelworks.core.ledger.SetLedger;

/**
 * The sample order of one dataset that can grow during a run. Each addition of data starts a new ledger segment. A
 * segment's first epoch covers its new blocks and the unread blocks of the interrupted epoch. Later epochs cover all
 * blocks up to and including the segment.
 */
final class SegmentOrder implements SampleOrder {

    /** Maps position i of an epoch to one of n elements. */
    interface EpochOrder {
        long elementAt(long n, long key, long epoch, long i);
    }

    private final List<Segment> segments;
    private final long[] firstEpochLength;
    private final long[] blocksBefore;
    private final long[] cumulativeBlocks;
    private final EpochOrder epochOrder;
    private final EpochOrder inverse;

    /** @param inverse maps an element to its position in an epoch */
    SegmentOrder(SetLedger set, EpochOrder epochOrder, EpochOrder inverse) {
        this.inverse = inverse;
        this.segments = set.segments();
        this.epochOrder = epochOrder;
        int count = segments.size();
        this.firstEpochLength = new long[count];
        this.blocksBefore = new long[count];
        this.cumulativeBlocks = new long[count];
        long before = 0;
        for (int s = 0; s < count; s++) {
            firstEpochLength[s] = segments.get(s).firstEpochSamples();
            blocksBefore[s] = before;
            before += segments.get(s).addedBlocks();
            cumulativeBlocks[s] = before;
        }
    }

    @Override
    public long blockOf(long sample) {
        if (sample < 0 || segments.isEmpty()) {
            throw new IllegalArgumentException(
                    "sample " + sample + " of a set with " + segments.size() + " segments does not exist");
        }
        int segment = segments.size() - 1;
        while (segments.get(segment).firstSample() > sample) {
            segment--;
        }
        return blockOf(segment, sample);
    }

    /**
     * Returns a sample's block as if {@code segment} were the last. Carried-over samples are resolved in the previous
     * segment.
     */
    private long blockOf(int segment, long sample) {
        Segment current = segments.get(segment);
        long offsetInSegment = sample - current.firstSample();
        if (offsetInSegment >= firstEpochLength[segment]) {
            long totalBlocks = cumulativeBlocks[segment];
            long offsetAfterFirstEpoch = offsetInSegment - firstEpochLength[segment];
            return epochOrder.elementAt(
                    totalBlocks,
                    current.key(),
                    1 + offsetAfterFirstEpoch / totalBlocks,
                    offsetAfterFirstEpoch % totalBlocks);
        }
        long element = epochOrder.elementAt(firstEpochLength[segment], current.key(), 0, offsetInSegment);
        return element < current.carried()
                ? blockOf(segment - 1, current.firstSample() + element)
                : blocksBefore[segment] + element - current.carried();
    }

    @Override
    public LongStream samplesOf(Set<Long> blocks, long first, long end) {
        LongStream.Builder matches = LongStream.builder();
        for (int s = 0; s < segments.size(); s++) {
            long until =
                    s + 1 < segments.size() ? Math.min(end, segments.get(s + 1).firstSample()) : end;
            for (long block : blocks) {
                findSamples(s, block, first, until, matches);
            }
        }
        return matches.build();
    }

    /**
     * Reports the samples in {@code [first, end)} that map to a block. This is the inverse of {@link #blockOf(int,
     * long)}.
     */
    private void findSamples(int segment, long block, long first, long end, LongConsumer matches) {
        Segment current = segments.get(segment);
        long start = current.firstSample();
        long totalBlocks = cumulativeBlocks[segment];
        if (block < 0 || block >= totalBlocks || Math.max(first, start) >= end) {
            return;
        }
        LongConsumer inRange = sample -> {
            if (sample >= first && sample < end) {
                matches.accept(sample);
            }
        };
        LongConsumer inFirstEpoch = element ->
                inRange.accept(start + inverse.elementAt(firstEpochLength[segment], current.key(), 0, element));
        if (block >= blocksBefore[segment]) {
            inFirstEpoch.accept(current.carried() + block - blocksBefore[segment]);
        } else {
            findSamples(
                    segment - 1,
                    block,
                    start,
                    start + current.carried(),
                    sample -> inFirstEpoch.accept(sample - start));
        }
        long secondEpochStart = start + firstEpochLength[segment];
        for (long epoch = Math.max(0, (first - secondEpochStart) / totalBlocks);
                secondEpochStart + epoch * totalBlocks < end;
                epoch++) {
            inRange.accept(secondEpochStart
                    + epoch * totalBlocks
                    + inverse.elementAt(totalBlocks, current.key(), 1 + epoch, block));
        }
    }
}
