package org.steelworks.text.fasttext;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.steelworks.text.CpuLimit.assertWithinCpuTime;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.text.FastTextCases;

final class FastTextClassifierTest {
    private static final long MAX_MEMORY_BYTES = 64 << 20;
    /** Byte offsets of header fields. */
    private static final int VERSION_OFFSET = 4;

    private static final int LOSS_OFFSET = 32;
    private static final int MODEL_TYPE_OFFSET = 36;
    private static final int MAX_CHAR_NGRAM_OFFSET = 48;

    @TempDir
    private Path folder;

    @ParameterizedTest
    @ValueSource(
            strings = {
                "words.bin",
                "parts.bin",
                "parts-11.bin",
                "pairs.bin",
                "runs.bin",
                "one-line.bin",
                "parts-norms.ftz",
                "parts-uneven.ftz",
                "parts-cut.ftz",
                "words-cut.ftz",
                "many-labels.ftz",
                "many-labels-tree.ftz"
            })
    void shouldMatchFastTextPredictions(String name) throws IOException {
        FastTextClassifier model = FastTextClassifier.open(FastTextCases.file(name), MAX_MEMORY_BYTES);
        List<FastTextCases.Case> cases = FastTextCases.of(name);

        assertThat(cases).hasSizeGreaterThan(60);
        for (FastTextCases.Case testCase : cases) {
            FastTextClassifier.Prediction prediction =
                    model.predict(testCase.text()).orElse(new FastTextClassifier.Prediction(null, 0));
            assertThat(prediction.label())
                    .as("label of \"%s\"", testCase.text())
                    .isEqualTo(testCase.label());
            assertThat((double) prediction.probability())
                    .as("score of \"%s\"", testCase.text())
                    .isCloseTo(testCase.score(), within(1e-6));
        }
    }

    @Test
    void shouldPredictNothingWithoutKnownFeatures() throws IOException {
        assertThat(FastTextClassifier.open(FastTextCases.file("one-line.bin"), MAX_MEMORY_BYTES)
                        .predict(""))
                .isEmpty();
    }

    @Test
    void shouldIgnoreTextAfterALineFeed() throws IOException {
        FastTextClassifier model = FastTextClassifier.open(FastTextCases.file("parts.bin"), MAX_MEMORY_BYTES);

        assertThat(model.predict("钢铁 eta\n桥梁 аеион")).isEqualTo(model.predict("钢铁 eta"));
        assertThat(model.labels()).contains("en", "中文").doesNotContain("__label__en");
    }

    @Test
    void shouldBeThreadSafe() throws IOException {
        FastTextClassifier model = FastTextClassifier.open(FastTextCases.file("runs.bin"), MAX_MEMORY_BYTES);
        List<FastTextCases.Case> cases = FastTextCases.of("runs.bin");

        IntStream.range(0, 20 * cases.size()).parallel().forEach(i -> {
            FastTextCases.Case testCase = cases.get(i % cases.size());
            assertThat(model.predict(testCase.text()).map(FastTextClassifier.Prediction::label))
                    .as(testCase.text())
                    .hasValue(testCase.label());
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", " ", "a ", "é", "中", "</s> ", "__label__en ", "\u0000", "😀"})
    void shouldRunInLinearTimeOnARepeatedFragment(String fragment) throws IOException {
        String text = fragment.repeat(300_000);
        for (String name : List.of("runs.bin", "parts-cut.ftz")) {
            FastTextClassifier model = FastTextClassifier.open(FastTextCases.file(name), MAX_MEMORY_BYTES);
            assertWithinCpuTime(Duration.ofSeconds(20), () -> model.predict(text), name);
        }
    }

    @Test
    void shouldReportWhyAModelFileIsInvalid() throws IOException {
        byte[] valid = Files.readAllBytes(FastTextCases.file("parts.bin"));

        assertThatThrownBy(() -> open("text", "__label__en steel".getBytes(StandardCharsets.UTF_8)))
                .isInstanceOf(InvalidFastTextModel.class)
                .hasMessageStartingWith(folder.resolve("text") + ": it is not a fastText model");
        assertThatThrownBy(() -> open("empty", new byte[0])).hasMessageContaining("it is not a fastText model");
        assertThatThrownBy(() -> open("new", withIntAt(valid, VERSION_OFFSET, 13)))
                .hasMessageContaining("version 13");
        assertThatThrownBy(() -> open("loss", withIntAt(valid, LOSS_OFFSET, 5)))
                .hasMessageContaining("its loss has number 5");
        assertThatThrownBy(() -> open("long", withIntAt(valid, MAX_CHAR_NGRAM_OFFSET, 1000)))
                .hasMessageContaining("1000 characters");
        assertThatThrownBy(() -> open("kind", withIntAt(valid, MODEL_TYPE_OFFSET, 2)))
                .hasMessageContaining("word vectors");
        assertThatThrownBy(() -> FastTextClassifier.open(FastTextCases.file("vectors.bin"), MAX_MEMORY_BYTES))
                .hasMessageContaining("it has no labels");
        assertThatThrownBy(() -> FastTextClassifier.open(FastTextCases.file("parts.bin"), 1000))
                .hasMessageContaining("give more with -Xmx");
    }

    @ParameterizedTest
    @ValueSource(strings = {"parts.bin", "parts-cut.ftz", "many-labels.ftz"})
    void shouldRejectTruncatedFiles(String name) throws IOException {
        byte[] valid = Files.readAllBytes(FastTextCases.file(name));
        Random random = new Random(3);
        for (int round = 0; round < 200; round++) {
            int length = round < 100 ? round : random.nextInt(valid.length);
            assertThatThrownBy(() -> open("cut", Arrays.copyOf(valid, length)))
                    .as("%d bytes", length)
                    .isInstanceOf(InvalidFastTextModel.class);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"parts.bin", "pairs.bin", "parts-uneven.ftz", "parts-cut.ftz", "many-labels-tree.ftz"})
    void shouldRejectCorruptFilesOrStayInBounds(String name) throws IOException {
        byte[] valid = Files.readAllBytes(FastTextCases.file(name));
        Random random = new Random(5);
        for (int round = 0; round < 400; round++) {
            byte[] damaged = valid.clone();
            int maxOffset = round % 2 == 0 ? Math.min(2000, damaged.length) : damaged.length;
            for (int i = random.nextInt(4); i >= 0; i--) {
                damaged[random.nextInt(maxOffset)] = (byte) random.nextInt();
            }
            try {
                open("damaged-" + round, damaged).predict("钢铁 eta </s");
            } catch (InvalidFastTextModel e) {
                assertThat(e).hasMessageContaining("damaged-" + round + ": it");
            } catch (IllegalStateException e) {
                assertThat(e).hasMessageContaining("not finite");
            }
        }
    }

    private FastTextClassifier open(String name, byte[] content) throws IOException {
        return FastTextClassifier.open(Files.write(folder.resolve(name), content), MAX_MEMORY_BYTES);
    }

    private static byte[] withIntAt(byte[] valid, int offset, int value) {
        byte[] changed = valid.clone();
        ByteBuffer.wrap(changed).order(ByteOrder.LITTLE_ENDIAN).putInt(offset, value);
        return changed;
    }
}
