package org.steelworks.text.chat.template;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.math.BigInteger;
import java.time.LocalDateTime;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.chat.template.value.UnknownConstruct;

/**
 * Tests {@link JinjaTemplate} against Jinja2, configured as in transformers. {@code tools/make_chat_cases.py} writes
 * the expected output to cases.json.
 */
class JinjaTemplateTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final LocalDateTime FIXED_TIME = LocalDateTime.of(2025, 3, 7, 14, 5, 9);

    @Test
    void shouldSupportAllChatTemplateConstructs() throws IOException {
        JsonNode cases = JSON.readTree(getClass().getResource("/chat/cases.json"));
        assertThat(cases.path("constructs")).hasSizeGreaterThan(70);
        SoftAssertions softly = new SoftAssertions();
        for (JsonNode testCase : cases.path("constructs")) {
            assertCase(softly, testCase, values(cases.path("values")));
        }
        softly.assertAll();
    }

    @Test
    void shouldRenderWholeConversations() throws IOException {
        JsonNode cases = JSON.readTree(getClass().getResource("/chat/cases.json"));
        assertThat(cases.path("chats")).hasSize(36);
        SoftAssertions softly = new SoftAssertions();
        for (JsonNode testCase : cases.path("chats")) {
            Map<String, Object> values = values(cases.path("given"));
            values.put("messages", JSON.convertValue(testCase.path("messages"), Object.class));
            values.put(
                    "add_generation_prompt",
                    testCase.path("add_generation_prompt").asBoolean());
            assertCase(softly, testCase, values);
        }
        softly.assertAll();
    }

    private static void assertCase(SoftAssertions softly, JsonNode testCase, Map<String, Object> values) {
        String template = testCase.path("template").asText();
        if (testCase.has("text")) {
            softly.assertThatCode(() -> assertThat(render(template, values))
                            .isEqualTo(testCase.path("text").asText()))
                    .as(template)
                    .doesNotThrowAnyException();
        } else {
            softly.assertThatThrownBy(() -> render(template, values))
                    .as(template)
                    .isInstanceOf(RefusedConversation.class)
                    .hasMessageContaining(
                            testCase.path("raised").asBoolean()
                                    ? testCase.path("error").asText()
                                    : "in line 1 ");
        }
    }

    private static Map<String, Object> values(JsonNode values) {
        return JSON.convertValue(values, new TypeReference<HashMap<String, Object>>() {});
    }

    private static String render(String template, Map<String, Object> values) {
        return JinjaTemplate.of(template).render(values, FIXED_TIME).toString();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            quoteCharacter = '`',
            value = {
                "{% include 'a' %};line 3 has the statement {% include %}",
                "{{ a.33333333333333333333 }};line 3 has the number 33333333333333333333",
                "{{ 1 | groupby }};line 3 has the filter 'groupby'",
                "{{ 1 is filter }};line 3 has the test 'is filter'",
                "{{ joiner(1) }};line 3 has the function joiner()",
                "{{ 'a'.encode() }};line 3 has the method .encode() of a text",
                "{{ '%d' % 1 }};line 3 has string formatting with %",
                "{% for a in [1] recursive %}{% endfor %};line 3 has a loop that calls itself",
                "{% if true %}a;line 3 has a {% if %} without end",
                "a{% endfor %};line 3 has the statement {% endfor %}",
                "{% for a in [1] %}{% endif %};line 3 has the statement {% endif %}",
                "{{ (1 }};line 3 has a } that closes nothing",
                "{{ 1 1 }};line 3 has '1' where the end of the tag is expected",
                "{{ 'a;line 3 has the sign '",
                "{# a;line 3 has a comment without end"
            })
    void shouldReportUnsupportedConstructs(String template, String expectedMessage) {
        assertThatThrownBy(() -> render("a\n{# b #}\n" + template + "\n", Map.of()))
                .isInstanceOf(UnknownConstruct.class)
                .hasMessage(expectedMessage);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{% for i in range(99999999) %}{% for j in range(99999999) %}{% endfor %}{% endfor %}",
                "{% set n = namespace(x='ab') %}{% for i in range(99) %}{% set n.x = n.x + n.x %}{% endfor %}",
                "{% set n = namespace(x=[1]) %}{% for i in range(99) %}{% set n.x = n.x + n.x %}{% endfor %}",
                "{% set n = namespace(x=[]) %}{% for i in range(60) %}{% set n.x = [n.x, n.x] %}{% endfor %}{{ n.x }}",
                "{% set n = namespace(x=[]) %}{% for i in range(9999) %}{% set n.x = [n.x] %}{% endfor %}{{ n.x == [n.x] }}",
                "{% set n = namespace(x=[]) %}{% for i in range(9999) %}{% set n.x = [n.x] %}{% endfor %}{{ n.x | tojson }}",
                "{{ 'abcdefgh' * 999999999 }}",
                "{{ ('a' * 99999).replace('a', 'b' * 99999) }}",
                "{% macro f() %}{{ f() }}{% endmacro %}{{ f() }}"
            })
    void shouldStopRunawayTemplates(String template) {
        assertThatThrownBy(() -> render(template, Map.of())).isInstanceOf(RefusedConversation.class);
    }

    @ParameterizedTest
    @CsvSource({
        "(,)",
        "[,]",
        "{1:,}",
        "not (,)",
        "a[,]",
        "a(,)",
        "1 | trim(,)",
        "1 if 1 else,",
        "1 if,",
        "1 ~ 1 * 1 ** - (,)",
        "{% if 1 %},{% endif %}"
    })
    void shouldRejectExcessiveNesting(String begin, String end) {
        for (int depth : List.of(42, 50_000)) {
            String nested = (begin + " ").repeat(depth) + "1" + (end == null ? "" : end).repeat(depth);
            assertThatThrownBy(() -> JinjaTemplate.of(begin.startsWith("{%") ? nested : "{{ " + nested + " }}"))
                    .isInstanceOf(UnknownConstruct.class)
                    .hasMessageContaining("more than 40 parts within one another");
        }
    }

    /** The deepest allowed nesting must fit on the stack, whichever operators each level uses. */
    @Test
    void shouldNotOverflowTheStackNearTheNestingLimit() {
        String part = "0 or 1 and 1 == 1 + 0 ~ 1 * 1 | default(";
        String body = "{{ " + part.repeat(36) + "f(1)" + ")".repeat(36) + " }}";
        assertThatThrownBy(() -> render("{% macro f(a) %}" + body + "{% endmacro %}" + body, Map.of()))
                .isInstanceOf(RefusedConversation.class);
        assertThat(render("{{ " + "(1 + ".repeat(36) + "1" + ")".repeat(36) + " }}", Map.of()))
                .isEqualTo("37");
    }

    @Test
    void shouldCompareAHugeIntegerButRefuseArithmeticOnIt() {
        Map<String, Object> values = Map.of("n", BigInteger.TEN.pow(30));

        assertThat(render("{{ n > 5 }}", values)).isEqualTo("True");
        assertThatThrownBy(() -> render("{{ n + 1 }}", values))
                .isInstanceOf(RefusedConversation.class)
                .hasMessageContaining("more than 64 bits");
    }

    @Test
    void shouldParseLongOperatorAndElifChains() {
        Map<String, Object> values = Collections.singletonMap("a", "b");
        assertThat(render("{{ a" + " + a".repeat(2_000) + " }}", values)).hasSize(2_001);
        assertThat(render("{{ a" + " | trim".repeat(20_000) + " }}", values)).isEqualTo("b");
        assertThat(render("{{ " + "not ".repeat(20_000) + " a }}", values)).isEqualTo("True");
        assertThat(render("{% if not a %}" + "{% elif not a %}".repeat(20_000) + "{% else %}c{% endif %}", values))
                .isEqualTo("c");
    }

    @Test
    void shouldTrackMessageTextThroughOperations() {
        MarkedText rendered = JinjaTemplate.of(
                        "<{{ ('a' + m.strip() ~ 'b')[1:] | replace('l', 'L') | upper | tojson }}>")
                .render(Map.of("m", MarkedText.ofMessage("  he\"l  ")), FIXED_TIME);

        assertThat(rendered).hasToString("<\"HE\\\"LB\">");
        StringBuilder marks = new StringBuilder();
        for (int i = 0; i < rendered.toString().length(); i++) {
            marks.append(rendered.containsMessageText(i, i + 1) ? 'm' : '.');
        }
        // The L comes from the template's replacement string, so it is not marked as message text.
        assertThat(marks).hasToString("..mmmm....");
    }
}
