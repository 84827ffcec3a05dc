package org.steelworks.text.tokens;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.text.Goldens;
import org.steelworks.text.bpe.IdBuffer;
import org.steelworks.text.bpe.WordSplit;

/**
 * Compares the built-in encoder with Hugging Face tokenizers on random texts. {@code -Dsteel.fuzz.texts=N} sets the
 * number of texts per tokenizer (default {@value #SHORT_FORM_TEXTS}), and {@code -Dsteel.seed=S} sets the seed.
 */
class EngineParityTest {
    private static final int TEXTS = 1500;
    private static final int SHORT_FORM_TEXTS = 500;
    private static final long SEED = Long.getLong("steel.seed", 20_240_917);

    private static final List<String> SNIPPETS = List.of(
            "hello",
            "camelCase",
            "HTTPServer",
            "ǅx",
            "A中B",
            "!\n/",
            "x  12345",
            "\n    y",
            "▁",
            " ▁a",
            "> </",
            "<0x41>");

    @RegisterExtension
    static final TestExecutionExceptionHandler REPORT_SEED = (test, failure) -> {
        throw new AssertionError("with -Dsteel.seed=" + SEED + ": " + failure.getMessage(), failure);
    };

    @TempDir
    private Path folder;

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void matchesForEveryPreTokenizerRegex(WordSplit split) throws IOException {
        ObjectNode definition = withRandomMerges(TestTokenizerDefinitions.tiny(split));
        ((ObjectNode) definition.path("model")).put("ignore_merges", split == WordSplit.TEKKEN);
        assertParityOnRandomTexts(definition, SNIPPETS);
    }

    /** Granite, OLMo and Phi-4 state their split in this way. */
    @ParameterizedTest
    @EnumSource(names = {"LLAMA3", "GPT4O"})
    void matchesForASplitThatKeepsOnlyItsMatches(WordSplit split) throws IOException {
        ObjectNode definition = withRandomMerges(TestTokenizerDefinitions.tiny(split));
        ((ObjectNode) definition.at("/pre_tokenizer/pretokenizers/0"))
                .put("behavior", "Removed")
                .put("invert", true);
        assertParityOnRandomTexts(definition, SNIPPETS, TEXTS / 5);
    }

    /** SmolLM2 has no tokens for some bytes. Without the first byte of its characters, a word is not valid UTF-8. */
    @Test
    void matchesWhenBytesHaveNoToken() throws IOException {
        ObjectNode definition = TestTokenizerDefinitions.tiny(WordSplit.SMOLLM);
        ObjectNode vocabulary = (ObjectNode) definition.at("/model/vocab");
        for (String missing : List.of("x", "Ā", "ä", "Ĥ")) {
            vocabulary.set("unused" + missing, vocabulary.remove(missing));
        }
        RandomMerges.ofBytes(
                definition,
                "hello there, ¸\u00ad¸\u00ad!! ".repeat(50) + randomWord("ehl", 900, new Random(SEED)),
                60,
                new Random(SEED));
        assertParityOnRandomTexts(definition, List.of("hxexlxxl", "x", " \u0000", "!\u0000!"));
        assertParity(definition, List.of("中".repeat(10_000), "hxe".repeat(10_000), "x".repeat(10_000)));
    }

    @Test
    void matchesForAModelWithoutAType() throws IOException {
        ObjectNode definition = TestTokenizerDefinitions.tiny(WordSplit.GPT2);
        ((ObjectNode) definition.path("model")).remove("type");
        assertParityOnRandomTexts(definition, SNIPPETS, TEXTS / 5);
    }

    @ParameterizedTest
    @EnumSource
    void matchesForEveryFormOfSentencePiece(SentencePieceForm form) throws IOException {
        assertParityOnRandomTexts(withRandomMerges(form.definition()), SNIPPETS);
    }

    @Test
    void matchesForSentencePieceOnEveryCodePoint() throws IOException {
        List<String> texts = new ArrayList<>();
        StringBuilder text = new StringBuilder();
        for (int codePoint = 0; codePoint <= Character.MAX_CODE_POINT; codePoint++) {
            text.appendCodePoint(Character.getType(codePoint) == Character.SURROGATE ? ' ' : codePoint);
            if (codePoint % 4096 == 4095) {
                texts.add(text.toString());
                text.setLength(0);
            }
        }
        ObjectNode definition = withRandomMerges(SentencePieceForm.GEMMA.definition());
        try (Tokenizer builtIn = openBuiltIn(definition);
                HuggingFaceEngine library = library(definition)) {
            for (String block : texts) {
                assertThat(builtIn.encode(block)).isEqualTo(library.encode(block));
            }
        }
    }

    /** Both kinds of calls share one cache, which holds the added tokens of Gemma's form. */
    @ParameterizedTest
    @EnumSource(names = {"GEMMA", "LLAMA2", "METASPACE_FIRST"})
    void matchesWhenAddedTokensAreTokensAndTextInTurn(SentencePieceForm form) throws IOException {
        ObjectNode definition = withRandomMerges(form.definition());
        for (String content : List.of("\n", "\n\n", "\t\t", "▁▁", "<td>", "12", "a b", "中文")) {
            TestTokenizerDefinitions.addSpecialToken((ArrayNode) definition.path("added_tokens"), 0, content)
                    .put("special", false);
        }
        TestTokenizerDefinitions.renumberAddedTokens(definition);
        ObjectNode withoutAddedTokens = definition.deepCopy();
        withoutAddedTokens.putArray("added_tokens");
        HostileTexts texts = new HostileTexts(SEED, List.of("<|im_end|>", "▁▁▁", "<td>", "a b"));
        try (Tokenizer builtIn = openBuiltIn(definition);
                HuggingFaceEngine withTokens = library(definition);
                HuggingFaceEngine library = library(withoutAddedTokens)) {
            for (int i = 0; i < TEXTS / 2; i++) {
                String text = texts.next();
                assertParity(builtIn, withTokens, text);
                assertThat(builtIn.encodeLiterally(text))
                        .as(() -> escaped(text))
                        .isEqualTo(library.encode(text));
            }
        }
    }

    /** Words of several windows, in which nearly all neighbors can merge. In SentencePiece, "𝒜" falls back to bytes. */
    @Test
    void matchesOnWordsOfManyWindows() throws IOException {
        Random random = new Random(SEED);
        for (String letters : List.of("ab", "a中é", "中文字")) {
            String sample = randomWord(letters, 4000, random);
            List<String> words = List.of(
                    randomWord(letters, 30_000, random),
                    randomWord(letters.repeat(300) + "𝒜", 30_000, random),
                    letters.repeat(5000));
            assertParity(RandomMerges.ofBytes(TestTokenizerDefinitions.tiny(), sample, 200, random), words);
            assertParity(RandomMerges.ofCharacters(SentencePieceForm.GEMMA.definition(), sample, 200, random), words);
        }
    }

    /** Each pair outranks the one before it, so the last character of a word decides how its first ones merge. */
    @Test
    void matchesWhenTheEndOfAWordDecidesItsStart() throws IOException {
        ObjectNode definition = SentencePieceForm.GEMMA.definition();
        ObjectNode vocabulary = (ObjectNode) definition.at("/model/vocab");
        StringBuilder word = new StringBuilder();
        for (char character = '\u5000'; character < '\u6800'; character++) {
            vocabulary.put(String.valueOf(character), vocabulary.size());
            word.append(character);
        }
        for (int at = word.length() - 2; at >= 0; at--) {
            vocabulary.put(word.substring(at, at + 2), vocabulary.size());
            ((ArrayNode) definition.at("/model/merges")).add(word.charAt(at) + " " + word.charAt(at + 1));
        }
        TestTokenizerDefinitions.renumberAddedTokens(definition);
        assertParity(definition, List.of(word.toString(), word.substring(1), word.substring(0, 3001) + word));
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
        TestTokenizerDefinitions.renumberAddedTokens(definition);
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
        List<String> contents = List.of("<m>", "m", " ", "\n", "é", "e\u0301", "<m><m>", "words", "字", "  x", "▁▁");
        Random random = new Random(SEED);
        for (int round = 0; round < 40; round++) {
            ObjectNode definition = round < 20
                    ? TestTokenizerDefinitions.tiny(
                            TestTokenizerDefinitions.SPLITS.get(round % TestTokenizerDefinitions.SPLITS.size()))
                    : SentencePieceForm.values()[round % SentencePieceForm.values().length].definition();
            if (round < 20 && round % 4 == 0) {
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
            TestTokenizerDefinitions.renumberAddedTokens(definition);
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
                TestTokenizerDefinitions.quickstart(),
                SentencePieceForm.GEMMA.definition(),
                withRandomMerges(SentencePieceForm.LLAMA2.definition()))) {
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

    private static ObjectNode withRandomMerges(ObjectNode definition) {
        HostileTexts texts = new HostileTexts(SEED + 1, SNIPPETS);
        StringBuilder sample = new StringBuilder();
        while (sample.length() < 8000) {
            sample.append(texts.next());
        }
        Random random = new Random(SEED);
        return definition.at("/model/byte_fallback").booleanValue()
                ? RandomMerges.ofCharacters(definition, sample.toString(), 800, random)
                : RandomMerges.ofBytes(definition, sample.toString(), 800, random);
    }

    private static String randomWord(String letters, int length, Random random) {
        int[] choices = letters.codePoints().toArray();
        return new String(
                random.ints(length, 0, choices.length).map(i -> choices[i]).toArray(), 0, length);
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
        assertParityOnRandomTexts(definition, extraSnippets, Integer.getInteger("steel.fuzz.texts", SHORT_FORM_TEXTS));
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
        assertThat(encodeWithinArray(builtIn, text))
                .as(() -> "bytes of " + escaped(text))
                .isEqualTo(ids);
        assertThat(builtIn.decode(ids, false)).isEqualTo(library.decode(ids, false));
        assertThat(builtIn.decode(ids, true)).isEqualTo(library.decode(ids, true));
    }

    /** The bytes around the text would change its first and last words if they were read. */
    private static int[] encodeWithinArray(Tokenizer tokenizer, String text) {
        String after = text.length() % 2 == 0 ? "s\u0301 and more words" : "\u0301";
        byte[] utf8 = ("a " + text + after).getBytes(StandardCharsets.UTF_8);
        IdBuffer ids = new IdBuffer();
        ids.add(7);
        tokenizer.encode(utf8, 2, text.getBytes(StandardCharsets.UTF_8).length, ids);
        assertThat(ids.array()[0]).isEqualTo(7);
        return Arrays.copyOfRange(ids.array(), 1, ids.size());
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
