package org.steelworks.text.tokens;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares tokenizers in the style of Llama 2, Mistral and Llama 3 with transformers.
 * {@code tools/make_prompt_cases.py} generates the cases.
 */
class PromptIdsTest {
    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir
    Path folder;

    @Test
    void shouldAddBosOnlyToPromptsAndOnlyOnce() throws IOException {
        JsonNode golden = JSON.readTree(getClass().getResource("/prompt-ids.json"));
        assertThat(golden.get("cases")).isNotEmpty();
        for (JsonNode testCase : golden.get("cases")) {
            ObjectNode definition =
                    golden.get("definitions").get(testCase.get("kind").asText()).deepCopy();
            Files.writeString(
                    folder.resolve("tokenizer.json"),
                    definition
                            .set("post_processor", testCase.get("post_processor"))
                            .toString());
            Files.writeString(
                    folder.resolve("tokenizer_config.json"),
                    testCase.get("config").toString());
            try (Tokenizer tokenizer = Tokenizer.open(folder)) {
                for (JsonNode expected : testCase.get("texts")) {
                    String text = expected.get("text").asText();
                    String description = testCase.get("kind") + " " + testCase.get("config") + " " + text;
                    int[] ids = JSON.treeToValue(expected.get("ids"), int[].class);

                    assertThat(tokenizer.encode(text)).as(description).isEqualTo(ids);
                    assertThat(tokenizer.encodePrompt(text))
                            .as(description)
                            .isEqualTo(JSON.treeToValue(expected.get("prompt"), int[].class));
                    assertThat(tokenizer.decode(ids, false))
                            .as(description)
                            .isEqualTo(expected.get("decoded").asText());
                }
                assertThat(tokenizer.encodePrompt("<s>the")).containsOnlyOnce(1).startsWith(1);
            }
        }
    }

    /** transformers 5.27.1 saves a tokenizer without BOS in this form, and encodes "the cat" with it as below. */
    @Test
    void shouldFollowThePostProcessorIfTheConfigurationIsSilent() throws IOException {
        ObjectNode definition = JSON.readTree(getClass().getResource("/prompt-ids.json"))
                .at("/definitions/mistral")
                .deepCopy();
        Files.writeString(
                folder.resolve("tokenizer.json"),
                definition.putNull("post_processor").toString());
        Files.writeString(
                folder.resolve("tokenizer_config.json"),
                "{\"tokenizer_class\": \"LlamaTokenizer\", \"bos_token\": \"<s>\"}");
        try (Tokenizer tokenizer = Tokenizer.open(folder)) {
            assertThat(tokenizer.encodePrompt("the cat")).containsExactly(270, 271);
        }
    }
}
