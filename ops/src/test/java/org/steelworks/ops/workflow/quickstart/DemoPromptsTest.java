package org.steelworks.ops.workflow.quickstart;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DemoPromptsTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "Once upon a time there was | Once upon a",
                "# It’s the 3 bears of old | bears of old",
                "《红楼梦》第一回 甄士隐梦幻识通灵 | 甄士隐梦幻识通灵",
                "Chapter 1: 春眠不觉晓 and more words here | 春眠不觉晓",
                "1984 | ''",
                "Ω = 3 | Ω"
            })
    void shouldTakeTheFirstMeaningfulWords(String text, String expectedPrompt) {
        assertThat(DemoPrompts.of(text)).isEqualTo(expectedPrompt);
    }

    private static String chat(String question, String answer) {
        return "{\"text\": \"<|im_start|>system\\nYou are a helpful assistant.<|im_end|>\\n<|im_start|>user\\n"
                + question + "<|im_end|>\\n<|im_start|>assistant\\n" + answer + "<|im_end|>\\n\"}\n";
    }

    @Test
    void shouldExtractPromptsFromProseAndAQuestionFromChats(@TempDir Path dir) throws IOException {
        Path chats = Files.writeString(
                dir.resolve("chats.jsonl"), chat("two\\nlines", "One.") + chat("为什么花会开？", "它喜欢阳光和水。"));
        Path prose = Files.writeString(dir.resolve("prose.jsonl"), "{\"text\": \"在山坡附近，下雨了。\"}\n");

        List<String> words = List.of("在山坡附近", "在山坡附近", "在山坡附近");
        assertThat(DemoPrompts.of(List.of(), List.of(chats, prose))).isEqualTo(new DemoPrompts(words, "为什么花会开？"));
        assertThat(DemoPrompts.of(List.of(), List.of(prose))).isEqualTo(new DemoPrompts(words, ""));
        assertThat(DemoPrompts.of(List.of(), List.of(chats)).prompts())
                .as("prompts come from assistant turns, not from the system prompt")
                .contains("One")
                .isSubsetOf("One", "它喜欢阳光和水");
    }

    @Test
    void shouldExtractPromptsFromHeldOutProseAndSkipCode(@TempDir Path dir) throws IOException {
        Path all = Files.writeString(dir.resolve("all.jsonl"), "{\"text\": \"The first page is known.\"}\n");
        String page = String.join(
                "\\n",
                "```python",
                "import numpy as np",
                "X = load the table of ships.",
                "```",
                "# Tides and winds",
                "Boats leave the harbour at dawn.",
                "潮水每天涨落两次。",
                "Nets dry in the sun. So do sails.");
        Path heldOut = Files.writeString(dir.resolve("held-out.jsonl"), "{\"text\": \"" + page + "\"}\n");

        assertThat(DemoPrompts.of(List.of(heldOut), List.of(all)).prompts())
                .containsExactly("Boats leave the", "潮水每天涨落两次", "Nets dry in");
    }
}
