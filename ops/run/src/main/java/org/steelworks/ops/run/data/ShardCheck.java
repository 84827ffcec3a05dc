package org.steelworks.ops.run.data;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.core.recipe.RecipeProblem;
import org.steelworks.core.s3.S3Cache;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.shard.ForeignTokens;
import org.steelworks.data.shard.PackedWith;
import org.steelworks.data.shard.ShardIndex;
import org.steelworks.data.shard.format.InvalidShard;
import org.steelworks.data.shard.format.ShardHeader;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.run.tokens.RunTokens;

/**
 * Finds the shards that a recipe cannot train on, from their indexes, headers and tokenizers alone. Shards that this
 * machine cannot read are left to the run. Blocks on disk I/O.
 *
 * @param dir the job's folder, or null for a new one
 */
public record ShardCheck(Recipe recipe, Path dir) implements ChildTask<List<RecipeProblem>> {
    private static final String LENGTH = "data.sequence_length";
    private static final String TRAIN = "data.train";

    /** Bounds the reads in a large folder of another tool's files. */
    private static final int MAX_HEADERS = 20;

    /** @throws RecipeException if the recipe or one of its stages does not fit its shards */
    public static void require(Recipe recipe, Path dir) {
        List<RecipeProblem> problems = new ShardCheck(recipe, dir).problems();
        if (!problems.isEmpty()) {
            throw new RecipeException(problems);
        }
    }

    /**
     * Checks a training recipe whose S3 indexes were just downloaded, and returns what its run will decide.
     *
     * @throws RecipeException if the recipe does not fit its shards
     */
    public RunTokens tokens() {
        return decide(true);
    }

    @Override
    public ChildTask.Kind kind() {
        return ChildTask.Kind.REQUEST;
    }

    @Override
    public String activity() {
        return "reading the indexes of the shards";
    }

    @Override
    public List<RecipeProblem> run(TaskProgress progress) {
        return problems();
    }

    private List<RecipeProblem> problems() {
        List<RecipeProblem> problems = new ArrayList<>();
        if (recipe.spec().kind() == RunKind.PRETRAIN) {
            try {
                decide(false);
            } catch (RecipeException e) {
                problems.addAll(e.problems());
            }
        }
        for (int number = 1; number <= recipe.stages().size(); number++) {
            Recipe stage = recipe.stages().get(number - 1);
            Path folder = dir == null
                    ? null
                    : dir.resolve(number + "-" + stage.spec().kind().key());
            for (RecipeProblem problem : new ShardCheck(stage, folder).problems()) {
                problems.add(problem.inStage(number));
            }
        }
        return problems;
    }

    /** @param withS3 whether the cache has current copies of the indexes in S3 */
    private RunTokens decide(boolean withS3) {
        RunSpec.Training run = recipe.training();
        List<Path> paths = Stream.concat(run.data().train().stream(), run.data().validation().stream())
                .map(source -> Path.of(source.path()))
                .filter(path -> Files.exists(path)
                        && (withS3 || !S3Cache.fromEnvironment().contains(path)))
                .toList();
        try {
            for (Path path : paths) {
                checkBlocks(path, run.data().blockLength());
            }
            List<PackedWith> indexed = PackedWith.of(paths);
            RunTokens tokens = dir == null ? RunTokens.ofNewRun(recipe, indexed) : RunTokens.of(recipe, dir, indexed);
            if (tokens instanceof RunTokens.FromRecipe && !indexed.isEmpty()) {
                RunTokens.check(tokens.recipe().training(), indexed);
            }
            // Shards that are not on this machine may have an index.
            return paths.isEmpty() && run.kind() == RunKind.PRETRAIN ? new RunTokens.FromRecipe(recipe) : tokens;
        } catch (InvalidShard e) {
            throw refusal(TRAIN, e.getMessage(), "The run would fail before its first step");
        } catch (IOException | UncheckedIOException e) {
            return new RunTokens.FromRecipe(recipe);
        }
    }

    private void checkBlocks(Path path, int blockLength) throws IOException {

        if (!Files.exists(path.resolve(ShardIndex.FILE))) {
            // A damaged shard is left to the run, because another data node may have a sound copy.
            Optional<String> foreign = hasSoundShard(path, blockLength) ? Optional.empty() : ForeignTokens.advice(path);
            if (foreign.isPresent()) {
                throw refusal(TRAIN, foreign.get(), "Then name the output folder here");
            }
            return;
        }
        int packed = ShardIndex.read(path).blockLength();
        if (packed != blockLength) {
            throw refusal(
                    LENGTH,
                    "the shards in " + path + " are packed in blocks of " + packed + " tokens, and the recipe needs "
                            + blockLength,
                    "Set it to " + (packed - 1) + ", or pack again with --block " + blockLength);
        }
    }

    private RecipeException refusal(String key, String message, String hint) {
        return new RecipeException(
                List.of(new RecipeProblem(RecipeProblem.Code.CONTRADICTION, recipe.location(key), key, message, hint)));
    }

    /**
     * Whether one of the first files has the header of a shard.
     *
     * @throws InvalidShard if that shard has another block length
     */
    private static boolean hasSoundShard(Path path, int blockLength) throws IOException {
        List<Path> candidates;
        try (Stream<Path> files = Files.walk(path, 2)) {
            candidates = files.filter(each -> each.toString().endsWith(".bin") && Files.isRegularFile(each))
                    .limit(MAX_HEADERS)
                    .toList();
        }
        for (Path file : candidates) {
            ShardHeader header;
            try (InputStream in = Files.newInputStream(file)) {
                header = ShardHeader.decode(
                        ByteBuffer.wrap(in.readNBytes(ShardHeader.BYTES)), Files.size(file), file.toString());
            } catch (InvalidShard unsound) {
                continue;
            }
            header.blocks(blockLength, file.toString());
            return true;
        }
        return false;
    }
}
