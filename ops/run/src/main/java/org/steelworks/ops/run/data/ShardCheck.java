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
import org.steelworks.data.shard.PackedWith;
import org.steelworks.data.shard.ShardIndex;
import org.steelworks.data.shard.format.InvalidShard;
import org.steelworks.data.shard.format.ShardHeader;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.TaskProgress;

/**
 * Finds the shards that a recipe cannot train on, from their indexes and headers alone. Shards that this machine cannot
 * read are left to the run. Blocks on disk I/O.
 */
public record ShardCheck(Recipe recipe) implements ChildTask<List<RecipeProblem>> {
    private static final String LENGTH = "data.sequence_length";

    /** @throws RecipeException if the recipe does not fit its shards */
    public static void require(Recipe recipe) {
        List<RecipeProblem> problems = problems(recipe);
        if (!problems.isEmpty()) {
            throw new RecipeException(problems);
        }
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
        return problems(recipe);
    }

    private static List<RecipeProblem> problems(Recipe recipe) {
        List<RecipeProblem> problems = new ArrayList<>();
        if (recipe.spec().kind() == RunKind.PRETRAIN) {
            problem(recipe).ifPresent(problems::add);
        }
        for (int stage = 0; stage < recipe.stages().size(); stage++) {
            for (RecipeProblem problem : problems(recipe.stages().get(stage))) {
                problems.add(problem.inStage(stage + 1));
            }
        }
        return problems;
    }

    private static Optional<RecipeProblem> problem(Recipe recipe) {
        RunSpec.Training run = recipe.training();
        List<Path> paths = Stream.concat(run.data().train().stream(), run.data().validation().stream())
                .map(source -> Path.of(source.path()))
                .filter(path -> Files.exists(path) && !S3Cache.fromEnvironment().contains(path))
                .toList();
        int blockLength = run.data().sequenceLength() + 1;
        try {
            for (Path path : paths) {
                if (!Files.exists(path.resolve(ShardIndex.FILE))) {
                    checkFirstHeader(path, blockLength);
                    continue;
                }
                int packed = ShardIndex.read(path).blockLength();
                if (packed != blockLength) {
                    return problem(
                            recipe,
                            LENGTH,
                            "the shards in " + path + " are packed in blocks of " + packed
                                    + " tokens, and the recipe needs " + blockLength,
                            "Set it to " + (packed - 1) + ", or pack again with --block " + blockLength);
                }
            }
            List<PackedWith> indexed = PackedWith.of(paths);
            if (!indexed.isEmpty()) {
                TokenizerCompatibility.check(run, indexed);
            }
            return Optional.empty();
        } catch (InvalidShard e) {
            return problem(recipe, "data.train", e.getMessage(), "The run would fail before its first step");
        } catch (IOException | UncheckedIOException e) {
            return Optional.empty();
        }
    }

    private static Optional<RecipeProblem> problem(Recipe recipe, String key, String message, String hint) {
        return Optional.of(
                new RecipeProblem(RecipeProblem.Code.CONTRADICTION, recipe.location(key), key, message, hint));
    }

    private static void checkFirstHeader(Path path, int blockLength) throws IOException {
        try (Stream<Path> files = Files.walk(path, 2)) {
            for (Path file : files.filter(each -> each.toString().endsWith(".bin") && Files.isRegularFile(each))
                    .limit(1)
                    .toList()) {
                ShardHeader header;
                try (InputStream in = Files.newInputStream(file)) {
                    header = ShardHeader.decode(
                            ByteBuffer.wrap(in.readNBytes(ShardHeader.BYTES)), Files.size(file), file.toString());
                } catch (InvalidShard damaged) {
                    // Another data node may have a sound copy.
                    return;
                }
                header.blocks(blockLength, file.toString());
            }
        }
    }
}
