package org.steelworks.data.finetune.example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import java.io.IOException;
import java.time.LocalDateTime;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.steelworks.core.spec.Thinking;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ChatRequest;
import org.steelworks.text.chat.ModelTemplate;
import org.steelworks.text.tokens.ChatTemplateText;

class ThinkingRuleTest {
    private static final String EMPTY_THINK_BLOCK = "<think>\n\n</think>\n\n";

    static Stream<Arguments> generationPrompts() {
        return Stream.of(
                Arguments.of("'<think></think>' if enable_thinking is false else ''", "", "<think></think>"),
                Arguments.of("'<think>' if thinking else '</think>'", "<think>", "</think>"),
                Arguments.of("'<think>\\n'", "<think>\n", EMPTY_THINK_BLOCK),
                Arguments.of("''.split('[/THINK]')[-1]", "", "[THINK][/THINK]"),
                Arguments.of("''.split('</think>')[-1]", "", EMPTY_THINK_BLOCK));
    }

    @ParameterizedTest
    @MethodSource("generationPrompts")
    void shouldSetAnOverridableThinkingDefault(String expression, String whenOn, String whenOff) throws IOException {
        ChatTemplateText on = apply(template(expression), Thinking.ON);
        ChatTemplateText off = apply(template(expression), Thinking.OFF);

        assertThat(List.of(
                        render(on, Map.of(), true),
                        render(off, Map.of("enable_thinking", BooleanNode.TRUE), true),
                        render(apply(off, Thinking.ON), Map.of(), true)))
                .containsOnly("Hi|bot:" + whenOn);
        assertThat(List.of(
                        render(off, Map.of(), true),
                        render(on, Map.of("enable_thinking", BooleanNode.FALSE), true),
                        render(apply(on, Thinking.OFF), Map.of(), true),
                        render(apply(off, Thinking.OFF), Map.of(), true)))
                .containsOnly("Hi|bot:" + whenOff);
        assertThat(render(off, Map.of(), false)).isEqualTo("Hi|");
    }

    @Test
    void shouldRejectEnablingThinkingIfTheTemplateLacksIt() throws IOException {
        for (ChatTemplateText plain : List.of(template("''"), template("'<think></think>'"))) {
            assertThat(apply(plain, Thinking.OFF)).isEqualTo(plain);
            assertThatThrownBy(() -> apply(plain, Thinking.ON))
                    .hasMessageContainingAll("chat.jinja", "no thinking", "omit data.thinking");
        }
    }

    private static ChatTemplateText template(String expression) {
        String text = "{% for m in messages %}{{ m.content }}|{% endfor %}{{ 'bot:' + (" + expression
                + ") if add_generation_prompt else '' }}\n";
        return new ChatTemplateText("chat.jinja", text, Map.of());
    }

    private static ChatTemplateText apply(ChatTemplateText template, Thinking thinking) throws IOException {
        return ThinkingRule.apply(template, thinking, "data.thinking");
    }

    private static String render(
            ChatTemplateText template, Map<String, JsonNode> options, boolean addGenerationPrompt) {
        ChatRequest request = new ChatRequest(List.of(new ChatMessage("user", "Hi")), null, options);
        return ModelTemplate.of(template.text(), Map.of())
                .render(request, addGenerationPrompt, LocalDateTime.of(2000, 1, 1, 0, 0))
                .toString();
    }
}
