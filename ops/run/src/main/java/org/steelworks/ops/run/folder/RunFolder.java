package org.steelworks.ops.run.folder;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.format.BaseModel;
import org.steelworks.core.id.RunId;
import org.steelworks.core.spec.CheckpointSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.OptimizerName;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.RunTraits;
import org.steelworks.data.plan.FeedPlan;

/**
 * The paths and settings needed to write a run's files.
 *
 * @param dir the run folder
 * @param checkpoints its checkpoint folder
 * @param resolvedRecipe the text of {@code recipe.resolved.yaml}
 * @param tokenizerDigest the digest of the tokenizer's files, or null if the run has none
 * @param data the initial shards and later changes
 * @param feed maps each step to its samples
 * @param sequenceLength the number of input tokens per sequence
 * @param retention which checkpoints to keep
 * @param fence the fencing number of the scheduler that started the run
 * @param base the frozen base model if the run trains an adapter, otherwise null
 * @param teacher null if the run has none
 */
public record RunFolder(
        RunId run,
        Path dir,
        Path checkpoints,
        String resolvedRecipe,
        String recipeDigest,
        @Nullable String tokenizerDigest,
        ModelSpec model,
        RunDataFile data,
        FeedPlan feed,
        int sequenceLength,
        Retention retention,
        long fence,
        RunTraits traits,
        @Nullable BaseModel base,
        OptimizerName optimizer,
        @Nullable ModelSpec teacher) {
    /**
     * The checkpoint retention policy.
     *
     * @param keepNewest the number of newest checkpoints to keep
     * @param keepEvery checkpoints at multiples of this step are permanent; 0 for none
     * @param forkStep the step of a fork's first checkpoint, which is permanent; 0 for other runs
     */
    public record Retention(int keepNewest, long keepEvery, long forkStep) {

        public static Retention of(RunSpec.Training spec) {
            return new Retention(
                    spec.checkpoint().keep(),
                    spec.checkpoint().keepEvery(),
                    spec.fork() == null ? 0 : spec.fork().step());
        }

        public boolean isPermanent(long step) {
            return step == forkStep || (keepEvery > 0 && step % keepEvery == 0);
        }
    }

    /** The file name of the resolved recipe. */
    public static final String RECIPE = "recipe.resolved.yaml";

    /** The number of folders to try when searching upwards: a checkpoint, its parent and the run. */
    private static final int MAX_SEARCH_DEPTH = 3;

    /** Where a run in the folder {@code dir} keeps its checkpoints. */
    public static Path checkpoints(Path dir, CheckpointSpec spec) {
        return spec.dir() == null ? dir.resolve(CheckpointLocation.FOLDER) : Path.of(spec.dir());
    }

    /**
     * Returns the run folder, given a run, its checkpoint folder or one checkpoint. Returns any other path in absolute
     * form.
     */
    public static Path of(Path path) {
        Path absolute = path.toAbsolutePath().normalize();
        return Stream.iterate(absolute, Objects::nonNull, Path::getParent)
                .limit(MAX_SEARCH_DEPTH)
                .filter(folder -> Files.isRegularFile(folder.resolve(RECIPE)))
                .findFirst()
                .orElse(absolute);
    }

    /** Returns the number of tokens per training step. */
    public long tokensPerStep() {
        return (long) feed.globalBatch() * sequenceLength;
    }
}
