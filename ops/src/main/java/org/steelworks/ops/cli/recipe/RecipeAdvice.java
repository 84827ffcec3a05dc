package org.steelworks.ops.cli.recipe;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeProblem;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.shard.ShardIndex;
import org.steelworks.data.shard.format.ShardHeader;
import org.steelworks.ops.run.data.SourceEpochs;
import org.steelworks.ops.run.tokens.RunTokens;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Warns about likely mistakes in a pretraining recipe, based on the recipe, the shard indexes and the tokenizer. The
 * warnings never stop a run. Missing or unreadable files are ignored here. Reads from disk.
 */
public final class RecipeAdvice {
    private final Recipe recipe;
    private final RunSpec.Training spec;
    private final int blockLength;

    private RecipeAdvice(Recipe recipe) {
        this.recipe = recipe;
        this.spec = recipe.training();
        this.blockLength = spec.data().sequenceLength() + 1;
    }

    /** Returns the warnings with the source location of their keys. Empty for recipes that read no shards. */
    public static List<RecipeProblem> of(Recipe recipe) {
        return recipe.spec().kind() == RunKind.PRETRAIN ? new RecipeAdvice(recipe).warnings() : List.of();
    }

    /** Returns the number of epochs that a pretraining recipe runs over each of its datasets. */
    static SourceEpochs epochs(Recipe recipe) {
        RecipeAdvice advice = new RecipeAdvice(recipe);
        RunSpec.Training run = recipe.training();
        return SourceEpochs.of(
                run.train().steps(),
                run.train().globalBatch(),
                run.data().train().stream()
                        .map(set -> new SourceEpochs.Source(
                                set.path(), set.weight(), advice.countBlocks(Path.of(set.path()))))
                        .toList());
    }

    private List<RecipeProblem> warnings() {
        List<RecipeProblem> advice = new ArrayList<>();
        endOfUnindexedShards()
                .ifPresent(eosId -> EndTokenRule.ofRecipe(spec.train().ignoreIndex(), eosId)
                        .ifPresent(warning -> advice.add(problem("train.ignore_index", warning))));
        MaxEpochsRule.advice(spec.train().steps(), spec.train().globalBatch(), epochs(recipe))
                .ifPresent(warning -> advice.add(problem("train.steps", warning)));
        return advice;
    }

    private RecipeProblem problem(String key, Advice warning) {
        return new RecipeProblem(
                RecipeProblem.Code.CONTRADICTION, recipe.location(key), key, warning.problem(), warning.hint());
    }

    /** Returns the tokenizer's end token if no index says which one ends the documents. */
    private OptionalInt endOfUnindexedShards() {
        String tokenizer = spec.model().tokenizer();
        if (tokenizer == null
                || RecipeWarnings.tokens(recipe) instanceof RunTokens.FromShards
                || !Files.isDirectory(Path.of(tokenizer))) {
            return OptionalInt.empty();
        }
        try (Tokenizer loadedTokenizer = Tokenizer.open(Path.of(tokenizer))) {
            return loadedTokenizer.specialTokens().eos();
        } catch (IOException e) {
            return OptionalInt.empty();
        }
    }

    private static Optional<ShardIndex> index(Path folder) {
        try {
            return Files.isRegularFile(folder.resolve(ShardIndex.FILE))
                    ? Optional.of(ShardIndex.read(folder))
                    : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Returns the number of token blocks (training sequences) that hold text, or 0 if unknown. */
    private long countBlocks(Path path) {
        Optional<ShardIndex> index = index(path);
        if (index.isPresent()) {
            int length = index.get().blockLength();
            return index.get().shards().stream()
                    .mapToLong(shard -> (shard.tokens() + length - 1) / length)
                    .sum();
        }
        if (!Files.exists(path)) {
            return 0;
        }
        try (Stream<Path> files = Files.walk(path, 2)) {
            long tokenCount = 0;
            for (Path file :
                    files.filter(file -> file.toString().endsWith(".bin")).toList()) {
                tokenCount += tokenCount(file);
            }
            return tokenCount / blockLength;
        } catch (IOException | java.io.UncheckedIOException e) {
            return 0;
        }
    }

    private static long tokenCount(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            ByteBuffer header = ByteBuffer.wrap(in.readNBytes(ShardHeader.BYTES));
            return ShardHeader.decode(header, Files.size(file), file.toString()).elements();
        }
    }
}
