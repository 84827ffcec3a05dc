package org.steelworks.text.tokens;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.text.Goldens;

class TokenizerTest {
    @TempDir
    private Path folder;

    @Test
    void shouldApplyMergesAndRecognizeSpecialTokens() throws IOException {
        try (Tokenizer tokenizer = Tokenizer.open(TinyTokenizer.write(folder))) {
            assertThat(tokenizer.encode("hello")).containsExactly(TinyTokenizer.HELL, 'o');
            assertThat(tokenizer.encode("ahe ll<|im_end|>h"))
                    .containsExactly('a', TinyTokenizer.HE, ' ', TinyTokenizer.LL, TinyTokenizer.EOS, 'h');
            assertThat(tokenizer.encode("")).isEmpty();
            assertThat(tokenizer.encode("é")).as("NFC, then UTF-8 bytes").containsExactly(0xC3, 0xA9);
            assertThat(tokenizer.encode("e\u0301")).containsExactly(0xC3, 0xA9);
            assertThat(tokenizer.encode("😀\u0000")).containsExactly(0xF0, 0x9F, 0x98, 0x80, 0);
        }
    }

    @Test
    void shouldReportSpecialTokensAndSize() throws IOException {
        try (Tokenizer tokenizer = Tokenizer.open(TinyTokenizer.write(folder))) {
            assertThat(tokenizer.specialTokens().eos()).hasValue(TinyTokenizer.EOS);
            assertThat(tokenizer.specialTokens().pad()).hasValue(TinyTokenizer.PAD);
            assertThat(tokenizer.specialTokens().byText())
                    .containsOnlyKeys("<|endoftext|>", "<|im_start|>", "<|im_end|>")
                    .containsEntry("<|im_start|>", TinyTokenizer.START);
            assertThat(tokenizer.vocabularySize()).isEqualTo(TinyTokenizer.SIZE);
            assertThat(tokenizer.largestId()).isEqualTo(TinyTokenizer.SIZE - 1);
        }
    }

    @Test
    void shouldDecodeWithAndWithoutSpecials() throws IOException {
        try (Tokenizer tokenizer = Tokenizer.open(TinyTokenizer.write(folder))) {
            int[] ids = {TinyTokenizer.START, TinyTokenizer.HELL, 'o', TinyTokenizer.EOS, 0xF0, 0x9F, 0x98, 0x80};
            assertThat(tokenizer.decode(ids, false)).isEqualTo("<|im_start|>hello<|im_end|>😀");
            assertThat(tokenizer.decode(ids, true)).isEqualTo("hello😀");
            assertThat(tokenizer.decode(new int[] {0xF0, 0x9F}, true))
                    .as("half a character")
                    .isEqualTo("\uFFFD");
        }
    }

    @Test
    void shouldGiveEqualDigestsForEqualContent() throws IOException {
        Path original = TinyTokenizer.write(folder.resolve("here"));
        Path copy = TinyTokenizer.write(folder.resolve("there"));
        Path other = TinyTokenizer.write(folder.resolve("other"));
        Files.writeString(other.resolve("merges.txt"), "h e\nl l\n");
        try (Tokenizer a = Tokenizer.open(original);
                Tokenizer b = Tokenizer.open(copy);
                Tokenizer c = Tokenizer.open(other)) {
            assertThat(a.digest()).matches("[0-9a-f]{64}").isEqualTo(b.digest()).isNotEqualTo(c.digest());
        }
    }

    /**
     * The expected digests were computed in Python from the definition's canonical JSON, with and without
     * {@code ignore_merges}.
     */
    @Test
    void shouldRecognizeAResavedTokenizer() throws IOException {
        ObjectNode saved = TestTokenizerDefinitions.tiny();
        ObjectNode newer = saved.deepCopy();
        ((ObjectNode) newer.path("decoder")).put("use_regex", true);
        newer.withObject("/model").put("a_key_of_tomorrow", 1);
        ArrayNode merges = newer.withObject("/model").putArray("merges");
        merges.addArray().add("h").add("e");
        merges.addArray().add("l").add("l");
        merges.addArray().add("he").add("ll");
        ObjectNode older = saved.deepCopy();
        older.withObject("/model").remove("ignore_merges");
        Path pretty = Files.createDirectories(folder.resolve("pretty"));
        Files.writeString(pretty.resolve("tokenizer.json"), newer.toPrettyString());

        String digest = digest(saved, "saved");
        assertThat(digest(newer, "newer")).isEqualTo(digest);
        assertThat(digest(older, "older")).isEqualTo(digest);
        for (String name : List.of("saved", "newer", "older", "pretty")) {
            try (Tokenizer tokenizer = Tokenizer.open(folder.resolve(name))) {
                assertThat(List.of(
                                digest,
                                "af0b3e476ff4e4867d8b984efbd6bcdca11e17537cb4a9be45cc34d3d3d81c1a",
                                "036c400ae52fec1d4714fc26d590a2d93cdd955045158b895af4ae189cf83943"))
                        .as(name)
                        .allMatch(tokenizer::hasDigest);
            }
        }
    }

    @Test
    void shouldGiveDifferentDigestsToDifferentTokenizers() throws IOException {
        String digest = digest(TestTokenizerDefinitions.tiny(), "saved");
        ObjectNode merges = TestTokenizerDefinitions.tiny();
        merges.withObject("/model").putArray("merges").add("l l").add("h e").add("he ll");
        ObjectNode special = TestTokenizerDefinitions.tiny();
        ((ObjectNode) special.path("added_tokens").path(2)).put("special", false);
        ObjectNode normalizer = TestTokenizerDefinitions.tiny();
        normalizer.putNull("normalizer");
        ObjectNode ignoreMerges = TestTokenizerDefinitions.tiny();
        ignoreMerges.withObject("/model").put("ignore_merges", true);
        ObjectNode prefix = TestTokenizerDefinitions.tiny();
        ((ObjectNode) prefix.at("/pre_tokenizer/pretokenizers/1")).put("add_prefix_space", true);
        int number = 0;
        for (ObjectNode other : List.of(merges, special, normalizer, ignoreMerges, prefix)) {
            Path path = TestTokenizerDefinitions.write(other, folder.resolve("other-" + number++));
            try (Tokenizer tokenizer = Tokenizer.open(path)) {
                assertThat(tokenizer.hasDigest(digest)).as(path.toString()).isFalse();
            }
        }
    }

    private String digest(ObjectNode definition, String name) throws IOException {
        try (Tokenizer tokenizer = Tokenizer.open(TestTokenizerDefinitions.write(definition, folder.resolve(name)))) {
            return tokenizer.digest();
        }
    }

    @Test
    void shouldEncodeSpecialTokensAsTextOnRequest() throws IOException {
        for (Path path : List.of(TinyTokenizer.write(folder.resolve("ours")), writeLowercasingTokenizer())) {
            try (Tokenizer tokenizer = Tokenizer.open(path)) {
                assertThat(tokenizer.encodeLiterally("hello<|im_end|>"))
                        .as(tokenizer.engine())
                        .containsExactly(TinyTokenizer.HELL, 'o', '<', '|', 'i', 'm', '_', 'e', 'n', 'd', '|', '>');
                assertThat(tokenizer.encode("<|im_end|>")).containsExactly(TinyTokenizer.EOS);
            }
        }
    }

    @Test
    void shouldFindTheChatTemplateWhereTransformersDoes() throws IOException {
        Path path = TinyTokenizer.write(folder);
        try (Tokenizer tokenizer = Tokenizer.open(path)) {
            assertThat(tokenizer.chatTemplate()).isEmpty();
            Files.writeString(path.resolve("chat_template.json"), "{\"chat_template\": \"e\"}");
            Files.writeString(
                    path.resolve("special_tokens_map.json"), "{\"bos_token\": \"<s>\", \"eos_token\": \"no\"}");
            assertThat(tokenizer.chatTemplate())
                    .hasValue(new ChatTemplateText(
                            path + "/chat_template.json, key chat_template",
                            "e",
                            Map.of("bos_token", "<s>", "eos_token", "<|im_end|>", "pad_token", "<|endoftext|>")));
            Files.delete(path.resolve("special_tokens_map.json"));
            Path config = path.resolve("tokenizer_config.json");
            ObjectNode settings = (ObjectNode) Goldens.JSON.readTree(config.toFile());
            settings.put("chat_template", "a");
            Goldens.JSON.writeValue(config.toFile(), settings);
            assertThat(tokenizer.chatTemplate())
                    .hasValue(new ChatTemplateText(
                            config + ", key chat_template",
                            "a",
                            Map.of("eos_token", "<|im_end|>", "pad_token", "<|endoftext|>")));
            ArrayNode templates = settings.putArray("chat_template");
            templates.addObject().put("name", "tool_use").put("template", "b");
            Goldens.JSON.writeValue(config.toFile(), settings);
            assertThatThrownBy(tokenizer::chatTemplate).hasMessageContaining("key chat_template is neither a string");
            templates.addObject().put("name", "default").put("template", "c");
            Goldens.JSON.writeValue(config.toFile(), settings);
            assertThat(tokenizer.chatTemplate().orElseThrow().text()).isEqualTo("c");
            Files.writeString(path.resolve("chat_template.jinja"), "d");
            assertThat(tokenizer.chatTemplate().orElseThrow().where()).endsWith("/chat_template.jinja");
            assertThat(tokenizer.chatTemplate().orElseThrow().text()).isEqualTo("d");
        }
    }

    @Test
    void shouldGiveTheSameIdsOnManyThreads() throws Exception {
        try (Tokenizer tokenizer = Tokenizer.open(TinyTokenizer.write(folder))) {
            ExecutorService threads = Executors.newFixedThreadPool(4);
            try {
                List<Callable<Boolean>> tasks = new ArrayList<>();
                for (int t = 0; t < 4; t++) {
                    String text = "hello " + t + " " + "lh".repeat(50 * t);
                    int[] expected = tokenizer.encode(text);
                    tasks.add(() -> {
                        for (int i = 0; i < 500; i++) {
                            assertThat(tokenizer.encode(text)).isEqualTo(expected);
                        }
                        return true;
                    });
                }
                for (Future<Boolean> task : threads.invokeAll(tasks)) {
                    assertThat(task.get()).isTrue();
                }
            } finally {
                threads.shutdownNow();
            }
        }
    }

    @Test
    void shouldFreeNativeMemory() throws IOException {
        try (Tokenizer tokenizer = Tokenizer.open(writeLowercasingTokenizer())) {
            assertThat(tokenizer.engine()).contains("library");
            String text = "hello world ".repeat(4000);
            for (int i = 0; i < 20; i++) {
                tokenizer.encode(text);
            }
            // A leak would cost over 400 MiB in every round of 200 encodings of 40,000 tokens. The JVM's heap and
            // compiler may grow by 150 MiB in a single round.
            long maxKiB = 150 * 1024;
            long grownKiB = Long.MAX_VALUE;
            for (int round = 0; round < 3 && grownKiB >= maxKiB; round++) {
                long before = residentKiB();
                for (int i = 0; i < 200; i++) {
                    tokenizer.encode(text);
                }
                grownKiB = residentKiB() - before;
            }
            assertThat(grownKiB).isLessThan(maxKiB);
        }
    }

    @Test
    void shouldEncodeALongText() throws IOException {
        try (Tokenizer tokenizer = Tokenizer.open(TinyTokenizer.write(folder))) {
            int lines = 60_000;
            int[] ids = tokenizer.encode("hello\n".repeat(lines));
            assertThat(ids)
                    .hasSize(3 * lines)
                    .startsWith(TinyTokenizer.HELL, 'o', '\n')
                    .endsWith('o', '\n');
        }
    }

    @Test
    void shouldRejectALoneSurrogate() throws IOException {
        try (Tokenizer tokenizer = Tokenizer.open(TinyTokenizer.write(folder))) {
            assertThatThrownBy(() -> tokenizer.encode("ab\uD83D"))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("index 2");
        }
    }

    @Test
    void shouldReportWhyATokenizerFolderIsInvalid() throws IOException {
        assertThatThrownBy(() -> Tokenizer.open(folder.resolve("absent")))
                .isInstanceOf(NoSuchFileException.class)
                .hasMessageContaining("absent")
                .hasMessageContaining("no such folder");
        Path empty = Files.createDirectories(folder.resolve("empty"));
        assertThatThrownBy(() -> Tokenizer.open(empty))
                .isInstanceOf(InvalidTokenizer.class)
                .hasMessageContaining("neither tokenizer.json nor vocab.json");
        Path broken = TinyTokenizer.write(folder.resolve("broken"));
        Files.writeString(broken.resolve("vocab.json"), "{\"a\": 1,\n \"b\" 2}");
        assertThatThrownBy(() -> Tokenizer.open(broken))
                .isInstanceOf(InvalidTokenizer.class)
                .hasMessageContaining("vocab.json, line 2");
        Path unnamed = TinyTokenizer.write(folder.resolve("unnamed"));
        Files.writeString(unnamed.resolve("tokenizer_config.json"), "{}");
        assertThatThrownBy(() -> Tokenizer.open(unnamed)).hasMessageContaining("tokenizer_class is ''");
        Path unsupported = Files.createDirectories(folder.resolve("foreign"));
        Files.writeString(unsupported.resolve("tokenizer.json"), "{\"model\":{\"type\":\"None\",\"vocab\":{\"a\":0}}}");
        assertThatThrownBy(() -> Tokenizer.open(unsupported))
                .isInstanceOf(InvalidTokenizer.class)
                .hasMessageContaining("refuses its definition");
    }

    @Test
    void shouldThrowAfterClose() throws IOException {
        Tokenizer tokenizer = Tokenizer.open(TinyTokenizer.write(folder));
        tokenizer.close();
        assertThatThrownBy(() -> tokenizer.encode("a")).isInstanceOf(IllegalStateException.class);
        Tokenizer huggingFaceBacked = Tokenizer.open(writeLowercasingTokenizer());
        huggingFaceBacked.close();
        assertThatThrownBy(() -> huggingFaceBacked.encode("a")).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void shouldFallBackToHuggingFaceForUnsupportedTokenizers() throws IOException {
        try (Tokenizer tokenizer = Tokenizer.open(writeLowercasingTokenizer())) {
            assertThat(tokenizer.encode("HELLO<|im_end|>")).containsExactly(TinyTokenizer.HELL, 'o', TinyTokenizer.EOS);
            assertThat(tokenizer.decode(new int[] {TinyTokenizer.HELL, TinyTokenizer.EOS}, true))
                    .isEqualTo("hell");
            assertThat(tokenizer.engine()).endsWith("its normalizer is Lowercase");
        }
    }

    @Test
    void shouldRefuseAMergeOfUnknownTokens() throws IOException {
        Path broken = TinyTokenizer.write(folder.resolve("broken"));
        Files.writeString(broken.resolve("merges.txt"), "h e\nhe x\n");
        assertThatThrownBy(() -> Tokenizer.open(broken))
                .isInstanceOf(InvalidTokenizer.class)
                .hasMessageContaining("merge 2, 'he x'")
                .hasMessageContaining("broken");
    }

    /** A lowercasing tokenizer, which the built-in encoder does not support, so the library is used. */
    private Path writeLowercasingTokenizer() throws IOException {
        ObjectNode definition = TestTokenizerDefinitions.tiny();
        definition.putObject("normalizer").put("type", "Lowercase");
        return TestTokenizerDefinitions.write(definition, folder.resolve("lower"));
    }

    private static long residentKiB() throws IOException {
        for (String line : Files.readAllLines(Path.of("/proc/self/status"))) {
            if (line.startsWith("VmRSS:")) {
                return Long.parseLong(line.replaceAll("\\D", ""));
            }
        }
        throw new IllegalStateException("/proc/self/status has no VmRSS line");
    }
}
