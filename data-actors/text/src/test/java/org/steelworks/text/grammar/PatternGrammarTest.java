package org.steelworks.text.grammar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.TextNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests constrained decoding of the JSON Schema {@code pattern} keyword, with {@link Pattern} as the reference. */
class PatternGrammarTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final long SEED = Long.getLong("steel.seed", 1);
    private static final TokenTrie BYTE_VOCABULARY = new TokenTrie(
            IntStream.range(0, 256).mapToObj(value -> new byte[] {(byte) value}).toList());

    private final Random random = new Random(SEED);

    private static Automaton automaton(String pattern, int minLength, int maxLength) {
        return new Automaton(
                new SchemaCompiler()
                        .compile(JSON.createObjectNode()
                                .put("pattern", pattern)
                                .put("minLength", minLength)
                                .put("maxLength", maxLength)),
                BYTE_VOCABULARY);
    }

    private String generate(Automaton automaton) throws IOException {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        Automaton.State state = automaton.start();
        while (!state.mustEnd()) {
            int[] allowed = automaton.tokenMask(state).stream().toArray();
            assertThat(allowed)
                    .as("the bytes after %s, -Dsteel.seed=%d", text, SEED)
                    .isNotEmpty();
            byte[] next = {(byte) allowed[random.nextInt(allowed.length)]};
            text.writeBytes(next);
            state = automaton.advance(state, next).orElseThrow();
        }
        return JSON.readTree(text.toByteArray()).textValue();
    }

    private String pick(String... options) {
        return options[random.nextInt(options.length)];
    }

    /**
     * Generates a random regex. Repeated groups contain no anchors, because Java ends a repetition at its first empty
     * match.
     */
    private String randomPattern(int depth, boolean anchors) {
        return switch (depth == 0 ? 0 : random.nextInt(6)) {
            case 0 ->
                anchors && random.nextInt(3) == 0
                        ? pick("^", "$")
                        : pick("a", "b", "1", ".", "\\d", "\\D", "[ab]", "[^a]", "");
            case 1, 2 -> randomPattern(depth - 1, anchors) + randomPattern(depth - 1, anchors);
            case 3 -> "(" + randomPattern(depth - 1, anchors) + "|" + randomPattern(depth - 1, anchors) + ")";
            default ->
                "(?:" + randomPattern(depth - 1, false) + ")"
                        + pick("*", "+", "?", "+?", "{0}", "{2}", "{2,}", "{0,2}", "{1,3}");
        };
    }

    @Test
    void shouldAgreeWithJavaOnRandomPatterns() throws IOException {
        List<String> texts = new ArrayList<>(List.of(""));
        for (int i = 0; texts.get(i).length() < 4; i++) {
            for (String next : List.of("a", "b", "1")) {
                texts.add(texts.get(i) + next);
            }
        }
        int patterns = Integer.getInteger("steel.patterns", 300);
        int tooLarge = 0;
        for (int i = 0; i < patterns; i++) {
            String pattern = pick("^", "^", "") + randomPattern(4, true) + pick("$", "$", "");
            Pattern reference = Pattern.compile(pattern);
            int minLength = random.nextInt(3);
            int maxLength = minLength + random.nextInt(3);
            String label = pattern + " with " + minLength + " to " + maxLength + " characters, -Dsteel.seed=" + SEED;
            List<String> expected = texts.stream()
                    .filter(text -> text.length() >= minLength && text.length() <= maxLength)
                    .filter(reference.asPredicate())
                    .toList();
            Automaton automaton;
            try {
                automaton = automaton(pattern, minLength, maxLength);
            } catch (RefusedSchema e) {
                if (e.getMessage().contains("too large")) {
                    tooLarge++;
                } else {
                    assertThat(e).as(label).hasMessageContaining("unsatisfiable");
                    assertThat(expected).as(label).isEmpty();
                }
                continue;
            }
            assertThat(expected).as(label).isNotEmpty();
            assertThat(texts.stream()
                            .filter(text -> automaton.matches('"' + text + '"'))
                            .toList())
                    .as(label)
                    .isEqualTo(expected);
            assertThat(generate(automaton)).as(label).containsPattern(reference);
        }
        // An unanchored pattern with counted repetitions can need exponentially many states. Rejections for size must
        // stay rare.
        assertThat(tooLarge).isLessThanOrEqualTo(patterns / 1000);
    }

    /** The patterns with look-ahead are those of zod 4.1 and Pydantic 2.12. */
    @ParameterizedTest
    @CsvSource(
            delimiterString = " ~ ",
            quoteCharacter = '`',
            value = {
                "^(?!\\.)(?!.*\\.\\.)([A-Za-z0-9_'+\\-\\.]*)[A-Za-z0-9_+-]@([A-Za-z0-9][A-Za-z0-9\\-]*\\.)+[A-Za-z]{2,}$ ~ a.b@c.org",
                "^P(?:(\\d+W)|(?!.*W)(?=\\d|T\\d)(\\d+Y)?(\\d+M)?(\\d+D)?(T(?=\\d)(\\d+H)?(\\d+M)?(\\d+([.,]\\d+)?S)?)?)$ ~ P2DT3H",
                "^(?=.{1,253}\\.?$)[a-zA-Z0-9](?:[a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?(?:\\.[a-zA-Z0-9](?:[-0-9a-zA-Z]{0,61}[0-9a-zA-Z])?)*\\.?$ ~ a-b.org",
                "^(?!^[-+.]*$)[+-]?0*\\d*\\.?\\d*$ ~ -12.50",
                "^(?!^[-+.]*$)[+-]?0*\\d*\\.?\\d{0,2}0*$ ~ 0.25",
                "^(?!^[-+.]*$)[+-]?0*(?:\\d{0,5}|(?=[\\d.]{1,6}0*$)\\d*\\.\\d*0*$) ~ 0.12345",
                "^(?!^[-+.]*$)[+-]?0*(?:\\d{0,3}|(?=[\\d.]{1,6}0*$)\\d{0,3}\\.\\d{0,2}0*$) ~ 123.45",
                "^[\\u4e00-\\u9fa5]+[à-ž][\\uD83D\\uDE00-\\x{1F64F}]$ ~ 中文é😀",
                "^[\"\\\\\\t\\x01/]+$ ~ \"\\/",
                "^[^\\W\\d]\\s\\S\\W\\D.[\\w.-]$ ~ a é!中😀-",
                "(?i)\\A(?<name>ab)[^c]\\z ~ aBD",
                "^\\p{Lt}(\\d(,|$))+$ ~ ǅ1,2",
            })
    void shouldGenerateOnlyMatches(String pattern, String example) throws IOException {
        Automaton automaton = automaton(pattern, 0, 12);

        assertThat(automaton.matches(TextNode.valueOf(example).toString())).isTrue();
        for (int i = 0; i < 200; i++) {
            assertThat(generate(automaton))
                    .matches(pattern)
                    .matches(Pattern.compile(pattern, Pattern.UNICODE_CHARACTER_CLASS));
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiterString = " ~ ",
            value = {
                "^(?=.*\\d).{8,}$ ~ look-around",
                "^(?!\\.)(?!.*\\.\\.)(?!admin)\\w+@x$ ~ look-around",
                "(?<!a)b ~ look-around",
                "\\bword ~ look-around",
                "(a)\\1 ~ back-reference",
                "(?m)^a ~ flag",
                "[[:alpha:]] ~ read differently",
                "^(a|b)*a(a|b){30}$ ~ too large",
                "((a{1000}){1000}){1000} ~ too large",
                "a{99999999999999999999} ~ too large",
                "(a ~ is missing",
                "a) ~ closes no group",
                "[a ~ ends within",
                "[z-a] ~ out of order",
                "a** ~ repeats nothing",
                "\\p{Nothing} ~ unknown",
            })
    void shouldReportARejectedPatternWithTheReason(String pattern, String reason) {
        assertThatThrownBy(() -> automaton(pattern, 0, 100))
                .isInstanceOf(RefusedSchema.class)
                .hasMessageContainingAll(pattern, reason);
    }

    @Test
    void shouldRefuseLongAndDeepPatternsWithAShortMessage() {
        for (String pattern : List.of("a".repeat(100_000), "(".repeat(2000) + ")".repeat(2000), "a?".repeat(2000))) {
            assertThatThrownBy(() -> automaton(pattern, 0, 100))
                    .message()
                    .contains("too large")
                    .hasSizeLessThan(500);
        }
    }
}
