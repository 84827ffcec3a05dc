package org.steelworks.data.shard;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.ledger.AppendRule;
import org.steelworks.core.ledger.DataLedger;
import org.steelworks.core.ledger.Mixture;
import org.steelworks.core.spec.DataSpec.ShardSource;
import org.steelworks.data.growth.ListedShard;
import org.steelworks.data.shard.format.InvalidShard;

/**
 * A run's open shard sets, in recipe order. Reads are thread-safe. Call {@link #close} only after all reads have ended.
 */
public final class ShardMixture implements AutoCloseable {
    private final String recipeKey;
    private final List<ShardSource> sources;
    private final List<ShardSet> sets;

    private ShardMixture(String recipeKey, List<ShardSource> sources, List<ShardSet> sets) {
        this.recipeKey = recipeKey;
        this.sources = List.copyOf(sources);
        this.sets = List.copyOf(sets);
    }

    /**
     * Opens the sets, and hashes new or changed shards.
     *
     * @param recipeKey the recipe key, for error messages
     * @param sources the key's value, with at least one source
     * @throws InvalidShard if a shard is missing, changed or damaged, or has the wrong block length. The message names
     *     it.
     */
    public static ShardMixture open(
            String recipeKey, List<ShardSource> sources, ShardSet.Requirements expectation, HashProgress progress)
            throws IOException {
        List<ShardSet> sets = new ArrayList<>();
        for (ShardSource source : sources) {
            sets.add(ShardSet.open(List.of(Path.of(source.path())), expectation, progress));
        }
        return new ShardMixture(recipeKey, sources, sets);
    }

    /**
     * Returns a mixture with more shards in one set. The result owns all shards, so close neither this mixture nor
     * {@code added}.
     *
     * @param set the 0-based index of the set
     */
    public ShardMixture with(int set, ShardSet added) {
        List<ShardSet> changed = new ArrayList<>(sets);
        changed.set(set, sets.get(set).with(added));
        return new ShardMixture(recipeKey, sources, changed);
    }

    /**
     * Like {@link #with(int, ShardSet)}. If the set already has all offered shards, closes the offer and returns this
     * mixture.
     */
    public ShardMixture with(int set, CandidateShards offer) {
        boolean alreadyPresent = offer.shards().members().stream()
                .allMatch(member -> sets.get(set).contains(member.entry()));
        if (alreadyPresent) {
            offer.close();
            return this;
        }
        return with(set, offer.shards());
    }

    /** Lists the shards of each set. */
    public List<List<ListedShard>> listShards() {
        return sets.stream().map(ShardListing::of).toList();
    }

    /** The sets, in data ledger order. */
    public List<ShardSet> sets() {
        return sets;
    }

    /** Notes on skipped files, one sentence each. */
    public List<String> notes() {
        return sets.stream().flatMap(set -> set.notes().stream()).toList();
    }

    /**
     * Creates the initial ledger of a run with these shards.
     *
     * @throws InvalidShard if a set has no samples or two shards have the same content. The message names them.
     */
    public AppendRule.Accept initialLedger() throws InvalidShard {
        List<AppendRule.Candidate> candidates = new ArrayList<>();
        for (int set = 0; set < sets.size(); set++) {
            for (ShardSet.Member member : sets.get(set).members()) {
                String name =
                        sets.size() == 1 ? member.name() : member.shard().file().toString();
                candidates.add(new AppendRule.Candidate(set, name, member.entry()));
            }
            if (sets.get(set).members().isEmpty()) {
                throw new InvalidShard(recipeKey + ": " + sources.get(set).path()
                        + " holds nothing but padding; leave it out, or pack text into it");
            }
        }
        List<Long> weights =
                Mixture.integerWeights(sources.stream().map(ShardSource::weight).toList());
        AppendRule.Decision decision = AppendRule.decide(DataLedger.empty(weights), candidates, 0);
        if (decision instanceof AppendRule.Accept accept) {
            return accept;
        }
        throw new InvalidShard(recipeKey + ": " + decision.reason());
    }

    @Override
    public void close() {
        sets.forEach(ShardSet::close);
    }
}
