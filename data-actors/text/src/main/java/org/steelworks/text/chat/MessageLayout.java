package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.steelworks.text.chat.template.JinjaTemplate;
import org.steelworks.text.chat.template.value.MarkedText;

/**
 * Where a chat template expects tools, calls, results and reasoning. Some templates do not read OpenAI's fields, and
 * leave it to the caller to write these parts in the model's format. {@link LayoutRule} finds a template's layout.
 */
public record MessageLayout(Tools tools, Calls calls, String resultRole, Thoughts thoughts) {
    /** The variables and fields that transformers documents. */
    public static final MessageLayout STANDARD =
            new MessageLayout(Tools.VARIABLE, Calls.TOOL_CALLS, "tool", Thoughts.REASONING_CONTENT);

    /** The field in which Gemma's templates take the results of a message's calls as values. */
    private static final String RESPONSES = "tool_responses";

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
        JSON_LIST("<|tool_call|>", "<|/tool_call|>"),
        /**
         * In {@code tool_calls}, with the answer's text moved before them. Gemma 4's template writes that text after the
         * results and then ends the turn, which leaves a prompt that no answer can continue.
         */
        AFTER_TEXT("<|tool_call>", "<tool_call|>");

        final String open;
        final String close;

        Calls(String open, String close) {
            this.open = open;
            this.close = close;
        }
    }

    /** The place of an answer's reasoning. */
    public enum Thoughts {
        REASONING_CONTENT(ReasoningTags.ANGLE),
        /** In the message's {@code thinking}, as for LFM2.5. */
        THINKING(ReasoningTags.ANGLE),
        /** Before the content, in {@link ReasoningTags#SQUARE}. */
        SQUARE_TAGS(ReasoningTags.SQUARE),
        /** In {@code reasoning_content}, for a template that knows {@link ReasoningTags#CHANNEL}. */
        CHANNEL_FIELD(ReasoningTags.CHANNEL),
        /** Before the content, in {@link ReasoningTags#CHANNEL}. */
        CHANNEL_TAGS(ReasoningTags.CHANNEL);

        final ReasoningTags tags;

        Thoughts(ReasoningTags tags) {
            this.tags = tags;
        }
    }

    /** Returns the value of the template's variable {@code messages}. */
    List<Map<String, Object>> messages(ChatRequest request, JinjaTemplate template) {
        List<Map<String, Object>> messages = new ArrayList<>();
        List<Object> responses = new ArrayList<>();
        for (int index = 0; index < request.messages().size(); index++) {
            ChatMessage message = request.messages().get(index);
            if (!message.response().isMissingNode()
                    && template.references(RESPONSES)
                    && !messages.isEmpty()
                    && messages.getLast().containsKey("tool_calls")) {
                responses.add(TemplateValues.response(message, index));
                messages.getLast().put(RESPONSES, responses);
            } else {
                messages.add(fields(message, index));
                responses = new ArrayList<>();
            }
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
        if (movesText(message, index)) {
            fields.put("content", MarkedText.of(""));
        }
        if (thoughts != Thoughts.REASONING_CONTENT
                && thoughts != Thoughts.CHANNEL_FIELD
                && fields.remove("reasoning_content") instanceof MarkedText text) {
            if (thoughts == Thoughts.THINKING) {
                fields.put("thinking", text);
            } else {
                fields.put("content", thoughts.tags.around(text).plus((MarkedText) fields.get("content")));
            }
        }
        if (calls != Calls.TOOL_CALLS && calls != Calls.AFTER_TEXT && fields.remove("tool_calls") != null) {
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

    /** The marks of a function's name show where its call begins. */
    private boolean movesText(ChatMessage message, int index) {
        return calls == Calls.AFTER_TEXT
                && index < MessagePart.MAX_MESSAGES
                && !message.content().isBlank()
                && !message.calls().isEmpty()
                && !message.calls().get(0).name().isEmpty();
    }

    /** Completes the rendering of {@link #messages} with the texts that the template did not get. */
    MarkedText withMovedTexts(MarkedText rendered, ChatRequest request) {
        List<MarkedText> pieces = new ArrayList<>();
        int from = 0;
        for (int index = 0; index < request.messages().size(); index++) {
            ChatMessage message = request.messages().get(index);
            int name = movesText(message, index) ? rendered.marks().indexOf(MessagePart.CALLS.mark(index), from) : -1;
            int call = rendered.toString().lastIndexOf(calls.open, name);
            if (name >= 0 && call >= from) {
                pieces.add(rendered.substring(from, call));
                pieces.add(MessagePart.content(
                        message.withContent(message.content().strip()), index));
                from = call;
            }
        }
        return pieces.isEmpty() ? rendered : MarkedText.concat(pieces).plus(rendered.from(from));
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
