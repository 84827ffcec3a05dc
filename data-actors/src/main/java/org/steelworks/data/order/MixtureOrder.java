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

/** Interleaves several sets. Each sample of the run is the next sample of the set that the mixture selects. */
final class MixtureOrder implements SampleOrder {
    private final List<SampleOrder> orders;
    private final MixtureSchedule schedule;
    private final LongFunction<Mixture.Draw> draws;
    /** The ledger-wide index of each set's first block. */
    private final long[] firstBlock;

    /**
     * @param orders the order of each of the ledger's sets
     * @param draws a thread-safe map from a run's sample to a set and an index within that set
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
        if (orders.get(0) instanceof OriginalOrder) {
            // Steel-LLM's order selects sets at random instead of by the schedule.
            return SampleOrder.super.samplesOf(blocks, first, end);
        }
        return IntStream.range(0, orders.size()).boxed().flatMapToLong(set -> {
            Set<Long> within =
                    blocks.stream().map(block -> block - firstBlock[set]).collect(Collectors.toSet());
            return orders.get(set)
                    .samplesOf(within, schedule.count(set, first), schedule.count(set, end))
                    .map(index -> sampleOf(set, index, end));
        });
    }

    /** The run's sample, below {@code end}, that has this index within its set. */
    private long sampleOf(int set, long index, long end) {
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
