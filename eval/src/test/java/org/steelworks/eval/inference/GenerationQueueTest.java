package org.steelworks.eval.inference;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.eval.fixture.TinyModel;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.gpu.tensor.Placement;

class GenerationQueueTest {
    private final AtomicInteger attempts = new AtomicInteger();
    private final List<Completion> completions = new ArrayList<>();

    @TempDir
    private Path folder;

    private LanguageModel load(TrainSpec.Precision precision) throws IOException {
        Path config = TinyModel.write(folder).resolve("config.json");
        Files.writeString(config, Files.readString(config).replaceAll("(max_position_embeddings\": *)256", "$1 1024"));
        return LanguageModel.load(folder, null, new ModelDevice(Placement.HOST, 1, precision));
    }

    private void add(GenerationQueue queue, int maxNewTokens, int... prompt) {
        queue.add(
                prompt,
                new TextGenerator.Settings(maxNewTokens, Sampling.GREEDY, Set.of()),
                () -> {
                    attempts.incrementAndGet();
                    return Generator.TokenListener.NEVER_STOP;
                },
                completions::add);
    }

    private static Completion generateUnbatched(LanguageModel model, int maxNewTokens, int... prompt) {
        return model.generate(
                prompt,
                new Generator.Request(maxNewTokens, Sampling.GREEDY, Set.of()),
                Generator.TokenListener.NEVER_STOP,
                () -> false);
    }

    @ParameterizedTest
    @EnumSource(names = {"FP32", "BF16_MIXED"})
    void sequenceExceedingItsKvCacheRestartsWithTheSameResult(TrainSpec.Precision precision) throws IOException {
        try (LanguageModel model = load(precision)) {
            int batchSize = model.size().usesCpuDecoder() ? 2 : 1;
            BatchLimits limits = new BatchLimits(
                    model.size(), batchSize, batchSize * model.size().kvCacheBytes(512));
            List<Completion> expected = new ArrayList<>();
            try (GenerationQueue queue = model.newQueue(limits, () -> false)) {
                for (int row = 0; row < batchSize; row++) {
                    expected.add(generateUnbatched(model, 520, row));
                    add(queue, 520, row);
                }
                queue.finish();
            }

            assertThat(completions).containsExactlyInAnyOrderElementsOf(expected);
            assertThat(attempts).hasValue(batchSize + 1);
        }
    }

    @Test
    void shouldDeliverShortAnswersFirstAndFinishActiveOnesAfterABadPrompt() throws IOException {
        try (LanguageModel model = load(TrainSpec.Precision.FP32);
                GenerationQueue queue = model.newQueue(2, () -> false)) {
            add(queue, 20, 1, 2);
            add(queue, 5, 3);
            add(queue, 5, new int[2000]);

            assertThatThrownBy(queue::finish).hasMessageContaining("2000 tokens");
            assertThat(completions).containsExactly(generateUnbatched(model, 5, 3), generateUnbatched(model, 20, 1, 2));
        }
    }
}
