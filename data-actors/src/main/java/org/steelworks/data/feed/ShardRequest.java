package org.steelworks.data.feed;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.core.id.RunId;
import org.steelworks.core.ledger.DataLedger;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.data.growth.ListedShard;
import org.steelworks.data.order.SampleOrder;
import org.steelworks.data.plan.FeedPlan;
import org.steelworks.data.shard.ShardSet;

/**
 * Specifies a run's data.
 *
 * @param sets the recipe's shard files or folders, with their mixture weights
 * @param added later additions, in ledger order
 * @param listed the required shards of each set. Empty for a new run, which uses all shards found.
 * @param record the file that lists the shards, for error messages
 * @param sequenceLength the model's input length. Blocks are one token longer.
 * @param padId the padding token, needed only for folders without an index
 * @param padFromIndexes whether the indexes of the other folders replace {@code padId}, as they will for the loss
 * @param order the sample order
 * @param seed the run's seed
 * @param plan maps leaves to samples
 * @param vocabSize the number of embedding rows. Token IDs must be smaller.
 * @param validation the validation data, or null
 */
@RecordBuilder
public record ShardRequest(
        RunId run,
        List<DataSpec.ShardSource> sets,
        List<Added> added,
        List<List<ListedShard>> listed,
        String record,
        int sequenceLength,
        int padId,
        boolean padFromIndexes,
        DataSpec.Order order,
        long seed,
        FeedPlan plan,
        int vocabSize,
        Validation validation)
        implements ShardRequestBuilder.With {

    /**
     * Shards added to a set.
     *
     * @param set the 0-based index of the set
     * @param paths shard files or folders, as the user gave them
     */
    public record Added(int set, List<String> paths) {
        public Added {
            paths = List.copyOf(paths);
        }
    }

    /**
     * The validation data.
     *
     * @param sets the recipe's validation sets
     * @param mostBatches the maximum number of batches per validation, or 0 if validation never runs
     * @param sequences the number of sequences per batch
     */
    public record Validation(
            List<DataSpec.ShardSource> sets, int mostBatches, int sequences, TrainSpec.ValidationRule rule) {
        public Validation {
            sets = List.copyOf(sets);
        }

        /** Returns the number of samples in one validation: all blocks, up to the recipe's limit. */
        public long samples(long blocks) {
            return Math.min((long) mostBatches * sequences, blocks);
        }

        /** Returns the order whose first samples a validation scores. */
        SampleOrder order(DataLedger ledger) {
            return rule == TrainSpec.ValidationRule.FIRST
                    ? SampleOrder.sequential(ledger)
                    : SampleOrder.spread(ledger, samples(ledger.blocks()));
        }

        /** Returns the number of batches that covers all blocks, up to the recipe's limit. */
        public int batches(long blocks) {
            return (int) Math.min(mostBatches, (blocks + sequences - 1) / sequences);
        }
    }

    public ShardRequest {
        sets = List.copyOf(sets);
        added = List.copyOf(added);
        listed = listed.stream().map(List::copyOf).toList();
        if (sequenceLength < 1 || vocabSize < 1) {
            throw new IllegalArgumentException("sequence length " + sequenceLength + " and vocabulary size " + vocabSize
                    + " of run " + run + " must be at least 1");
        }
        if (!listed.isEmpty() && listed.size() != sets.size()) {
            throw new IllegalArgumentException("run " + run + " has " + sets.size() + " shard sets, but shards of "
                    + listed.size() + " are listed");
        }
    }

    /** Returns a copy with another padding token, or one that leaves the token to the indexes. */
    public ShardRequest withPadding(int id, boolean fromIndexes) {
        return with().padId(id).padFromIndexes(fromIndexes).build();
    }

    /** Whether the run is new, and therefore uses all shards found. */
    public boolean begins() {
        return listed.isEmpty();
    }

    /** Returns a copy with added shards. */
    public ShardRequest with(Added addition, List<ListedShard> shards) {
        List<Added> additions = new ArrayList<>(added);
        additions.add(addition);
        List<List<ListedShard>> all = new ArrayList<>(listed);
        List<ListedShard> set = new ArrayList<>(all.get(addition.set()));
        set.addAll(shards);
        all.set(addition.set(), set);
        return with().added(additions).listed(all).build();
    }

    /** The requirements for the training shards. */
    public ShardSet.Requirements expectation() {
        return expectation(
                order == DataSpec.Order.ORIGINAL ? ShardSet.ShardOrder.AS_ORIGINAL : ShardSet.ShardOrder.AS_PACKED);
    }

    /** The requirements for shards in the given arrangement. */
    ShardSet.Requirements expectation(ShardSet.ShardOrder arrangement) {
        return new ShardSet.Requirements(sequenceLength + 1, padId, arrangement);
    }

    /** Returns the paths of the training and validation sets from the recipe. */
    List<String> paths() {
        return Stream.concat(sets.stream(), validation == null ? Stream.empty() : validation.sets().stream())
                .map(DataSpec.ShardSource::path)
                .toList();
    }

    /** Returns the paths of the initial training sets, without later additions. */
    public List<Path> initialPaths() {
        return sets.stream().map(source -> Path.of(source.path())).toList();
    }
}
