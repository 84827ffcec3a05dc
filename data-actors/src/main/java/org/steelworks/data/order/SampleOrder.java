package org.steelworks.data.order;

import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.steelworks.core.ledger.DataLedger;
import org.steelworks.core.ledger.Mixture;
import org.steelworks.core.ledger.MixtureSchedule;
import org.steelworks.core.ledger.SetLedger;
import org.steelworks.core.spec.DataSpec;

/**
 * The sampler: maps a run's global sample index to a block of tokens. The mapping depends only on {@code data.order},
 * the seed and the data ledger, not on the number of workers or on earlier calls. Thread-safe.
 *
 * <p>Blocks are numbered across the ledger ({@link org.steelworks.core.ledger.BlockTable}). With several datasets
 * (sets), each sample is the next one from the dataset that the mixture selects. Each dataset has its own order, and
 * starts a new epoch (pass) when it is exhausted, so the sequence is infinite.
 */
public sealed interface SampleOrder permits SegmentOrder, SteelLlmOrder, MixtureOrder, SpreadOrder {

    /** Returns the block for a 0-based sample index. */
    long blockOf(long sample);

    /**
     * Returns the samples in {@code [first, end)} that map to one of these blocks, in any order. Steel-LLM's order has
     * no inverse, so it scans every sample. The other orders take time proportional to the number of epochs.
     */
    default LongStream samplesOf(Set<Long> blocks, long first, long end) {
        return LongStream.range(first, end).filter(sample -> blocks.contains(blockOf(sample)));
    }

    /**
     * Shuffles each epoch of each segment with a {@link KeyedPermutation}, and selects sets by the ledger's
     * {@link MixtureSchedule}. Uses constant memory.
     */
    static SampleOrder permuted(long seed, DataLedger ledger) {
        return mixed(
                ledger,
                set -> new SegmentOrder(
                        set,
                        (n, key, epoch, i) -> new KeyedPermutation(n, seed, key, epoch).at(i),
                        (n, key, epoch, element) -> new KeyedPermutation(n, seed, key, epoch).positionOf(element)),
                ledger.mixture()::at);
    }

    /**
     * Reads blocks in storage order. Added blocks follow the unread blocks of the current epoch. Sets are selected as
     * in {@link #permuted}.
     */
    static SampleOrder sequential(DataLedger ledger) {
        return mixed(
                ledger,
                set -> new SegmentOrder(set, (n, key, epoch, i) -> i, (n, key, epoch, element) -> element),
                ledger.mixture()::at);
    }

    /**
     * Spreads the first {@code samples} samples evenly over the blocks of each set. Sets are selected as in
     * {@link #permuted}. If a set has no more blocks than samples, it is read as in {@link #sequential}.
     */
    static SampleOrder spread(DataLedger ledger, long samples) {
        List<SampleOrder> orders = IntStream.range(0, ledger.sets().size())
                .<SampleOrder>mapToObj(set -> new SpreadOrder(
                        ledger.sets().get(set).blocks(), ledger.mixture().count(set, samples)))
                .toList();
        return new MixtureOrder(ledger, orders, ledger.mixture()::at);
    }

    /**
     * Reproduces Steel-LLM's order for a world size of 1, for comparisons. It uses NumPy's generator for blocks and
     * Python's for sets.
     *
     * <p>It holds one epoch per set in memory (4 bytes per block) and replays all earlier draws, so it suits only
     * sequential reading. Within a segment, shards must be sorted by Steel-LLM's MD5 identity.
     *
     * @throws IllegalArgumentException if the mixture weights were changed, which Steel-LLM does not support
     */
    static SampleOrder steelLlm(long seed, DataLedger ledger) {
        if (!ledger.changes().isEmpty()) {
            throw new IllegalArgumentException("the weights of the sets were changed after sample "
                    + ledger.changes().get(0).firstSample()
                    + ", which Steel-LLM's order does not support: use order: permuted");
        }
        LongFunction<Mixture.Draw> draws =
                ledger.sets().size() == 1 ? ledger.mixture()::at : new SteelLlmMixtureSampler(seed, ledger)::at;
        return mixed(ledger, set -> new SteelLlmOrder(seed, set), draws);
    }

    private static SampleOrder mixed(
            DataLedger ledger, Function<SetLedger, SampleOrder> orderOf, LongFunction<Mixture.Draw> draws) {
        List<SampleOrder> orders = ledger.sets().stream().map(orderOf).toList();
        return orders.size() == 1 ? orders.get(0) : new MixtureOrder(ledger, orders, draws);
    }

    /** Creates the order selected by {@code data.order}. */
    static SampleOrder of(DataSpec.Order order, long seed, DataLedger ledger) {
        return switch (order) {
            case PERMUTED -> permuted(seed, ledger);
            case SEQUENTIAL -> sequential(ledger);
            case ORIGINAL -> steelLlm(seed, ledger);
        };
    }
}
