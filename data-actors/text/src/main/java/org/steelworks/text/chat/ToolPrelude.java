package org.steelworks.text.chat;

import java.util.Optional;
import org.steelworks.text.chat.MessageLayout.Calls;
import org.steelworks.text.chat.MessageLayout.Tools;
import org.steelworks.text.chat.template.JinjaTemplate;

/**
 * Jinja text that does for other programs what {@link ChatRenderer#adapt} and {@link MessageLayout} do here. It precedes
 * a template that would drop tools, calls or results in OpenAI's form, and changes no other conversation.
 */
final class ToolPrelude {
    private static final String COMPACT = " | tojson(separators=(',', ':'))";

    private static final String PYTHON_MACRO = """
            {%- macro python_value(value) %}
            {%- if value is mapping %}{{- '{' }}{%- for key, item in value.items() %}\
            {{- (key | tojson) + ': ' + python_value(item) + ('' if loop.last else ', ') }}{%- endfor %}{{- '}' }}
            {%- elif value is string %}{{- value | tojson }}
            {%- elif value is iterable %}{{- '[' }}{%- for item in value %}\
            {{- python_value(item) + ('' if loop.last else ', ') }}{%- endfor %}{{- ']' }}
            {%- else %}{{- value | string }}{%- endif %}
            {%- endmacro %}
            """;

    private static final String MESSAGES = """
            {%- set adapted = namespace(messages=[], results='', calls='') %}
            {%- for message in messages %}
            {%- set content = message['content'] or '' %}
            {%- if false %}
            CASES{%- else %}
            {%- set adapted.messages = adapted.messages + [message] %}
            {%- endif %}
            {%- endfor %}
            {%- set messages = adapted.messages %}
            """;

    private static final String CALLS = """
            {%- elif message['tool_calls'] %}
            {%- set adapted.calls = '' %}
            {%- for entry in message['tool_calls'] %}
            {%- set call = entry['function'] or entry %}
            {%- set adapted.calls = adapted.calls + ('' if loop.first else SEPARATOR) %}
            ONE_CALL
            {%- endfor %}
            {%- set adapted.messages = adapted.messages + [{'role': message['role'], FIELDS,\
             'reasoning_content': message['reasoning_content']} if message['reasoning_content']\
             else {'role': message['role'], FIELDS}] %}
            """;

    private static final String PYTHON_CALL = """
            {%- set adapted.calls = adapted.calls + call['name'] + '(' %}
            {%- for key, value in call['arguments'].items() %}
            {%- set adapted.calls = adapted.calls + ('' if loop.first else ', ') + key + '=' + VALUE %}
            {%- endfor %}
            {%- set adapted.calls = adapted.calls + ')' %}""";

    private static final String INLINE_RESULTS = """
            {%- elif message['role'] == 'tool' %}
            {%- set adapted.results = adapted.results + '<tool_response>\\n' + content + '\\n</tool_response>' %}
            {%- if loop.last or messages[loop.index]['role'] != 'tool' %}
            {%- set adapted.messages = adapted.messages + [{'role': 'user', 'content': adapted.results}] %}
            {%- set adapted.results = '' %}
            {%- else %}
            {%- set adapted.results = adapted.results + '\\n' %}
            {%- endif %}
            """;

    private static final String RENAMED_RESULTS = """
            {%- elif message['role'] == 'tool' %}
            {%- set adapted.messages = adapted.messages + [{'role': ROLE, 'content': content}] %}
            """;

    private static final String TOOLS = """
            {%- if tools %}
            {%- set has_system = messages[0]['role'] == 'system' %}
            {%- set system = (messages[0]['content'] or '') if has_system else DEFAULT %}
            {%- set others = messages[1:] if has_system else messages %}
            BODY
            {%- endif %}
            """;

    private static final String TOOL_TEXT = """
            {%- set listed = namespace(text=OPEN) %}
            {%- for tool in tools %}{%- set listed.text = listed.text + (toolCOMPACT) + '\\n' %}{%- endfor %}
            {%- set listed.text = listed.text + CLOSE %}
            {%- if has_system or NEEDS_SYSTEM %}
            {%- set messages = [{'role': 'system', 'content': system + ('\\n\\n' if system else '') + listed.text}] + others %}
            {%- else %}
            {%- set messages = [{'role': messages[0]['role'], 'content': listed.text + '\\n\\n' + messages[0]['content']}] + messages[1:] %}
            {%- endif %}""";

    private ToolPrelude() {}

    /** Returns an empty string for a template that needs none. */
    static String of(ToolSupport support, MessageLayout layout, Optional<ChatTemplate> chatMl) {
        String cases = calls(support, layout.calls()) + results(support, layout.resultRole());
        return (layout.calls() == Calls.PYTHON_LIST ? PYTHON_MACRO : "")
                + (cases.isEmpty() ? "" : MESSAGES.replace("CASES", cases).replace("if false %}\n{%- elif", "if"))
                + tools(support, layout.tools(), chatMl);
    }

    private static String calls(ToolSupport support, Calls place) {
        String json = "({'name': call['name'], 'arguments': call['arguments']}";
        String append = "{%- set adapted.calls = adapted.calls + ";
        String inTags =
                "'content': content + " + quoted(place.open + "[") + " + adapted.calls + " + quoted("]" + place.close);
        if (!support.rendersCalls()) {
            return calls(
                    "\n",
                    append + quoted(ToolCall.BEGIN) + " + " + json + COMPACT + ") + " + quoted(ToolCall.END) + " %}",
                    "'content': content + ('\\n' if content else '') + adapted.calls");
        }
        return switch (place) {
            case TOOL_CALLS, AFTER_TEXT -> "";
            case JSON_LIST -> calls(", ", append + json + " | tojson) %}", inTags);
            case PYTHON_LIST -> calls(", ", PYTHON_CALL.replace("VALUE", "python_value(value)"), inTags);
            case FUNCTION_CALLS ->
                calls(
                        "\n",
                        PYTHON_CALL.replace("VALUE", "(value | tojson)"),
                        "'content': content, 'function_calls': adapted.calls");
        };
    }

    private static String calls(String separator, String oneCall, String fields) {
        return CALLS.replace("SEPARATOR", quoted(separator))
                .replace("ONE_CALL", oneCall)
                .replace("FIELDS", fields);
    }

    private static String results(ToolSupport support, String role) {
        if (!support.rendersResults()) {
            return INLINE_RESULTS;
        }
        return role.equals("tool") ? "" : RENAMED_RESULTS.replace("ROLE", quoted(role));
    }

    private static String tools(ToolSupport support, Tools place, Optional<ChatTemplate> chatMl) {
        if (!support.rendersTools()) {
            String body = TOOL_TEXT
                    .replace("COMPACT", COMPACT)
                    .replace("NEEDS_SYSTEM", String.valueOf(chatMl.isPresent()))
                    .replace("OPEN", quoted(ToolText.OPEN))
                    .replace("CLOSE", quoted(ToolText.CLOSE));
            return tools(body, chatMl.map(ChatTemplate::system).orElse(""));
        }
        String field = switch (place) {
            case VARIABLE -> "";
            case SYSTEM_TOOLS -> "'tools': tools | map(attribute='function') | list | tojson";
            case SYSTEM_FUNCTIONS -> "'functions': tools | tojson";
        };
        return field.isEmpty()
                ? ""
                : tools(
                        "{%- set messages = [{'role': 'system', 'content': system, " + field + "}] + others %}",
                        ChatTemplate.STEEL.system());
    }

    /** The system message is the user's text, so it is filled in last. */
    private static String tools(String body, String defaultSystem) {
        return TOOLS.replace("BODY", body).replace("DEFAULT", quoted(defaultSystem));
    }

    private static String quoted(String text) {
        return "'" + JinjaTemplate.escaped(text) + "'";
    }
}
