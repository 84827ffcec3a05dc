package org.steelworks.text.chat;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ToolSupportTest {
    private static final String RENDER_TOOL_CALLS =
            "{% for c in m.tool_calls %}<c>{{ c.function | tojson }}</c>{% endfor %}";
    private static final String REQUIRE_NINE_CHAR_IDS =
            "{% for c in m.tool_calls %}{{ raise_exception('id') if c.id | length != 9 }}{% endfor %}"
                    + "{{ raise_exception('id') if m.role == 'tool' and m.tool_call_id | length != 9 }}";

    private static List<ChatMessage> adapt(String turnTemplate, List<ChatMessage> messages) {
        ModelTemplate template = ModelTemplate.of(
                "{% for m in messages %}[{{ m.role }}]{{ m.content }}" + turnTemplate + "<end>{% endfor %}", Map.of());
        return ToolSupport.of(template).adapt(new ChatRequest(messages)).messages();
    }

    private static ToolCall call(String name, String id) {
        return new ToolCall(name, JsonNodeFactory.instance.objectNode(), id);
    }

    private static ChatMessage calls(ToolCall... calls) {
        return new ChatMessage("assistant", "", List.of(calls), "Why not.", "", "");
    }

    private static ChatMessage toolResult(String id, String name) {
        return new ChatMessage("tool", "done", List.of(), "", id, name);
    }

    @Test
    void shouldReplaceOnlyCallIdsThatTheTemplateRejectsAndKeepResultsLinked() {
        List<ChatMessage> messages = List.of(
                calls(call("f", "call_of_another_server"), call("f", "k3Jd9sLp2"), call("f", "0")),
                toolResult("0", ""),
                toolResult("k3Jd9sLp2", ""),
                toolResult("call_of_another_server", ""),
                calls(call("f", ""), call("g", "")),
                toolResult("", "g"),
                toolResult("", ""),
                calls(call("f", "0"), call("f", "0")),
                toolResult("0", ""),
                toolResult("0", ""));

        List<ChatMessage> adapted = adapt(RENDER_TOOL_CALLS + REQUIRE_NINE_CHAR_IDS, messages);

        assertThat(adapted.stream()
                        .flatMap(message -> message.calls().isEmpty()
                                ? Stream.of(message.callId())
                                : message.calls().stream().map(ToolCall::id)))
                .containsExactly(("call00001 k3Jd9sLp2 call00003 call00003 k3Jd9sLp2 call00001"
                                + " call00004 call00005 call00005 call00004 call00006 call00007 call00006 call00007")
                        .split(" "));
        for (int end = 0; end < messages.size(); end++) {
            assertThat(adapt(RENDER_TOOL_CALLS + REQUIRE_NINE_CHAR_IDS, messages.subList(0, end)))
                    .isEqualTo(adapted.subList(0, end));
        }
        assertThat(adapt(RENDER_TOOL_CALLS, messages)).isEqualTo(messages);
    }

    @Test
    void shouldAddTheFunctionNameToAToolResultIfTheTemplateNeedsIt() {
        assertThat(adapt(
                        RENDER_TOOL_CALLS + "{{ 'from ' + m.name if m.role == 'tool' }}",
                        List.of(calls(call("f", "a")), toolResult("a", ""))))
                .endsWith(toolResult("a", "f"));
    }

    @Test
    void shouldPassArgumentsAsAStringIfTheTemplateNeedsOne() throws IOException {
        String json = "{\"at\": [1, \"é\"], \"none\": {}, \"empty\": []}";
        ChatMessage message = calls(new ToolCall("f", new ObjectMapper().readTree(json)));

        for (String expression : List.of("'=' + c.function.arguments", "c.function.arguments")) {
            assertThat(adapt("{% for c in m.tool_calls %}{{ " + expression + " }}{% endfor %}", List.of(message)))
                    .containsExactly(calls(new ToolCall("f", JsonNodeFactory.instance.textNode(json))));
        }
    }

    @Test
    void shouldKeepReasoningWhenToolCallsAreInlinedAsText() {
        assertThat(adapt("", List.of(calls(call("f", "")))))
                .containsExactly(
                        new ChatMessage("assistant", "<tool_call>\n{\"name\":\"f\",\"arguments\":{}}\n</tool_call>")
                                .withReasoning("Why not."));
    }
}
