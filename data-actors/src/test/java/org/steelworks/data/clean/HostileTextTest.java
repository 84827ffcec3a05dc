package org.steelworks.data.clean;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.steelworks.text.CpuLimit.assertWithinCpuTime;

import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.testkit.Faults;
import org.steelworks.data.clean.recipe.OperatorRecipeReader;
import org.steelworks.data.clean.recipe.OperatorRegistry;
import org.steelworks.data.document.Document;

/** Tests that data-cleaning operators neither throw nor run slowly on malformed text. */
@Faults(53)
final class HostileTextTest {
    private static final String SPECIAL_CHARS =
            "&;#<>\u001B[m@.:/()-_ \n\r\t\u0000\u001A\uFFFD\uD800\uDC00wWaZ0Ãâ€œÂ©ÑРвЂ";

    private final OperatorRecipeReader reader = new OperatorRecipeReader(OperatorRegistry.standard());
    private final OperatorRecipe text = reader.bundled("steel-text");
    private final OperatorRecipe correctedRecipe = reader.bundled("steel-text-corrected");

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void shouldSurviveRandomUnicode(long seed) {
        Random random = new Random(seed);
        AtomicReference<String> context = new AtomicReference<>();
        assertWithinCpuTime(
                Duration.ofSeconds(30),
                () -> {
                    for (int round = 0; round < 400; round++) {
                        String input = randomText(random, random.nextInt(200));
                        for (Operator operator : Stream.of(text, correctedRecipe)
                                .flatMap(recipe -> recipe.operators().stream())
                                .toList()) {
                            context.set(operator.name() + ", seed " + seed + ", round " + round);
                            assertThatCode(() -> apply(operator, input))
                                    .as(context.get())
                                    .doesNotThrowAnyException();
                        }
                    }
                },
                context::get);
    }

    @ParameterizedTest
    @ValueSource(longs = {11, 12, 13})
    void shouldHandleLongRandomTextsInTime(long seed) {
        String input = randomText(new Random(seed), 300_000);
        // Milliseconds when linear; anything quadratic takes minutes.
        for (OperatorRecipe recipe : List.of(text, correctedRecipe)) {
            assertWithinCpuTime(Duration.ofSeconds(20), () -> recipe.run(new Document("x", 0, input)), "seed " + seed);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {21, 22})
    void shouldBeIdempotentIfDataJuicerIs(long seed) {
        Random random = new Random(seed);
        Mapper punctuation = (Mapper) Cases.operator("punctuation_normalization_mapper", "");
        Mapper fixUnicode = (Mapper) Cases.operator("fix_unicode_mapper", "");
        for (int round = 0; round < 400; round++) {
            String input = randomText(random, random.nextInt(60));
            String once = punctuation.map(input);
            assertThat(punctuation.map(once))
                    .as("seed %d round %d", seed, round)
                    .isSameAs(once);
            // The mapper repairs a single line without carriage returns until it reaches a fixed point.
            String line = fixUnicode.map(input.replaceAll("[\r\n\u2028\u2029<]", ""));
            if (line.indexOf('\n') < 0 && line.indexOf('<') < 0) {
                assertThat(fixUnicode.map(line))
                        .as("seed %d round %d", seed, round)
                        .isSameAs(line);
            }
        }
    }

    private static Object apply(Operator operator, String input) {
        if (operator instanceof Mapper mapper) {
            return mapper.map(input);
        }
        return operator instanceof Deduplicator deduplicator
                ? deduplicator.signature(input)
                : ((Filter) operator).evaluate(input);
    }

    private static String randomText(Random random, int length) {
        List<int[]> blocks = List.of(
                new int[] {0, 0x80},
                new int[] {0x80, 0x250},
                new int[] {0x370, 0x530},
                new int[] {0x2000, 0x2600},
                new int[] {0x4E00, 0xA000},
                new int[] {0xD800, 0xE000},
                new int[] {0xF900, 0x10000},
                new int[] {0x10000, 0x110000});
        StringBuilder out = new StringBuilder(length);
        for (int i = 0; i < length; i++) {
            if (random.nextInt(3) == 0) {
                out.append(SPECIAL_CHARS.charAt(random.nextInt(SPECIAL_CHARS.length())));
            } else {
                int[] block = blocks.get(random.nextInt(blocks.size()));
                out.appendCodePoint(block[0] + random.nextInt(block[1] - block[0]));
            }
        }
        return out.toString();
    }
}
