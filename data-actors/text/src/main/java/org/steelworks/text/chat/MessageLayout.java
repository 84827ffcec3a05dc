package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.steelworks.text.chat.template.value.MarkedText;

/**
 * Where a chat template expects tools, calls, results and reasoning. Some templates do not read OpenAI's fields, and
 * leave it to the caller to write these parts in the model's format. {@link LayoutRule} finds a template's layout.
 */
public record MessageLayout(Tools tools, Calls calls, String resultRole, Thoughts thoughts) {
    /** The variables and fields that transformers documents. */
    public static final MessageLayout STANDARD =
            new MessageLayout(Tools.VARIABLE, Calls.TOOL_CALLS, "tool", Thoughts.REASONING_CONTENT);

    /** The place of the tool definitions. */
    public enum Tools {
        VARIABLE,
        /** The functions as JSON text in the system message's {@code tools}, as for Phi-4-mini. */
        SYSTEM_TOOLS,
        /** The tools as JSON text in the system message's {@code functions}, as for OLMo 3 Think. */
        SYSTEM_FUNCTIONS
    }

    /** The place and syntax of an answer's calls. */
    public enum Calls {
        TOOL_CALLS("", ""),
        /** Python calls on separate lines in the message's {@code function_calls}, as for OLMo 3 Think. */
        FUNCTION_CALLS("", ""),
        /** A list of Python calls after the content, as for LFM2. */
        PYTHON_LIST("<|tool_call_start|>", "<|tool_call_end|>"),
        /** A list of JSON objects after the content, as for Phi-4-mini. */
        JSON_LIST("<|tool_call|>", "<|/tool_call|>");

        final String open;
        final String close;

        Calls(String open, String close) {
            this.open = open;
            this.close = close;
        }
    }

    /** The place of an answer's reasoning. */
    public enum Thoughts {
        REASONING_CONTENT,
        /** In the message's {@code thinking}, as for LFM2.5. */
        THINKING,
        /** Before the content, in {@link ReasoningTags#SQUARE}. */
        SQUARE_TAGS
    }

    /** Returns the value of the template's variable {@code messages}. */
    List<Map<String, Object>> messages(ChatRequest request) {
        List<Map<String, Object>> messages = new ArrayList<>();
        for (ChatMessage message : request.messages()) {
            messages.add(fields(message, messages.size()));
        }
        if (tools == Tools.VARIABLE || request.tools() == null) {
            return messages;
        }
        if (messages.isEmpty() || !request.messages().get(0).role().equals("system")) {
            Map<String, Object> system = new LinkedHashMap<>();
            system.put("role", "system");
            system.put("content", MarkedText.of(ChatTemplate.STEEL.system()));
            messages.add(0, system);
        }
        boolean isBare = tools == Tools.SYSTEM_TOOLS;
        String json = ToolText.json(isBare ? functions(request.tools()) : request.tools());
        messages.get(0).put(isBare ? "tools" : "functions", MarkedText.of(json, MessagePart.TOOLS));
        return messages;
    }

    private static JsonNode functions(JsonNode definitions) {
        ArrayNode functions = JsonNodeFactory.instance.arrayNode();
        definitions.forEach(tool -> functions.add(tool.has("function") ? tool.get("function") : tool));
        return definitions.isArray() ? functions : definitions;
    }

    private Map<String, Object> fields(ChatMessage message, int index) {
        Map<String, Object> fields = TemplateValues.message(message, index);
        if (message.role().equals("tool")) {
            fields.put("role", resultRole);
        }
        if (thoughts != Thoughts.REASONING_CONTENT && fields.remove("reasoning_content") instanceof MarkedText text) {
            if (thoughts == Thoughts.THINKING) {
                fields.put("thinking", text);
            } else {
                MarkedText block = between(ReasoningTags.SQUARE.open(), text, ReasoningTags.SQUARE.close());
                fields.put("content", block.plus((MarkedText) fields.get("content")));
            }
        }
        if (calls != Calls.TOOL_CALLS && fields.remove("tool_calls") != null) {
            MarkedText text = MarkedText.of(callsText(message.calls()), MessagePart.CALLS.mark(index));
            if (calls == Calls.FUNCTION_CALLS) {
                fields.put("function_calls", text);
            } else {
                fields.put(
                        "content", ((MarkedText) fields.get("content")).plus(between(calls.open, text, calls.close)));
            }
        }
        return fields;
    }

    private static MarkedText between(String open, MarkedText text, String close) {
        return MarkedText.concat(List.of(MarkedText.of(open), text, MarkedText.of(close)));
    }

    private String callsText(List<ToolCall> list) {
        if (calls == Calls.FUNCTION_CALLS) {
            return list.stream()
                    .map(call -> PythonArguments.call(call, ToolText::json))
                    .collect(Collectors.joining("\n"));
        }
        return list.stream()
                .map(call -> calls == Calls.JSON_LIST
                        ? ToolText.json(call.json())
                        : PythonArguments.call(call, PythonArguments::literal))
                .collect(Collectors.joining(", ", "[", "]"));
    }
}
