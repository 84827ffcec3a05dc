package org.steelworks.ops.run.files;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Stream;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.format.BaseModel;
import org.steelworks.core.id.RunId;
import org.steelworks.core.spec.CheckpointSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.plan.FeedPlan;

/**
 * What the files of a run must know.
 *
 * @param dir folder of the run
 * @param checkpoints folder of its checkpoints
 * @param resolvedRecipe text of {@code recipe.resolved.yaml}
 * @param recipeDigest of the recipe
 * @param tokenizerDigest of the tokenizer's files, or null where the run has none
 * @param data its shards and what is added to them
 * @param feed samples of each step
 * @param sequenceLength tokens a sequence feeds to the model
 * @param retention which checkpoints it keeps
 * @param fence fencing number of the scheduler that started the run
 * @param objective what it makes of its samples; null for plain text
 * @param base the frozen model of a run that trains an adapter; else null
 */
public record RunFolder(
        RunId run,
        Path dir,
        Path checkpoints,
        String resolvedRecipe,
        String recipeDigest,
        String tokenizerDigest,
        ModelSpec model,
        RunDataFile data,
        FeedPlan feed,
        int sequenceLength,
        Retention retention,
        long fence,
        ObjectiveSpec objective,
        BaseModel base) {
    /**
     * Which checkpoints a run keeps.
     *
     * @param newest how many of the newest ones
     * @param every those at multiples of this step stay; 0 for none
     * @param forkStep the checkpoint that a fork starts from stays; 0 for other runs
     */
    public record Retention(int newest, long every, long forkStep) {

        /** That of a recipe. */
        public static Retention of(RunSpec.Training spec) {
            return new Retention(
                    spec.checkpoint().keep(),
                    spec.checkpoint().keepEvery(),
                    spec.fork() == null ? 0 : spec.fork().step());
        }

        boolean isPermanent(long step) {
            return step == forkStep || (every > 0 && step % every == 0);
        }
    }

    /** Name of the file with the recipe as it was resolved. */
    public static final String RECIPE = "recipe.resolved.yaml";

    /** From a checkpoint to its run: the checkpoint, the folder of checkpoints, the run. */
    private static final int LEVELS = 3;

    /** Where a run in the folder {@code dir} keeps its checkpoints. */
    public static Path checkpoints(Path dir, CheckpointSpec spec) {
        return spec.dir() == null ? dir.resolve(CheckpointLocation.FOLDER) : Path.of(spec.dir());
    }

    /** The folder of the run that a path names: the run's own, that of its checkpoints, or one of them; else the path. */
    public static Path of(Path path) {
        Path named = path.toAbsolutePath().normalize();
        return Stream.iterate(named, Objects::nonNull, Path::getParent)
                .limit(LEVELS)
                .filter(folder -> Files.isRegularFile(folder.resolve(RECIPE)))
                .findFirst()
                .orElse(named);
    }

    /** Tokens of one step. */
    public long stepTokens() {
        return (long) feed.globalBatch() * sequenceLength;
    }
}
