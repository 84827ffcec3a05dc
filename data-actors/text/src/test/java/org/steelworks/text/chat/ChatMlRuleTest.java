package org.steelworks.text.chat;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ChatMlRuleTest {

    @ParameterizedTest
    @CsvSource({"qwen 1.5 form,You tend a lighthouse.", "without system,"})
    void shouldDetectEquivalentChatMlTemplates(String name, String system) throws IOException {
        assertThat(decide(template(name))).hasValue(new ChatTemplate(system));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            quoteCharacter = '`',
            value = {
                "'<|im_end|>' +;'<|im_end|> ' +",
                "message['content'];message['content'] | trim",
                "{% for message;{{ strftime_now('') }}{% for message",
                "{% for message;{{ raise_exception('no') }}{% for message",
                "assistant\\n;assistant\\n<think>"
            })
    void shouldRejectModifiedChatMlTemplates(String target, String replacement) throws IOException {
        String known = template("qwen 1.5 form").replace("\n", "\\n");
        String other = known.replace(target, replacement);
        assertThat(other).isNotEqualTo(known);

        assertThat(decide(other)).isEmpty();
    }

    /** Two of these templates differ from ChatML only in tool results or reasoning. */
    @ParameterizedTest
    @ValueSource(strings = {"square brackets", "white space", "with tools, many lines", "with thoughts"})
    void shouldRejectOtherFormats(String name) throws IOException {
        assertThat(decide(template(name))).isEmpty();
    }

    private static Optional<ChatTemplate> decide(String template) {
        return ChatMlRule.decide(ModelTemplate.of(template, Map.of("bos_token", "<s>", "eos_token", "</s>")));
    }

    private static String template(String name) throws IOException {
        for (JsonNode row : new ObjectMapper().readTree(ChatMlRuleTest.class.getResource("/chat/jinja2-3.1.6.json"))) {
            if (row.path("name").asText().equals(name)) {
                return row.path("template").asText();
            }
        }
        throw new IllegalArgumentException(name);
    }
}
