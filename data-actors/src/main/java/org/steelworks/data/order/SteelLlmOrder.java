package org.steelworks.data.order;

import java.util.Arrays;
import java.util.List;
import org.steelworks.core.ledger.Segment;
import org.steelworks.core.ledger.SetLedger;

/**
 * Reproduces Steel-LLM's sample order within one dataset, for a world size of 1. Each epoch is the next
 * {@code permutation(blocks)} of one {@code default_rng(seed)}. Added blocks are permuted and appended to the current
 * epoch, and then all unread blocks are shuffled in place.
 */
final class SteelLlmOrder implements SampleOrder {
    private final long seed;
    private final List<Segment> segments;

    private NumpyGenerator generator;
    private int segment;
    private long blocks;
    private long epochStart;
    private int[] epochOrder;

    SteelLlmOrder(long seed, SetLedger set) {
        if (set.segments().isEmpty()) {
            throw new IllegalArgumentException("the original order needs a shard set with data");
        }
        if (set.blocks() > Integer.MAX_VALUE - 8) {
            throw new IllegalArgumentException(
                    "the original order keeps an epoch in memory and takes at most 2^31 - 9 blocks, not " + set.blocks()
                            + ": use order: permuted");
        }
        this.seed = seed;
        this.segments = set.segments();
        restart();
    }

    @Override
    public synchronized long blockOf(long sample) {
        if (sample < 0) {
            throw new IllegalArgumentException("sample " + sample + " does not exist");
        }
        if (sample < epochStart) {
            restart();
        }
        while (appendIsDue(sample) || sample >= epochStart + epochOrder.length) {
            advance();
        }
        return epochOrder[(int) (sample - epochStart)];
    }

    private boolean appendIsDue(long sample) {
        return segment + 1 < segments.size()
                && segments.get(segment + 1).firstSample() <= Math.min(sample, epochStart + epochOrder.length);
    }

    private void advance() {
        boolean append = segment + 1 < segments.size()
                && segments.get(segment + 1).firstSample() <= epochStart + epochOrder.length;
        if (!append) {
            epochStart += epochOrder.length;
            epochOrder = generator.permutation((int) blocks);
            return;
        }
        segment++;
        Segment added = segments.get(segment);
        int[] addedOrder = generator.permutation((int) added.addedBlocks());
        int oldLength = epochOrder.length;
        epochOrder = Arrays.copyOf(epochOrder, oldLength + addedOrder.length);
        for (int i = 0; i < addedOrder.length; i++) {
            epochOrder[oldLength + i] = (int) (blocks + addedOrder[i]);
        }
        blocks += addedOrder.length;
        generator.shuffle(epochOrder, (int) (added.firstSample() - epochStart), epochOrder.length);
    }

    private void restart() {
        generator = new NumpyGenerator(seed);
        segment = 0;
        epochStart = 0;
        blocks = segments.get(0).addedBlocks();
        epochOrder = generator.permutation((int) blocks);
    }
}
