package org.steelworks.ops.serve;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.steelworks.eval.inference.Detokenizer;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.TopLogProbs;
import org.steelworks.text.tokens.Tokenizer;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ChoiceTest {
    private static final int TRIALS = 10_000;
    private static final char REPLACEMENT = '\uFFFD';

    private static final String SAMPLE = "灯塔🗼在海边,ein Leuchtturm 👩‍👩‍👧 é 𝄞 ends here.";

    private Tokenizer tokenizer;

    @BeforeAll
    void open() throws IOException {
        // This tokenizer's tokens often end in the middle of a character.
        tokenizer = Tokenizer.open(
                Path.of(System.getProperty("steel.home"), "data-actors/src/main/resources/quickstart/tokenizer"));
    }

    @AfterAll
    void close() {
        tokenizer.close();
    }

    /** Records the emitted deltas. */
    private static final class DeltaRecorder implements Choice.Listener {
        private final List<String> texts = new ArrayList<>();
        private final List<OutputToken> tokens = new ArrayList<>();
        private String reason;

        @Override
        public void onText(int choice, String text, List<OutputToken> newTokens) {
            texts.add(text);
            tokens.addAll(newTokens);
        }

        @Override
        public void reasoning(int choice, String text) {
            throw new AssertionError("reasoning was not asked for");
        }

        @Override
        public void call(int choice, AnswerFormat.ToolCall call) {
            throw new AssertionError("a choice finds no calls by itself");
        }

        @Override
        public void end(int choice, String finishReason) {
            reason = finishReason;
        }

        @Override
        public void fail(RuntimeException cause) {
            throw cause;
        }
    }

    private int[] randomTokens(Random random) {
        int end = SAMPLE.offsetByCodePoints(0, 1 + random.nextInt(30));
        int[] ids = random.nextBoolean()
                ? tokenizer.encode(SAMPLE.substring(0, end))
                : random.ints(random.nextInt(12), 0, 4093).toArray();
        for (int i = 0; i < ids.length; i++) {
            if (random.nextInt(10) == 0) {
                ids[i] = random.nextInt(4093);
            }
        }
        return ids;
    }

    @Test
    void shouldEmitDeltasThatJoinToTheTextBeforeTheStopString() {
        Random random = new Random(11);
        int stopped = 0;
        for (int trial = 0; trial < TRIALS; trial++) {
            int[] ids = randomTokens(random);
            String fullText = tokenizer.decode(ids, true);
            List<String> stopStrings = new ArrayList<>();
            if (fullText.length() > 3 && random.nextInt(3) == 0) {
                int from = random.nextInt(fullText.length() - 2);
                stopStrings.add(fullText.substring(from, from + 1 + random.nextInt(2)));
            }
            DeltaRecorder deltas = new DeltaRecorder();
            Choice choice = new Choice(
                    0,
                    tokenizer,
                    trial % 2 == 0 ? Detokenizer.forContinuation(tokenizer) : new Detokenizer(tokenizer, true),
                    Set.of(4095),
                    Set.of(),
                    stopStrings,
                    true,
                    Optional.empty(),
                    deltas);
            boolean continues = true;
            for (int i = 0; i < ids.length && continues; i++) {
                continues = choice.onToken(
                        new Completion.Token(ids[i], Optional.of(new TopLogProbs(-1, new int[0], new double[0]))));
            }
            choice.onEnd(continues ? Completion.FinishReason.LENGTH : Completion.FinishReason.LISTENER);

            String expected =
                    stopStrings.isEmpty() ? fullText : fullText.substring(0, fullText.indexOf(stopStrings.get(0)));
            String emitted = String.join("", deltas.texts);
            assertThat(emitted).isEqualTo(expected);
            assertThat(deltas.reason).isEqualTo(stopStrings.isEmpty() ? "length" : "stop");
            // Streaming must not add replacement characters that the full decoding lacks.
            assertThat(deltas.texts.stream()
                            .mapToLong(ChoiceTest::countReplacements)
                            .sum())
                    .isEqualTo(countReplacements(expected));
            assertThat(deltas.tokens).hasSizeLessThanOrEqualTo(choice.tokens());
            if (stopStrings.isEmpty()) {
                assertThat(deltas.tokens).hasSize(ids.length);
            }
            int length = emitted.codePointCount(0, emitted.length());
            assertThat(deltas.tokens).allMatch(token -> token.offset() <= length);
            stopped += stopStrings.isEmpty() ? 0 : 1;
        }
        assertThat(stopped).isBetween(TRIALS / 10, TRIALS / 2);
    }

    private static long countReplacements(String text) {
        return text.chars().filter(character -> character == REPLACEMENT).count();
    }
}
