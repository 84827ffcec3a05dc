package org.steelworks.ops.run.data;

import java.io.IOException;
import java.nio.file.Path;
import org.steelworks.checkpoint.format.CheckpointFacts;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.id.RunId;
import org.steelworks.core.ledger.DataLedger;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.feed.RunShards;
import org.steelworks.data.growth.DataRecord;
import org.steelworks.data.plan.FeedPlan;
import org.steelworks.data.plan.SampleRange;
import org.steelworks.data.shard.BlockSource;
import org.steelworks.data.shard.ShardCopies;
import org.steelworks.data.shard.format.InvalidShard;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.remote.s3.FetchInputs;
import org.steelworks.ops.run.files.RunDataFile;
import org.steelworks.ops.run.files.RunFolder;

/**
 * The data of a run, opened in this process for whoever reads its samples without a cluster. Opening hashes new or
 * changed shards; call it on a blocking dispatcher. One thread. Close it once nobody reads blocks.
 */
public final class RunData implements AutoCloseable {
    private final RunDataState book;
    private RunShards shards;
    private DataLedger ledger;
    private BlockSource blocks;

    private RunData(RunDataState book, RunShards shards) {
        this.book = book;
        this.shards = shards;
    }

    /**
     * Opens the shard sets of a recipe, with all that was changed in the run's data.
     *
     * @param dir folder of the run; may not exist yet
     * @throws IOException naming file, cause and remedy where a shard or index cannot be used
     */
    public static RunData open(RunSpec.Training spec, Path dir) throws IOException {
        DataRecord known = RunDataFile.read(dir);
        RunShards shards = shards(spec, dir, known);
        try {
            RunDataState book = RunDataState.of(spec, dir, known, shards.listing());
            RunData data = new RunData(book, shards);
            data.read(book.ledger());
            return data;
        } catch (IOException | RuntimeException e) {
            shards.close();
            throw e;
        }
    }

    private static RunShards shards(RunSpec.Training spec, Path dir, DataRecord known) throws IOException {
        return RunShards.open(
                RunDataState.request(new RunId("folder"), spec, dir, known),
                ShardCopies.NONE.with(FetchInputs.shards(ChildTasks.IN_PROCESS)));
    }

    /** The {@link #recipeDigest} alone, which needs neither the tokenizer nor the digest of an adapter's base. */
    public static String recipeDigestOf(RunSpec.Training spec, Path dir) throws IOException {
        DataRecord known = RunDataFile.read(dir);
        try (RunShards shards = shards(spec, dir, known)) {
            return RunDataState.digest(spec, RunDataState.record(spec, dir, known, shards.listing()), shards.listing());
        }
    }

    /** Takes shards over that were added to the run; they are read once the record gives them their place. */
    public void take(AddedShards added) {
        shards = shards.with(added.addition().set(), added.offer());
    }

    /** All shards of the run, and where they come in. */
    public RunDataFile record() {
        return book.record();
    }

    /** The ledger of what has its place. */
    public DataLedger ledger() {
        return book.ledger();
    }

    /** The samples of that ledger. */
    public BlockSource blocks() {
        if (!book.ledger().equals(ledger)) {
            try {
                read(book.ledger());
            } catch (InvalidShard e) {
                throw new IllegalStateException("data that were added are not open: " + e.getMessage(), e);
            }
        }
        return blocks;
    }

    private void read(DataLedger of) throws InvalidShard {
        blocks = shards.source(of);
        ledger = of;
    }

    /** Samples of each step. */
    public FeedPlan feed() {
        return book.feed();
    }

    /** Digest of the recipe with the data that the run began with. */
    public String recipeDigest() {
        return book.recipeDigest();
    }

    /** What a checkpoint of the run says of itself after a step. */
    public CheckpointFacts facts(long step, long appliedSteps, ModelSpec model, Fingerprint fingerprint) {
        long nextSample = step * feed().globalBatch();
        return new CheckpointFacts(
                recipeDigest(),
                fingerprint,
                step,
                appliedSteps,
                ledger().usedBefore(nextSample).toCanonicalJson(),
                nextSample,
                model,
                book.tokenizerDigest(),
                book.base());
    }

    /** The numbers of consecutive samples, one sample after another. */
    public int[] read(SampleRange samples) throws IOException {
        int length = blocks().blockLength();
        int[] numbers = new int[samples.count() * length];
        for (int i = 0; i < samples.count(); i++) {
            blocks().read(samples.first() + i, numbers, i * length);
        }
        return numbers;
    }

    /** What the run's files must know. */
    public RunFolder folder(RunId run, Path dir, Recipe recipe, long fence) {
        return book.folder(run, dir, recipe, fence);
    }

    @Override
    public void close() {
        shards.close();
    }
}
