package org.steelworks.text.tokens;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.text.Goldens;
import org.steelworks.text.bpe.WordSplit;

/**
 * Compares the built-in encoder with Hugging Face tokenizers on random texts. {@code -Dsteel.fuzz.texts=N} sets the
 * number of texts per tokenizer (default {@value #TEXTS}), and {@code -Dsteel.seed=S} sets the seed.
 */
class EngineParityTest {
    private static final int TEXTS = 1500;
    private static final long SEED = Long.getLong("steel.seed", 20_240_917);

    @RegisterExtension
    static final TestExecutionExceptionHandler REPORT_SEED = (test, failure) -> {
        throw new AssertionError("with -Dsteel.seed=" + SEED + ": " + failure.getMessage(), failure);
    };

    @TempDir
    private Path folder;

    @Test
    void matchesForEveryPreTokenizerRegex() throws IOException {
        for (WordSplit split : WordSplit.values()) {
            assertParityOnRandomTexts(TestTokenizerDefinitions.tiny(split), List.of("hello", "hehell", "lll"));
        }
    }

    @Test
    void matchesForTheQuickstartTokenizer() throws IOException {
        assertParityOnRandomTexts(
                TestTokenizerDefinitions.quickstart(), List.of("经验", "tokenizer", "def f(x):\n    return x\n"));
    }

    @Test
    void matchesForPythiaWithWhitespaceAddedTokens() throws IOException {
        assertParityOnRandomTexts(
                TestTokenizerDefinitions.pythia(), List.of("  ", "                         ", "<|padding|>"));
    }

    @Test
    @Tag("goldens")
    void matchesForTheQwenTokenizer() throws IOException {
        assertParityOnRandomTexts(
                (ObjectNode) Goldens.json("tokenizer/tokenizer.json"), List.of("你好", "自然语言处理", "import os\n"));
    }

    @Test
    void matchesWithAddPrefixSpace() throws IOException {
        ObjectNode perWordPrefix = TestTokenizerDefinitions.tiny();
        ((ObjectNode) perWordPrefix.at("/pre_tokenizer/pretokenizers/1")).put("add_prefix_space", true);
        assertParityOnRandomTexts(perWordPrefix, List.of());
        ObjectNode perTextPrefix = TestTokenizerDefinitions.tiny();
        perTextPrefix.putNull("normalizer");
        TestTokenizerDefinitions.byteLevel(perTextPrefix.putObject("pre_tokenizer"))
                .put("add_prefix_space", true);
        assertParityOnRandomTexts(perTextPrefix, List.of("<|im_end|> "));
    }

    @Test
    void matchesWithIgnoreMerges() throws IOException {
        ObjectNode definition = TestTokenizerDefinitions.tiny(WordSplit.LLAMA3);
        ObjectNode model = (ObjectNode) definition.path("model");
        model.put("ignore_merges", true);
        ((ObjectNode) model.path("vocab")).put("Ġlll", 259).put("eee", 260).put("ä¸Ń", 261);
        renumber(definition, 262);
        assertParityOnRandomTexts(definition, List.of(" lll", "eee", "中", "lll", "hell"));
    }

    /** Uses merges that produce long tokens and long merge queues. */
    @Test
    void matchesOnLongWords() throws IOException {
        ObjectNode definition = doublingMergesTokenizer();
        assertParity(
                definition,
                List.of("a".repeat(95), "a".repeat(96), "a".repeat(97), "a".repeat(5000), "a".repeat(100_000)));
        Random random = new Random(SEED);
        List<String> texts = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            StringBuilder text = new StringBuilder();
            int length = 2 + random.nextInt(400);
            while (text.length() < length) {
                text.append("ab".charAt(random.nextInt(2)));
            }
            texts.add(text.toString());
        }
        assertParity(definition, texts);
    }

    @Test
    void matchesWithRandomAddedTokenFlags() throws IOException {
        List<String> contents = List.of("<m>", "m", " ", "\n", "é", "e\u0301", "<m><m>", "words", "字", "  x");
        Random random = new Random(SEED);
        for (int round = 0; round < 20; round++) {
            ObjectNode definition = TestTokenizerDefinitions.tiny(WordSplit.values()[round % 3]);
            if (round % 4 == 0) {
                definition.putNull("normalizer");
            }
            ArrayNode added = definition.putArray("added_tokens");
            for (String content : contents) {
                if (random.nextInt(3) > 0) {
                    ObjectNode token = TestTokenizerDefinitions.addSpecialToken(added, 0, content);
                    boolean rstrip = random.nextInt(3) == 0;
                    // The library aborts the process if another token has already consumed a whitespace token that has
                    // lstrip.
                    boolean lstrip = random.nextInt(3) == 0 && (rstrip || !content.isBlank());
                    token.put("single_word", random.nextInt(3) == 0).put("lstrip", lstrip);
                    token.put("rstrip", rstrip).put("normalized", random.nextBoolean());
                    token.put("special", random.nextBoolean());
                }
            }
            renumber(definition, TinyTokenizer.HELL + 1);
            assertParityOnRandomTexts(definition, contents, TEXTS / 5);
        }
    }

    /** Checks which characters count as word characters, and so prevent a single_word token from matching. */
    @Test
    void matchesOnWordBoundariesOfSingleWordTokens() throws IOException {
        ObjectNode definition = TestTokenizerDefinitions.tiny();
        definition.putNull("normalizer");
        ArrayNode added = definition.putArray("added_tokens");
        TestTokenizerDefinitions.addSpecialToken(added, TinyTokenizer.HELL + 1, "<m>")
                .put("single_word", true);
        List<String> texts = new ArrayList<>();
        StringBuilder text = new StringBuilder();
        for (int codePoint = 0; codePoint <= 0x1FFFF; codePoint++) {
            // A sample is enough for ideographs, syllables and sparsely assigned planes.
            boolean inUniformBlock =
                    (codePoint > 0x3400 && codePoint < 0x9FFF) || (codePoint > 0xAC00 && codePoint < 0xF8FF);
            boolean isSubsampled = inUniformBlock || codePoint > 0x12FFF;
            if (!isSubsampled || (codePoint % 64 == 0 && !Character.isSurrogate((char) codePoint))) {
                text.appendCodePoint(codePoint)
                        .append("<m> <m>")
                        .appendCodePoint(codePoint)
                        .append(' ');
            }
            if (text.length() > 20_000) {
                texts.add(text.toString());
                text.setLength(0);
            }
        }
        assertParity(definition, texts);
    }

    @Test
    void matchesWhenDecodingRandomIds() throws IOException {
        for (ObjectNode definition : List.of(
                TestTokenizerDefinitions.tiny(),
                TestTokenizerDefinitions.pythia(),
                TestTokenizerDefinitions.quickstart())) {
            Random random = new Random(SEED);
            try (Tokenizer builtIn = openBuiltIn(definition);
                    HuggingFaceEngine library = library(definition)) {
                for (int i = 0; i < TEXTS; i++) {
                    int[] ids = new int[random.nextInt(30)];
                    for (int k = 0; k < ids.length; k++) {
                        // Most tokens that are partial characters have low IDs.
                        ids[k] = random.nextInt(random.nextBoolean() ? 300 : builtIn.largestId() + 10);
                    }
                    boolean skipSpecialTokens = random.nextBoolean();
                    assertThat(builtIn.decode(ids, skipSpecialTokens))
                            .isEqualTo(library.decode(ids, skipSpecialTokens));
                }
            }
        }
    }

    /**
     * Numbers the added tokens as the library does: with the vocabulary's ID if there is one, and otherwise
     * consecutively from {@code first}.
     */
    private static void renumber(ObjectNode definition, int first) {
        int next = Math.max(first, definition.at("/model/vocab").size());
        for (var token : definition.path("added_tokens")) {
            String content = token.path("content").asText();
            int existingId =
                    definition.path("model").path("vocab").path(content).asInt(-1);
            ((ObjectNode) token).put("id", existingId >= 0 ? existingId : next++);
        }
    }

    /** A tokenizer whose merges double "a" up to 64 characters, with merges that involve "b" ranked in between. */
    private static ObjectNode doublingMergesTokenizer() {
        ObjectNode definition = TestTokenizerDefinitions.tiny();
        ObjectNode vocabulary = (ObjectNode) definition.at("/model/vocab");
        ArrayNode merges = ((ObjectNode) definition.path("model")).putArray("merges");
        String longest = "a";
        int id = TinyTokenizer.HELL + 1;
        for (int i = 0; i < 6; i++) {
            vocabulary.put(longest + "b", id++).put(longest + longest, id++);
            merges.add(longest + " b").add(longest + " " + longest);
            longest += longest;
        }
        vocabulary.put("ba", id++).put("bba", id);
        merges.insert(3, "b a").add("b ba");
        definition.putArray("added_tokens");
        return definition;
    }

    private void assertParityOnRandomTexts(ObjectNode definition, List<String> extraSnippets) throws IOException {
        assertParityOnRandomTexts(definition, extraSnippets, Integer.getInteger("steel.fuzz.texts", TEXTS));
    }

    private void assertParityOnRandomTexts(ObjectNode definition, List<String> extraSnippets, int count)
            throws IOException {
        HostileTexts texts = new HostileTexts(SEED, extraSnippets);
        List<String> batch = new ArrayList<>();
        try (Tokenizer builtIn = openBuiltIn(definition);
                HuggingFaceEngine library = library(definition)) {
            for (int i = 0; i < count; i++) {
                String text = texts.next();
                assertParity(builtIn, library, text);
                batch.add(text);
            }
            // Encode again, so that the words come from the cache.
            for (String text : batch.subList(0, Math.min(200, batch.size()))) {
                assertParity(builtIn, library, text);
            }
        }
    }

    private void assertParity(ObjectNode definition, List<String> texts) throws IOException {
        try (Tokenizer builtIn = openBuiltIn(definition);
                HuggingFaceEngine library = library(definition)) {
            for (String text : texts) {
                assertParity(builtIn, library, text);
            }
        }
    }

    private static void assertParity(Tokenizer builtIn, HuggingFaceEngine library, String text) {
        int[] ids = builtIn.encode(text);
        assertThat(ids).as(() -> "ids of " + escaped(text)).isEqualTo(library.encode(text));
        assertThat(builtIn.decode(ids, false)).isEqualTo(library.decode(ids, false));
        assertThat(builtIn.decode(ids, true)).isEqualTo(library.decode(ids, true));
    }

    private static String escaped(String text) {
        StringBuilder escaped = new StringBuilder();
        text.chars().forEach(c -> escaped.append(c >= ' ' && c < 0x7F ? "" + (char) c : String.format("\\u%04X", c)));
        return escaped.toString();
    }

    private Tokenizer openBuiltIn(ObjectNode definition) throws IOException {
        Tokenizer tokenizer = Tokenizer.open(TestTokenizerDefinitions.write(definition, folder.resolve("own")));
        assertThat(tokenizer.engine()).contains("our encoder");
        return tokenizer;
    }

    private static HuggingFaceEngine library(ObjectNode definition) throws IOException {
        HuggingFaceEngine.Definition json = () -> Goldens.JSON.writeValueAsString(definition);
        return HuggingFaceEngine.load(json, json, "reference");
    }
}
