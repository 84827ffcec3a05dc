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
    private final List<Completion> ended = new ArrayList<>();

    @TempDir
    private Path folder;

    private LanguageModel load(TrainSpec.Precision precision) throws IOException {
        Path config = TinyModel.write(folder).resolve("config.json");
        Files.writeString(config, Files.readString(config).replaceAll("(max_position_embeddings\": *)256", "$1 1024"));
        return LanguageModel.load(folder, null, new ModelDevice(Placement.HOST, 1, precision));
    }

    private void add(GenerationQueue queue, int tokens, int... prompt) {
        queue.add(
                prompt,
                new TextGenerator.Settings(tokens, Sampling.GREEDY, Set.of()),
                () -> {
                    attempts.incrementAndGet();
                    return Generator.TokenListener.NEVER_STOP;
                },
                ended::add);
    }

    private static Completion generateUnbatched(LanguageModel model, int tokens, int... prompt) {
        return model.generate(
                prompt,
                new Generator.Request(tokens, Sampling.GREEDY, Set.of()),
                Generator.TokenListener.NEVER_STOP,
                () -> false);
    }

    @ParameterizedTest
    @EnumSource(names = {"FP32", "BF16_MIXED"})
    void aSequenceThatOutgrowsItsMemoryStartsAgainWithTheSameResult(TrainSpec.Precision precision) throws IOException {
        try (LanguageModel model = load(precision)) {
            int rows = model.size().usesCpuDecoder() ? 2 : 1;
            BatchLimits limits =
                    new BatchLimits(model.size(), rows, rows * model.size().kvCacheBytes(512));
            List<Completion> expected = new ArrayList<>();
            try (GenerationQueue queue = model.newQueue(limits, () -> false)) {
                for (int row = 0; row < rows; row++) {
                    expected.add(generateUnbatched(model, 520, row));
                    add(queue, 520, row);
                }
                queue.finish();
            }

            assertThat(ended).containsExactlyInAnyOrderElementsOf(expected);
            assertThat(attempts).hasValue(rows + 1);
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
            assertThat(ended).containsExactly(generateUnbatched(model, 5, 3), generateUnbatched(model, 20, 1, 2));
        }
    }
}
