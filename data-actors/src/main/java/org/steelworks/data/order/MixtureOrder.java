package org.steelworks.data.order;

import java.util.List;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.steelworks.core.ledger.DataLedger;
import org.steelworks.core.ledger.Mixture;
import org.steelworks.core.ledger.MixtureSchedule;

/** Interleaves several datasets. Each global sample is the next sample of the dataset that the mixture selects. */
final class MixtureOrder implements SampleOrder {
    private final List<SampleOrder> orders;
    private final MixtureSchedule schedule;
    private final LongFunction<Mixture.Draw> draws;
    /** The global index of each dataset's first block. */
    private final long[] firstBlock;

    /**
     * @param orders the sample order of each dataset in the ledger
     * @param draws a thread-safe map from a global sample index to a dataset and an index within that dataset
     */
    MixtureOrder(DataLedger ledger, List<SampleOrder> orders, LongFunction<Mixture.Draw> draws) {
        this.orders = orders;
        this.schedule = ledger.mixture();
        this.draws = draws;
        this.firstBlock = new long[orders.size()];
        for (int set = 1; set < firstBlock.length; set++) {
            firstBlock[set] = Math.addExact(
                    firstBlock[set - 1], ledger.sets().get(set - 1).blocks());
        }
    }

    @Override
    public long blockOf(long sample) {
        if (sample < 0) {
            throw new IllegalArgumentException("sample " + sample + " does not exist");
        }
        Mixture.Draw draw = draws.apply(sample);
        return firstBlock[draw.set()] + orders.get(draw.set()).blockOf(draw.sample());
    }

    @Override
    public LongStream samplesOf(Set<Long> blocks, long first, long end) {
        if (orders.get(0) instanceof SteelLlmOrder) {
            // Steel-LLM's order selects datasets at random instead of by the schedule.
            return SampleOrder.super.samplesOf(blocks, first, end);
        }
        return IntStream.range(0, orders.size()).boxed().flatMapToLong(set -> {
            Set<Long> localBlocks =
                    blocks.stream().map(block -> block - firstBlock[set]).collect(Collectors.toSet());
            return orders.get(set)
                    .samplesOf(localBlocks, schedule.count(set, first), schedule.count(set, end))
                    .map(index -> globalSampleIndex(set, index, end));
        });
    }

    /** Converts a sample index within a dataset to the global sample index, by binary search below {@code end}. */
    private long globalSampleIndex(int set, long index, long end) {
        long low = 0;
        long high = end - 1;
        while (low < high) {
            long middle = (low + high) >>> 1;
            if (schedule.count(set, middle + 1) > index) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }
}
