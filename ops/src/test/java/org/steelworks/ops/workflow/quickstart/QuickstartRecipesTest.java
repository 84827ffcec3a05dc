package org.steelworks.ops.workflow.quickstart;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.steelworks.core.recipe.AutoKeys;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.data.shard.ShardIndex;
import org.steelworks.gpu.plan.GpuBudget;
import org.steelworks.ops.testkit.TinyModel;

/** Every recipe that a quickstart writes is valid, for random texts, machines and options. */
class QuickstartRecipesTest {
    @TempDir
    Path dir;

    static LongStream seeds() {
        return new Random(Long.getLong("steel.seed", 1)).longs(20);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void shouldWriteAValidRecipeForAnyText(long seed) throws IOException {
        Random random = new Random(seed);
        long tokens = logUniform(random, 5, 1e10);
        double seconds = (double) logUniform(random, 15, 7 * 24 * 3600);
        double parameterTokensPerSecond = (double) logUniform(random, 1e7, 1e13);
        int workers = 1 + random.nextInt(OwnTextRecipe.LEAVES);
        int length = OwnTextRecipe.sequenceLength(tokens, seconds * workers);
        int vocabulary = OwnTextRecipe.vocabSize(4 * tokens, seconds * workers);
        ModelChoice choice =
                ModelChoice.of(tokens, seconds, length, size -> parameterTokensPerSecond / size.parameters());
        if (random.nextBoolean()) {
            Files.writeString(
                    Files.createDirectory(dir.resolve(OwnTextRecipe.HELD_OUT)).resolve(ShardIndex.FILE),
                    index(length, vocabulary).toJson());
        }

        Path recipe = OwnTextRecipe.write(
                dir, OwnTextRecipe.model(choice.size(), vocabulary, length), choice, workers, seed, device(random));

        RunSpec.Training run = read(recipe);
        assertThat(run.train().leaves()).isGreaterThanOrEqualTo(workers);
        assertThat(OwnTextRecipe.steps(dir).canChange(run.train())).isTrue();
        long corrected = logUniform(random, 1, 1e7);
        OwnTextRecipe.steps(dir).change(corrected, corrected);
        assertThat(read(recipe).train().schedule().decaySteps()).isEqualTo(corrected);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void shouldWriteAValidRecipeForAPretrainedModel(long seed) throws IOException {
        TinyModel.write(dir.resolve("tiny"));
        Path recipe = dir.resolve("pretrained.yaml");

        OwnTextRecipe.writePretrained(dir, logUniform(new Random(seed), 5, 1e7));

        // A local model stands in for the one on the hub.
        Files.writeString(
                recipe,
                Files.readString(recipe)
                        .replace(OwnTextRecipe.PRETRAINED, "tiny")
                        .replace("config: tiny", "config: tiny/config.json"));
        assertThat(AutoKeys.isOpen(QuickstartPipeline.readRecipe(recipe), AutoKeys.IGNORE_INDEX))
                .as("the shards decide which token is padding")
                .isTrue();
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void shouldWriteAValidRecipeForTheBundledCorpusAndItsResume(long seed) throws IOException {
        Random random = new Random(seed);
        ShardIndex index = index(QuickstartRecipe.SEQUENCE_LENGTH, 400 + random.nextInt(4000));
        QuickstartDevice device = device(random);

        for (int workers : random.ints(2, 1, QuickstartRecipe.LEAVES + 1).toArray()) {
            RunSpec.Training run =
                    read(QuickstartRecipe.writeTo(dir, index, workers, QuickstartRecipe.STEPS, seed, device));

            assertThat(run.cluster().minWorkers()).isEqualTo(workers);
            assertThat(run.train().ignoreIndex()).isEqualTo(index.padId());
        }
    }

    /** The last block may hold nothing but the end token. A mean over its targets alone would stop the run. */
    @Test
    void shouldAverageTheLossOverAWholeStep() throws IOException {
        ModelChoice choice = new ModelChoice(ModelChoice.SIZES.get(0), 256, 1, 100, 100 * 257 + 1);

        TrainSpec train = read(OwnTextRecipe.write(
                        dir, OwnTextRecipe.model(choice.size(), 400, 256), choice, 8, 1, QuickstartDevice.CPU))
                .train();

        assertThat(train.microBatch()).isOne();
        assertThat(train.loss().normalize()).isEqualTo(TrainSpec.Loss.Normalize.TOKEN);
    }

    private static RunSpec.Training read(Path recipe) throws IOException {
        return QuickstartPipeline.readRecipe(recipe).training();
    }

    private static ShardIndex index(int sequenceLength, int vocabulary) {
        return new ShardIndex(sequenceLength + 1, "", vocabulary, vocabulary - 3, vocabulary - 1, 0, List.of());
    }

    private static QuickstartDevice device(Random random) {
        return random.nextBoolean() ? QuickstartDevice.CPU : new QuickstartDevice(GpuBudget.ofSize(24L << 30));
    }

    private static long logUniform(Random random, double min, double max) {
        return Math.round(min * Math.pow(max / min, random.nextDouble()));
    }
}
