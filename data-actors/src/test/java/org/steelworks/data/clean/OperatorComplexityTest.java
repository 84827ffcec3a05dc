package org.steelworks.data.clean;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.steelworks.data.clean.recipe.OperatorRecipeReader;
import org.steelworks.data.clean.recipe.OperatorRegistry;

/**
 * Checks that operators run in roughly linear time, by comparing this thread's CPU time per character on a short and a
 * long version of each text. The work cannot be counted instead, because much of it is in the JDK's string methods.
 */
final class OperatorComplexityTest {
    private static final ThreadMXBean CLOCK = ManagementFactory.getThreadMXBean();

    /** An operator that handles this length within {@code FAST_THRESHOLD_NS} is assumed to be linear. */
    private static final int INITIAL_LENGTH = 1 << 15;

    private static final long FAST_THRESHOLD_NS = 500_000;

    /** How many times longer the long text is. A quadratic operator's cost per character grows by this factor. */
    private static final int LENGTH_RATIO = 64;
    /**
     * The limit on the growth of the cost per character, which corresponds to an exponent of 1.5. A measurement must be
     * wrong by a factor of 8 to confuse linear and quadratic growth. Shared cores and caches cause about 2.
     */
    private static final double MAX_GROWTH = 8;

    private static final int MAX_ATTEMPTS = 3;

    /** Measurements this long are not dominated by timing noise. */
    private static final long MIN_RELIABLE_NS = 200_000_000;

    private static final int SHORT_RUNS = 16;
    private static final long SEED = Long.getLong("steel.seed", 31);

    /** Each operator is tested on every Nth fragment and on a mix of all. Set this to 1 to test every fragment. */
    private static final int STRIDE = Integer.getInteger("steel.growth.stride", 6);

    /** Fragments that are repeated to build worst-case inputs of any length. */
    private static final List<String> FRAGMENTS = List.of(
            // bytes and characters
            "a",
            "中",
            "😀",
            "\uD83D",
            "\uDE00",
            "\u0301",
            "\u1100",
            "가\u11A8",
            "e\u0301\u0327",
            "\u00A0",
            "\0",
            "\u001A",
            "\uFFFD",
            "\r",
            "\r\n",
            "\n",
            " ",
            "\t\u3000",
            "\u2028",
            "Σ",
            "İ",
            "ẞ",
            // email and IP addresses
            "@",
            "a@",
            "a.a@",
            "a@a.",
            "a@.a",
            "a@a.a",
            "1.",
            "1.1.1.",
            "255.255.255.",
            "1:",
            "f:f:f:f:f:f:f:",
            "١.",
            // links
            "a:",
            "ab:",
            "ab:c",
            "ab:c(",
            "ab:(",
            "ab:c((d)",
            "www.",
            "www.(",
            "w",
            "a.",
            "a.co/",
            "a-",
            "http://",
            "http://a/(",
            "http://(",
            "http:///",
            "x.com/(((",
            "(",
            ")",
            "(a(b",
            "(a(b)",
            // HTML
            "<",
            "<a",
            "<a ",
            "<a b=",
            "<a b='",
            "<a b=\"",
            "</",
            "</a",
            "</a>",
            "<!",
            "<!-",
            "<!--",
            "<!-->",
            "<!DOCTYPE ",
            "<![CDATA[",
            "<?",
            "<a>",
            "<b><i>",
            "<b><p>",
            "<b></p>",
            "<a><p></a>",
            "<i><p><b></i></p></b>",
            "<table>",
            "<table><b>",
            "<table><tr><td>",
            "<table>x",
            "<table><a>1<p>2</a>3</p>",
            "<select>",
            "<template>",
            "<svg>",
            "<svg><p>",
            "<math><mi>",
            "<form>",
            "<li>",
            "<li><ul>",
            "<dd><dt>",
            "<p>",
            "<div>",
            "<script>",
            "<script><!--",
            "<textarea>",
            "<textarea></",
            "<title></title",
            "<plaintext>",
            "<frameset>",
            "<button>",
            "<option>",
            "<h1>",
            "<nobr>",
            "<ruby><rt>",
            "<br>",
            "<font size=1>",
            "<applet>",
            "<body a=b>",
            "<html c=d>",
            "<p a a a>",
            "<a href=x>y</a>",
            "&",
            "&a",
            "&amp",
            "&amp;",
            "&ampamp;",
            "&#",
            "&#1",
            "&#x",
            "&notit",
            "&NotEqualTilde;",
            "&lt;p&gt;",
            "&lt;lt;",
            // mojibake
            "Ã",
            "Ã ",
            "Ã©",
            "â€",
            "â€œ",
            "â€œ ",
            "ÃƒÂ",
            "Ð",
            "Р",
            "вЂ",
            "é\uFFFD",
            "Â ",
            "\u0091",
            "Ã\u00AD\u00A0",
            "ˆ",
            "㎜",
            // code comments and LaTeX macros
            "/*",
            "*/",
            "/* copyright */",
            "//",
            "--\n",
            "#\n",
            "\\def",
            "\\def ",
            "\\def\\a{",
            "\\def\\a{b}\n",
            "\\def\\a{\\a}\n",
            "\\newcommand{\\a}{",
            "\\newcommand{\\a}{b}\n",
            "\\a",
            "\\newcommand*",
            // sentences
            ". ",
            "...... ",
            "。”",
            "…",
            "\u201D.",
            "“",
            "!?",
            "a. b. ",
            "甲。",
            "x\n",
            "1. ",
            // code and formulas
            "`",
            "``a",
            "$a ",
            "\\[",
            "```\n",
            "  a = 1;\n",
            // ANSI escape sequences
            "\u001B",
            "\u001B[",
            "\u001B[1;",
            "\u001B[m");

    static Stream<Arguments> operators() {
        OperatorRecipeReader reader = new OperatorRecipeReader(OperatorRegistry.standard());
        Map<String, Operator> steelLlmOperators = new LinkedHashMap<>();
        for (String recipe : List.of("steel-text", "steel-code")) {
            reader.bundled(recipe)
                    .operators()
                    .forEach(operator -> steelLlmOperators.putIfAbsent(operator.name(), operator));
        }
        List<Operator> operators = new ArrayList<>(steelLlmOperators.values());
        reader.bundled("steel-text-corrected").operators().stream()
                .filter(operator ->
                        !(operator instanceof Filter) || operator.name().startsWith("special"))
                .forEach(operators::add);
        operators.add(Cases.operator("document_deduplicator", "{lowercase: true, ignore_non_character: true}"));
        operators.add(Cases.operator("document_minhash_deduplicator", "{num_permutations: 16}"));
        operators.add(Cases.operator("document_simhash_deduplicator", "{tokenization: punctuation}"));
        operators.add(Cases.operator("document_simhash_deduplicator", "{tokenization: character}"));
        operators.add(
                Cases.operator("remove_repeat_sentences_mapper", "{lowercase: true, ignore_special_character: false}"));
        operators.add(Cases.operator("fix_unicode_mapper", "{normalization: NFKD}"));
        return operators.stream().map(operator -> Arguments.of(operator.name(), operator));
    }

    @ParameterizedTest
    @MethodSource("operators")
    void shouldRunInLinearTimeOnRepeatedFragments(String name, Operator operator) {
        for (int i = Math.floorMod(name.hashCode(), STRIDE); i < FRAGMENTS.size(); i += STRIDE) {
            String fragment = FRAGMENTS.get(i);
            assertLinearGrowth(name + " of " + fragment, operator, length -> repeated(fragment, length));
        }
    }

    @ParameterizedTest
    @MethodSource("operators")
    void shouldRunInLinearTimeOnVariedText(String name, Operator operator) {
        assertLinearGrowth(name + " of different words", operator, OperatorComplexityTest::differentWords);
        assertLinearGrowth(name + " of different macros", operator, OperatorComplexityTest::differentMacros);
        assertLinearGrowth(name + " of different tags", operator, OperatorComplexityTest::differentTags);
        assertLinearGrowth(
                name + " of fragments with -Dsteel.seed=" + SEED, operator, OperatorComplexityTest::randomFragments);
        assertLinearGrowth(name + " of a deep nest", operator, n -> "<div>".repeat(n / 11) + "</div>".repeat(n / 11));
        assertLinearGrowth(name + " of brackets", operator, n -> "ab:c" + "(".repeat(n / 2) + ")".repeat(n / 2));
        assertLinearGrowth(name + " of one long line", operator, n -> "x".repeat(n) + "\n");
    }

    private static String repeated(String fragment, int length) {
        return fragment.repeat(Math.max(1, length / fragment.length()));
    }

    private static String differentWords(int length) {
        StringBuilder text = new StringBuilder(length);
        for (int i = 0; text.length() < length; i++) {
            text.append(Integer.toString(i, 36)).append(i % 10 == 9 ? ". " : " ");
        }
        return text.toString();
    }

    /** Builds a text that defines 200 macros and uses them repeatedly. */
    private static String differentMacros(int length) {
        StringBuilder text = new StringBuilder(length);
        for (int i = 0; i < 200; i++) {
            text.append("\\def\\m").append(i).append("{v}\n");
        }
        while (text.length() < length) {
            text.append("\\m").append(text.length() % 300).append(' ');
        }
        return text.toString();
    }

    private static String differentTags(int length) {
        StringBuilder text = new StringBuilder(length);
        for (int i = 0; text.length() < length; i++) {
            text.append("<b").append(i % 3 == 0 ? "" : Integer.toString(i, 36)).append("><p>x</b>");
        }
        return text.toString();
    }

    private static String randomFragments(int length) {
        Random random = new Random(SEED);
        StringBuilder text = new StringBuilder(length);
        while (text.length() < length) {
            text.append(FRAGMENTS.get(random.nextInt(FRAGMENTS.size())));
        }
        return text.toString();
    }

    @Test
    void shouldDetectAQuadraticOperator() {
        Operator quadratic = new Mapper() {
            @Override
            public String name() {
                return "quadratic";
            }

            @Override
            public String map(String text) {
                int hash = 0;
                for (int start = 0; start < text.length(); start += 32) {
                    for (int i = start; i < text.length(); i++) {
                        hash = 31 * hash + text.charAt(i);
                    }
                }
                return hash == 0 ? "" : text;
            }
        };
        assertThat(growth(quadratic, length -> "a".repeat(length))).isGreaterThan(MAX_GROWTH);
    }

    /** Generates a text of approximately the given length. */
    private interface TextGenerator {
        String generate(int length);
    }

    private static void assertLinearGrowth(String description, Operator operator, TextGenerator generator) {
        assertThat(growth(operator, generator)).as(description).isLessThan(MAX_GROWTH);
    }

    /**
     * Returns how much more a character costs in a long text than in a short one, or 0 if the operator is fast. High growth
     * in short timings may be noise, so it is measured again on longer texts.
     */
    private static double growth(Operator operator, TextGenerator generator) {
        if (measureCpuNs(operator, generator.generate(INITIAL_LENGTH)) < FAST_THRESHOLD_NS) {
            return 0;
        }
        double growth = Double.MAX_VALUE;
        long longerNs = 0;
        for (int length = 4 * INITIAL_LENGTH; growth >= MAX_GROWTH && longerNs < MIN_RELIABLE_NS; length *= 4) {
            String shorter = generator.generate(length / LENGTH_RATIO);
            String longer = generator.generate(length);
            // The first attempt also warms up the JIT compiler.
            for (int attempt = 0; attempt < MAX_ATTEMPTS && growth >= MAX_GROWTH; attempt++) {
                longerNs = measureCpuNs(operator, longer);
                long shorterNs = Long.MAX_VALUE;
                for (int run = 0; run < SHORT_RUNS; run++) {
                    shorterNs = Math.min(shorterNs, measureCpuNs(operator, shorter));
                }
                growth = (double) longerNs / shorterNs / LENGTH_RATIO;
            }
        }
        return growth;
    }

    private static long measureCpuNs(Operator operator, String text) {
        // Some operators remember their analysis of the last text.
        apply(operator, "another text");
        long beforeNs = CLOCK.getCurrentThreadCpuTime();
        apply(operator, text);
        return Math.max(1, CLOCK.getCurrentThreadCpuTime() - beforeNs);
    }

    private static Object apply(Operator operator, String input) {
        if (operator instanceof Mapper mapper) {
            return mapper.map(input);
        }
        return operator instanceof Deduplicator deduplicator
                ? deduplicator.signature(input)
                : ((Filter) operator).evaluate(input);
    }
}
