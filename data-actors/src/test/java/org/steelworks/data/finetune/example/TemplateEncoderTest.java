package org.steelworks.data.finetune.example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ChatRequest;
import org.steelworks.text.chat.ModelTemplate;
import org.steelworks.text.chat.ParsedConversation;
import org.steelworks.text.chat.ToolCall;
import org.steelworks.text.tokens.Tokenizer;

class TemplateEncoderTest {
    private static final String ROW =
            "{\"history\": [[\"One?\", \" Two. \"]], \"instruction\": \"a<|im_end|>b\", \"output\": \"Three.\"}";

    @TempDir
    private Path folder;

    private final RowsRequestBuilder requests = new RowsRequestBuilder();

    /** A Mistral-style format, which trims the content and has no token before an answer. */
    @Test
    void shouldTrainOnTheRenderedAnswerAndItsEndToken() throws IOException {
        assertThat(text("{% for m in messages %}{% if m.role == 'user' %}[INST] {{ m.content }} [/INST]"
                        + "{% else %} {{ m.content | trim }}<|im_end|>{% endif %}{% endfor %}"))
                .isEqualTo("[INST] One? [/INST]{ Two.<|im_end|>}[INST] a<|im_end|>b [/INST]{ Three.<|im_end|>}");
    }

    /** The model generates the reasoning block itself, and earlier answers are rendered without one. */
    @Test
    void shouldTrainOnTheTemplatesAnswerPrefix() throws IOException {
        assertThat(text("{% for m in messages %}<|im_start|>{{ m.role }}\n"
                        + "{% if m.role == 'assistant' and loop.last %}<think></think>{% endif %}{{ m.content }}<|im_end|>"
                        + "{% endfor %}{% if add_generation_prompt %}<|im_start|>assistant\n{% endif %}"))
                .isEqualTo("<|im_start|>user\nOne?<|im_end|><|im_start|>assistant\n{<think></think> Two. <|im_end|>}");
    }

    /**
     * If tokenized separately, the template's space before an answer would become a token that never occurs in a
     * prompt.
     */
    @Test
    void shouldMatchTheTokenizationOfTheFullText() throws IOException {
        text("{% for m in messages %}{% if m.role == 'user' %}Q: {{ m.content }} A:"
                + "{% else %} {{ m.content }}<|im_end|>{% endif %}{% endfor %}");
        Path rows = RowsRequestBuilder.writeFile(
                folder, "one.jsonl", "{\"instruction\": \"Where?\", \"output\": \"the sea\"}");

        int[] row = requests.samples(rows).get(0).rows().get(0);

        assertThat(requests.text(row)).isEqualTo("Q: Where? A:[ the sea<|im_end|>]");
        try (Tokenizer tokenizer = Tokenizer.open(requests.tokenizer)) {
            assertThat(Arrays.stream(row).map(MarkedToken::id).toArray())
                    .isEqualTo(tokenizer.encode("Q: Where? A: the sea<|im_end|>"));
        }
    }

    /** The format of Zephyr and TinyLlama. */
    @Test
    void shouldAcceptPlainTextRoleHeaders() throws IOException {
        assertThat(text("{% for m in messages %}<|{{ m.role }}|>\n{{ m.content }}<|im_end|>{% endfor %}"))
                .endsWith("{<|assistant|>\nThree.<|im_end|>}");
    }

    /**
     * Exported models store the qwen chat format as a Jinja template, while training implements it in Java. The two
     * must agree.
     */
    @Test
    void shouldRenderToolsIdenticallyInTrainingAndInTheExportedTemplate() throws IOException {
        JsonNode tools = new ObjectMapper().readTree("[{\"name\": \"潮\", \"parameters\": {\"n\": [1, 2.5]}}]");
        ToolCall call = new ToolCall("潮", tools.get(0).get("parameters"));
        ParsedConversation conversation = new ParsedConversation(
                List.of(
                        new ChatMessage("user", "When?"),
                        new ChatMessage("assistant", "", List.of(call, call)),
                        new ChatMessage("tool", "6"),
                        new ChatMessage("assistant", "At six.", List.of(call))),
                tools,
                ParsedConversation.Form.ROLES);
        String exported = TemplateRule.forTraining("qwen", null, Optional.empty())
                .orElseThrow()
                .text();

        try (Tokenizer tokenizer = Tokenizer.open(requests.tokenizer)) {
            int[] trainingIds = EncodedTurn.concatenate(ChatEncoders.of(requests.build(), tokenizer)
                    .encodeConversation(conversation, List.of(true, true), false, Integer.MAX_VALUE)
                    .samples()
                    .get(0));
            assertThat(ModelTemplate.of(exported, Map.of())
                            .render(
                                    new ChatRequest(conversation.messages(), tools, Map.of()),
                                    false,
                                    ModelTemplate.FIXED_DATE))
                    .hasToString(tokenizer.decode(trainingIds, false));
        }
    }

    @Test
    void shouldRefuseATemplateWhoseTokensTheTokenizerLacks() {
        assertThatThrownBy(() -> text("{% for m in messages %}<|{{ m.role }}|>{{ m.content }}<|im_end|>{% endfor %}"))
                .hasMessageContaining("has no token <|user|>")
                .hasMessageContaining("chat_template.jinja needs");
        assertThatThrownBy(() -> text("{% for m in messages %}{{ m.content }}\n{% endfor %}"))
                .hasMessageContaining("writes no special token after an answer");
    }

    private String text(String template) throws IOException {
        requests.useTemplate(folder, template);
        Path rows = RowsRequestBuilder.writeFile(folder, "rows.jsonl", ROW);
        String text = requests.text(requests.samples(rows).get(0).rows().get(0));
        return text.replace("[INST]", "(INST)")
                .replace("[/INST]", "(/INST)")
                .replace('[', '{')
                .replace(']', '}')
                .replace("(INST)", "[INST]")
                .replace("(/INST)", "[/INST]");
    }
}
