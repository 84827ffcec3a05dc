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
    interface PassOrder {
        long elementAt(long n, long key, long pass, long i);
    }

    private final List<Segment> segments;
    private final long[] firstPass;
    private final long[] blocksBefore;
    private final long[] blocksThrough;
    private final PassOrder passOrder;
    private final PassOrder inverse;

    /** @param inverse maps an element to its position in an epoch */
    SegmentOrder(SetLedger set, PassOrder passOrder, PassOrder inverse) {
        this.inverse = inverse;
        this.segments = set.segments();
        this.passOrder = passOrder;
        int count = segments.size();
        this.firstPass = new long[count];
        this.blocksBefore = new long[count];
        this.blocksThrough = new long[count];
        long before = 0;
        for (int s = 0; s < count; s++) {
            firstPass[s] = segments.get(s).firstPass();
            blocksBefore[s] = before;
            before += segments.get(s).ownBlocks();
            blocksThrough[s] = before;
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
        long used = sample - current.firstSample();
        if (used >= firstPass[segment]) {
            long all = blocksThrough[segment];
            long later = used - firstPass[segment];
            return passOrder.elementAt(all, current.key(), 1 + later / all, later % all);
        }
        long element = passOrder.elementAt(firstPass[segment], current.key(), 0, used);
        return element < current.carried()
                ? blockOf(segment - 1, current.firstSample() + element)
                : blocksBefore[segment] + element - current.carried();
    }

    @Override
    public LongStream samplesOf(Set<Long> blocks, long first, long end) {
        LongStream.Builder found = LongStream.builder();
        for (int s = 0; s < segments.size(); s++) {
            long until =
                    s + 1 < segments.size() ? Math.min(end, segments.get(s + 1).firstSample()) : end;
            for (long block : blocks) {
                find(s, block, first, until, found);
            }
        }
        return found.build();
    }

    /**
     * Reports the samples in {@code [first, end)} that map to a block. This is the inverse of {@link #blockOf(int,
     * long)}.
     */
    private void find(int segment, long block, long first, long end, LongConsumer found) {
        Segment current = segments.get(segment);
        long start = current.firstSample();
        long all = blocksThrough[segment];
        if (block < 0 || block >= all || Math.max(first, start) >= end) {
            return;
        }
        LongConsumer inRange = sample -> {
            if (sample >= first && sample < end) {
                found.accept(sample);
            }
        };
        LongConsumer inFirstPass =
                element -> inRange.accept(start + inverse.elementAt(firstPass[segment], current.key(), 0, element));
        if (block >= blocksBefore[segment]) {
            inFirstPass.accept(current.carried() + block - blocksBefore[segment]);
        } else {
            find(segment - 1, block, start, start + current.carried(), sample -> inFirstPass.accept(sample - start));
        }
        long later = start + firstPass[segment];
        for (long pass = Math.max(0, (first - later) / all); later + pass * all < end; pass++) {
            inRange.accept(later + pass * all + inverse.elementAt(all, current.key(), 1 + pass, block));
        }
    }
}
