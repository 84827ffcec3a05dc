package org.steelworks.ops.examples;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.text.tokens.Tokenizer;

class QuickstartTokenizerTest {
    @TempDir
    Path folder;

    /** Opens the tokenizer that the documentation's recipes use. */
    private Tokenizer tokenizer() throws IOException {
        return tokenizer("tokenizer");
    }

    private Tokenizer tokenizer(String resource) throws IOException {
        Path copy = Files.createDirectories(folder.resolve(resource));
        for (String name : new String[] {"tokenizer.json", "tokenizer_config.json"}) {
            try (InputStream in = getClass().getResourceAsStream("/quickstart/" + resource + "/" + name)) {
                Files.copy(in, copy.resolve(name));
            }
        }
        return Tokenizer.open(copy);
    }

    @Test
    void shouldEncodeANounAsTheSameSingleTokenInQuestionsAndAnswers() throws IOException {
        try (Tokenizer wordTokenizer = tokenizer("words")) {
            for (String name : new String[] {"苹果", "歌手", "喜鹊"}) {
                int[] standaloneIds = wordTokenizer.encode(name);

                assertThat(standaloneIds).hasSize(1);
                assertThat(wordTokenizer.encode("请问" + name + "属于哪一类？")).contains(standaloneIds[0]);
                assertThat(wordTokenizer.encode("\n" + name + "属于水果，")).contains(standaloneIds[0]);
            }
            assertThat(wordTokenizer.encode("D. 苹果\n答案是：A")).endsWith(wordTokenizer.encode("A"));
        }
    }

    @Test
    void shouldEncodeEverySpellingOfAnEnglishNounAsOneTokenWhereverItStands() throws IOException {
        List<String> names = World.load().categories().stream()
                .flatMap(category -> category.members().stream())
                .flatMap(thing -> thing.name().enSpellings().stream())
                .toList();
        assertThat(names).contains("bicycle", "Bicycle", "BICYCLE");

        try (Tokenizer wordTokenizer = tokenizer("words")) {
            for (String name : names) {
                int[] standaloneIds = wordTokenizer.encode(name);

                assertThat(standaloneIds).as("%s", name).hasSize(1);
                assertThat(wordTokenizer.encode("What is a " + name + "?"))
                        .as("%s", name)
                        .contains(standaloneIds[0]);
            }
        }
    }

    @Test
    void shouldEncodeTheAnswerLetterAsTheSameTokenAloneAndAfterAPrompt() throws IOException {
        try (Tokenizer tokenizer = tokenizer()) {
            int[] prompt = tokenizer.encode("D. 苹果\n答案是:");
            for (String letter : new String[] {"A", "B", "C", "D"}) {
                int[] standaloneIds = tokenizer.encode(letter);
                int[] promptWithAnswer = tokenizer.encode("D. 苹果\n答案是:" + letter + "\n解析");

                assertThat(standaloneIds).hasSize(1);
                assertThat(Arrays.copyOf(promptWithAnswer, prompt.length)).isEqualTo(prompt);
                assertThat(promptWithAnswer[prompt.length]).isEqualTo(standaloneIds[0]);
            }
        }
    }

    @Test
    void shouldHaveTheSpecialTokensOfChatAndAtMost4096Entries() throws IOException {
        try (Tokenizer tokenizer = tokenizer()) {
            assertThat(tokenizer.digest())
                    .as("existing runs and shards reference this digest")
                    .isEqualTo("cff462d812a5c73d882a989228ba4e8bf38fafadc0bc79a78d6f25c6b7b51d44");
            assertThat(tokenizer.largestId()).isLessThan(4096);
            assertThat(tokenizer.specialTokens().byText().keySet())
                    .containsExactlyInAnyOrder("<|endoftext|>", "<|im_start|>", "<|im_end|>");
            assertThat(tokenizer.specialTokens().eos()).hasValue(tokenizer.encode("<|im_end|>")[0]);
            assertThat(tokenizer.specialTokens().pad()).hasValue(tokenizer.encode("<|endoftext|>")[0]);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"苹果 apple, 12 345\n\n x", "ｶﾞ 𠀀 🍎 naïve\t\r\n", "<|im_start|>user\n你好<|im_end|>\n"})
    void shouldRoundTripAnyText(String text) throws IOException {
        try (Tokenizer tokenizer = tokenizer()) {
            assertThat(tokenizer.decode(tokenizer.encode(text), false)).isEqualTo(text);
        }
    }
}
