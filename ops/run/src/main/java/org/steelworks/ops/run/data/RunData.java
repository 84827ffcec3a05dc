package org.steelworks.ops.run.data;

import java.io.IOException;
import java.nio.file.Path;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.id.RunId;
import org.steelworks.core.ledger.DataLedger;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.OptimizerName;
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
import org.steelworks.ops.run.folder.RunDataFile;
import org.steelworks.ops.run.folder.RunFolder;

/**
 * A run's data, opened in this process to read samples without a cluster. Opening hashes new or changed shards, so do
 * it on a blocking dispatcher. Close it after the last block has been read. Not thread-safe.
 */
public final class RunData implements AutoCloseable {
    private final RunDataState state;
    private RunShards shards;
    private DataLedger ledger;
    private BlockSource blocks;

    private RunData(RunDataState state, RunShards shards) {
        this.state = state;
        this.shards = shards;
    }

    /**
     * Opens a recipe's shard sets, including all later changes to the run's data.
     *
     * @param dir the run folder, which need not exist yet
     * @throws IOException if a shard or index cannot be used; the message gives the file, cause and remedy
     */
    public static RunData open(RunSpec.Training spec, Path dir) throws IOException {
        DataRecord stored = RunDataFile.read(dir);
        RunShards shards = shards(spec, dir, stored);
        try {
            RunDataState state = RunDataState.of(spec, dir, stored, shards.listing());
            RunData data = new RunData(state, shards);
            data.read(state.ledger());
            return data;
        } catch (IOException | RuntimeException e) {
            shards.close();
            throw e;
        }
    }

    private static RunShards shards(RunSpec.Training spec, Path dir, DataRecord stored) throws IOException {
        return RunShards.open(
                RunDataState.request(new RunId("folder"), spec, dir, stored),
                ShardCopies.NONE.withRemote(FetchInputs.shards(ChildTasks.IN_PROCESS)));
    }

    /**
     * Computes only the {@link #recipeDigest}, which needs neither the tokenizer nor the digest of an adapter's base
     * model.
     */
    public static String recipeDigestOf(RunSpec.Training spec, Path dir) throws IOException {
        DataRecord stored = RunDataFile.read(dir);
        try (RunShards shards = shards(spec, dir, stored)) {
            return RunDataState.digest(
                    spec, dir, RunDataState.record(spec, dir, stored, shards.listing()), shards.listing());
        }
    }

    /**
     * Takes ownership of added shards. They are not read until the run's data file assigns them a position in the
     * sample order.
     */
    public void adopt(AddedShards added) {
        shards = shards.with(added.addition().set(), added.offer());
    }

    /** All shards of the run, and the positions at which they enter the sample order. */
    public RunDataFile dataFile() {
        return state.record();
    }

    /** Returns the data ledger, excluding changes that have not been scheduled at a step yet. */
    public DataLedger ledger() {
        return state.ledger();
    }

    /** The samples of the current ledger. */
    public BlockSource blocks() {
        if (!state.ledger().equals(ledger)) {
            try {
                read(state.ledger());
            } catch (InvalidShard e) {
                throw new IllegalStateException("data that were added are not open: " + e.getMessage(), e);
            }
        }
        return blocks;
    }

    private void read(DataLedger newLedger) throws InvalidShard {
        blocks = shards.source(newLedger);
        ledger = newLedger;
    }

    /** Maps each step to its samples. */
    public FeedPlan feed() {
        return state.feed();
    }

    /** The digest of the recipe and the run's initial data. */
    public String recipeDigest() {
        return state.recipeDigest();
    }

    /** Returns the metadata for a checkpoint after the given step. */
    public CheckpointMetadata checkpointMetadata(
            long step, long appliedSteps, ModelSpec model, OptimizerName optimizer, Fingerprint fingerprint) {
        long nextSample = step * feed().globalBatch();
        return new CheckpointMetadata(
                recipeDigest(),
                fingerprint,
                step,
                appliedSteps,
                ledger().usedBefore(nextSample).toCanonicalJson(),
                nextSample,
                model,
                state.tokenizerDigest(),
                state.base(),
                optimizer);
    }

    /** Returns the values of consecutive samples, concatenated. */
    public int[] read(SampleRange samples) throws IOException {
        int length = blocks().blockLength();
        int[] values = new int[samples.count() * length];
        for (int i = 0; i < samples.count(); i++) {
            blocks().read(samples.first() + i, values, i * length);
        }
        return values;
    }

    /** Returns the settings for writing the run's files. */
    public RunFolder folder(RunId run, Path dir, Recipe recipe, long fence) {
        return state.folder(run, dir, recipe, fence);
    }

    @Override
    public void close() {
        shards.close();
    }
}
