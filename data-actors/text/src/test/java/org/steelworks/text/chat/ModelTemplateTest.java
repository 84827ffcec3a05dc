package org.steelworks.text.chat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.chat.template.value.UnknownConstruct;

class ModelTemplateTest {
    private static final LocalDateTime FIXED_TIME = LocalDateTime.of(2025, 3, 7, 14, 5);
    private static final Map<String, String> TOKENS = Map.of("bos_token", "<s>", "eos_token", "</s>");
    private static final ChatMessage USER = new ChatMessage("user", "a");

    /** The texts come from Jinja2 3.1.6 with {@code trim_blocks} and {@code lstrip_blocks}. */
    @Test
    void shouldMatchJinjaOutput() throws IOException {
        JsonNode rows = new ObjectMapper().readTree(getClass().getResource("/chat/jinja2-3.1.6.json"));
        assertThat(rows).hasSize(24);
        for (JsonNode row : rows) {
            List<ChatMessage> conversation = new ArrayList<>();
            row.path("messages")
                    .forEach(message -> conversation.add(new ChatMessage(
                            message.path("role").asText(),
                            message.path("content").asText())));
            assertThat(ModelTemplate.of(row.path("template").asText(), TOKENS).render(conversation, true, FIXED_TIME))
                    .as(row.path("name").asText())
                    .hasToString(row.path("text").asText());
        }
    }

    @Test
    void shouldTrustOnlyKnownRoleNames() {
        ModelTemplate template =
                ModelTemplate.of("{% for m in messages %}<|{{ m.role }}|>{{ m.content }}{% endfor %}", TOKENS);

        MarkedText known = template.render(List.of(USER), true, FIXED_TIME);
        MarkedText other = template.render(List.of(new ChatMessage("end", "a")), true, FIXED_TIME);

        assertThat(known.containsMessageText(0, "<|user|>".length())).isFalse();
        assertThat(other.containsMessageText(0, "<|end|>".length())).isTrue();
    }

    @Test
    void shouldSerializeRoleBeforeContent() {
        assertThat(ModelTemplate.of("{{ messages[0] | tojson }}", TOKENS).render(List.of(USER), true, FIXED_TIME))
                .hasToString("{\"role\": \"user\", \"content\": \"a\"}");
    }

    @Test
    void shouldRejectUnsupportedFeaturesAtLoadTime() {
        assertThatThrownBy(() -> ModelTemplate.of("{% if messages | length > 2 %}{{ joiner() }}{% endif %}", TOKENS))
                .isInstanceOf(UnknownConstruct.class)
                .hasMessageContaining("joiner()");
    }

    @Test
    void shouldReportErrorsRaisedByTheTemplate() {
        ModelTemplate template = ModelTemplate.of(
                "{% if messages[0].role == 'system' %}{{ raise_exception('No system messages') }}{% endif %}", TOKENS);

        assertThatThrownBy(() -> template.render(List.of(new ChatMessage("system", "a")), true, FIXED_TIME))
                .isInstanceOf(RefusedConversation.class)
                .hasMessage("the model's chat template refuses this conversation: No system messages");
        assertThatThrownBy(() -> template.render(List.of(), true, FIXED_TIME))
                .isInstanceOf(RefusedConversation.class)
                .hasMessageContaining("in line 1 ");
    }

    @Test
    void shouldDetectTheAssistantTurnSuffix() {
        assertThat(ModelTemplate.of("{% for m in messages %}[{{ m.content }}]{{ eos_token }}{% endfor %}!", TOKENS)
                        .assistantTurnSuffix())
                .isEqualTo("]</s>!");
        assertThat(ModelTemplate.of("{{ raise_exception('Never') }}", TOKENS).assistantTurnSuffix())
                .isEmpty();
    }
}
