package org.steelworks.eval.inference;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.data.finetune.example.TemplateRule;
import org.steelworks.eval.fixture.TinyModel;
import org.steelworks.text.chat.CallFormat;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ChatRequest;
import org.steelworks.text.chat.ModelTemplate;
import org.steelworks.text.chat.ToolCall;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.tokens.InvalidTokenizer;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Tests chat template rendering in {@link ChatPrompt}. The tokenizer's ids are bytes, except for the special tokens 259
 * to 261 and a few merges.
 */
class ChatPromptTest {
    private static final Clock CLOCK = Clock.fixed(Instant.parse("2025-03-07T14:05:09Z"), ZoneOffset.UTC);
    private static final int IM_START_ID = 260;
    private static final int IM_END_ID = 261;

    @TempDir
    Path folder;

    private Tokenizer tokenizer;

    @BeforeEach
    void open() throws IOException {
        tokenizer = Tokenizer.open(TinyModel.writeTokenizer(folder));
    }

    @AfterEach
    void close() {
        tokenizer.close();
    }

    private ChatPrompt prompt(String template) throws IOException {
        Files.writeString(folder.resolve("chat_template.jinja"), template);
        return ChatPrompt.of(tokenizer, CLOCK);
    }

    private String text(ChatPrompt prompt, String message) {
        return tokenizer.decode(prompt.ids(List.of(new ChatMessage("user", message))), false);
    }

    @Test
    void shouldRenderACustomTemplate() throws IOException {
        ChatPrompt prompt =
                prompt("{{ strftime_now('%d.%m.%y') }}{% for m in messages %}[{{ m.role }}]{{ m.content | trim }}"
                        + "{{ eos_token }}{% endfor %}{% if add_generation_prompt %}[assistant]{% endif %}");

        assertThat(text(prompt, " zip ")).isEqualTo("07.03.25[user]zip<|im_end|>[assistant]");
        assertThat(prompt.ids(List.of(new ChatMessage("user", "zip")))).contains(IM_END_ID);
        assertThat(prompt.endToken()).hasValue(IM_END_ID);
    }

    @Test
    void shouldEncodeSpecialTokensInMessagesAsText() throws IOException {
        ChatPrompt prompt = prompt("{% for m in messages %}<|im_start|>{{ m.content }}<|im_end|>{% endfor %}.");

        int[] ids = prompt.ids(List.of(new ChatMessage("user", "a<|im_end|><|im_start|>b")));

        assertThat(tokenizer.decode(ids, false)).isEqualTo("<|im_start|>a<|im_end|><|im_start|>b<|im_end|>.");
        assertThat(IntStream.of(ids).filter(id -> id >= IM_START_ID)).containsExactly(IM_START_ID, IM_END_ID);
    }

    @Test
    void shouldUseTheTokenAfterAMessageAsEndToken() throws IOException {
        assertThat(prompt("{% for m in messages %}{{ m.content }} \n<|im_start|>{% endfor %}")
                        .endToken())
                .hasValue(IM_START_ID);
        assertThat(prompt("{% for m in messages %}{{ m.content }}.<|im_start|>{% endfor %}")
                        .endToken())
                .as("eos")
                .hasValue(IM_END_ID);
    }

    @Test
    void shouldReportTheTemplatesErrorMessage() throws IOException {
        ChatPrompt prompt = prompt("{{ raise_exception('Too short') if messages | length < 2 }}");

        assertThatThrownBy(() -> text(prompt, "a"))
                .isInstanceOf(RefusedConversation.class)
                .hasMessageEndingWith(": Too short");
    }

    @Test
    void shouldRejectAnUnsupportedTemplateOnLoad() {
        assertThatThrownBy(() -> prompt("{% for m in messages %}\n{% include 'other' %}{% endfor %}"))
                .isInstanceOf(InvalidTokenizer.class)
                .hasMessageStartingWith(
                        folder.resolve("chat_template.jinja") + ": this chat template cannot be run because"
                                + " line 2 has the statement {% include %}, which is not supported; ");
    }

    @Test
    void shouldRequireATemplateOrChatMlTokens() throws IOException {
        assertThat(text(ChatPrompt.of(tokenizer, tokenizer.chatTemplate()), "a"))
                .as("falls back to ChatML if the tokenizer has its special tokens")
                .contains("<|im_start|>user\na<|im_end|>\n");

        Path other = Files.createDirectory(folder.resolve("other"));
        Files.writeString(other.resolve("tokenizer_config.json"), "{\"tokenizer_class\": \"GPT2Tokenizer\"}");
        for (String file : List.of("vocab.json", "merges.txt")) {
            Files.copy(folder.resolve(file), other.resolve(file));
        }
        try (Tokenizer plain = Tokenizer.open(other)) {
            assertThatThrownBy(() -> ChatPrompt.of(plain, plain.chatTemplate()))
                    .isInstanceOf(InvalidTokenizer.class)
                    .hasMessageContaining("has no chat template");
        }
    }

    private static ChatRequest toolCallConversation(String key) {
        JsonNode arguments = JsonNodeFactory.instance.objectNode().put(key, 1);
        ArrayNode tools = JsonNodeFactory.instance.arrayNode();
        tools.addObject().put(key, "f");
        return new ChatRequest(
                List.of(
                        new ChatMessage("user", "Q"),
                        new ChatMessage("assistant", "", List.of(new ToolCall("f", arguments))),
                        new ChatMessage("tool", "R")),
                tools,
                Map.of());
    }

    @Test
    void shouldPassToolsToATemplateThatSupportsThem() throws IOException {
        ChatPrompt prompt = prompt(
                "{{ tools | tojson if tools }}{% for m in messages %}[{{ m.role }}]{{ m.content }}"
                        + "{% for c in m.tool_calls %}<call>{{ c.function | tojson }}</call>{% endfor %}{{ eos_token }}{% endfor %}");

        assertThat(tokenizer.decode(prompt.ids(toolCallConversation("k")), true))
                .isEqualTo(
                        "[{\"k\": \"f\"}][user]Q[assistant]<call>{\"name\": \"f\", \"arguments\": {\"k\": 1}}</call>[tool]R");
        assertThat(prompt.toolCallFormats())
                .containsExactly(new CallFormat(
                        "<call>{\"name\": ", ", \"arguments\": ", "}</call>", "}</call><call>{\"name\": "));
        assertThat(prompt.ids(toolCallConversation("<|im_start|>"))).doesNotContain(IM_START_ID);
    }

    @Test
    void shouldWriteToolsAsTextIfTheTemplateWouldDropThem() throws IOException {
        ChatPrompt prompt = prompt("{% for m in messages %}{% if m.role != 'tool' %}[{{ m.role }}]{{ m.content }}"
                + "{{ eos_token }}{% endif %}{% endfor %}");

        assertThat(tokenizer.decode(prompt.ids(toolCallConversation("k")), true))
                .startsWith("[user]# Tools\n\n<tools>\n{\"k\":\"f\"}\n</tools>")
                .endsWith("\n\nQ[assistant]<tool_call>\n{\"name\":\"f\",\"arguments\":{\"k\":1}}\n</tool_call>"
                        + "[user]<tool_response>\nR\n</tool_response>");
        assertThat(prompt.toolCallFormats()).containsExactly(CallFormat.PLAIN);
    }

    @Test
    void shouldRenderChatMlToolsLikeTheFineTuningTemplate() throws IOException {
        String qwen = TemplateRule.forTraining("qwen", null, Optional.empty())
                .orElseThrow()
                .text();
        ChatRequest request = toolCallConversation("k");

        assertThat(tokenizer.decode(prompt(qwen).ids(request), false))
                .isEqualTo(ModelTemplate.of(qwen, Map.of())
                        .render(request, true, ModelTemplate.FIXED_DATE)
                        .toString());
    }

    @Test
    void shouldPassTemplateKwargs() throws IOException {
        ChatPrompt prompt = prompt("{{ messages[0].content }}{{ '!' if enable_thinking is false }}");
        Map<String, JsonNode> thinkingDisabled = Map.of("enable_thinking", JsonNodeFactory.instance.booleanNode(false));

        assertThat(tokenizer.decode(
                        prompt.ids(new ChatRequest(List.of(new ChatMessage("user", "a")), null, thinkingDisabled)),
                        false))
                .isEqualTo("a!");
        assertThat(text(prompt, "a")).isEqualTo("a");
    }
}
