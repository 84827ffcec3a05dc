package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.chat.template.value.UnknownConstruct;

/** Renders example conversations, to find out how a chat template treats tools. */
final class ToolProbe {
    private static final ChatMessage QUESTION = new ChatMessage("user", "One?");
    private static final ChatMessage ANSWER = new ChatMessage("assistant", "probe_answer");
    private static final String VALUE = "probe_value";
    private static final Pattern EMPTY_REASONING =
            Pattern.compile("(?:" + Reasoning.OPEN + "\\s*)?" + Reasoning.CLOSE + "\\s*");

    private final ModelTemplate template;
    /** Null if the template does not render tools. Some templates render calls only if there are tools. */
    private final JsonNode tools;

    ToolProbe(ModelTemplate template) {
        this.template = template;
        ArrayNode example = JsonNodeFactory.instance.arrayNode();
        ObjectNode function = example.addObject().put("type", "function").putObject("function");
        ObjectNode parameters =
                function.put("name", "probe_tool").put("description", "Probes.").putObject("parameters");
        parameters.put("type", "object").putArray("required");
        parameters
                .putObject("properties")
                .putObject("key")
                .put("type", "string")
                .put("description", "A key.");
        this.tools = render(example, QUESTION).contains("probe_tool") ? example : null;
    }

    boolean rendersTools() {
        return tools != null;
    }

    boolean rendersReasoning() {
        return render(null, QUESTION, ANSWER.withReasoning(VALUE)).contains(VALUE);
    }

    boolean renders(ToolCall call) {
        return renderedCalls(call).contains(VALUE);
    }

    /** Returns whether the template renders a tool call that has no ID when no tool definitions are given. */
    boolean rendersWithoutIdOrTools(ToolCall call) {
        return render(
                        null,
                        QUESTION,
                        new ChatMessage("assistant", "", List.of(new ToolCall(call.name(), call.arguments()))))
                .contains(VALUE);
    }

    boolean rendersAsJson(ToolCall call) {
        return CallFormat.PROBE_ARGUMENTS.matcher(renderedCalls(call)).find();
    }

    /** Returns whether the template prints the arguments as a Python dict repr instead of JSON. */
    boolean rendersAsPython(ToolCall call) {
        return renderedCalls(call).contains("'" + VALUE + "'}");
    }

    /** @param calls the calls that precede the result. Empty for a template that does not render calls */
    boolean rendersResult(List<ToolCall> calls, String id, String name) {
        ChatMessage result = new ChatMessage("tool", "probe_result", List.of(), "", id, name);
        return render(tools, QUESTION, calls.isEmpty() ? ANSWER : new ChatMessage("assistant", "", calls), result)
                .contains(result.content());
    }

    /**
     * Whether the template finds a result's call by its ID, but does not show IDs. Without them, Gemma 4's template
     * names all results after the last call.
     */
    boolean pairsByHiddenIds(ToolCall call) {
        String withIds = renderTwoResults(call, "probeId01", "probeId02");
        return !withIds.isEmpty() && !withIds.contains("probeId01") && !withIds.equals(renderTwoResults(call, "", ""));
    }

    private String renderTwoResults(ToolCall call, String firstId, String secondId) {
        List<ToolCall> calls = List.of(
                new ToolCall(call.name(), call.arguments(), firstId),
                new ToolCall("probe_other", call.arguments(), secondId));
        return render(
                tools,
                QUESTION,
                new ChatMessage("assistant", "", calls),
                new ChatMessage("tool", "probe_result", List.of(), "", firstId, call.name()),
                new ChatMessage("tool", "probe_result", List.of(), "", secondId, "probe_other"));
    }

    /** Whether the template opens a call with this tag, and writes the text of its message after the result. */
    boolean rendersTextAfterResult(String callTag) {
        ToolCall call = CallFormat.PROBE;
        ChatMessage result = new ChatMessage("tool", "probe_result", List.of(), "", call.id(), call.name());
        String text = render(tools, QUESTION, new ChatMessage("assistant", ANSWER.content(), List.of(call)), result);
        return text.contains(callTag)
                && text.contains(result.content())
                && text.indexOf(ANSWER.content()) > text.indexOf(result.content());
    }

    /** Whether the template ends calls with {@link CallFormat#RESULT_TAG}, and leaves their turn open. */
    boolean endsWithResultTag(ToolCall call) {
        return renderedCalls(call).endsWith(CallFormat.RESULT_TAG);
    }

    Optional<CallFormat> format(ToolCall call) {
        String twoCalls = renderedCalls(call, call);
        return format(twoCalls)
                .or(() -> format(renderedCalls(call)).filter(single -> twoCalls.isEmpty() || single.isJsonObject()));
    }

    /** Extracts the call format by comparing the rendering with that of an ordinary answer. */
    private Optional<CallFormat> format(String rendered) {
        String renderedCalls = EMPTY_REASONING.matcher(rendered).replaceAll("");
        String renderedAnswer =
                EMPTY_REASONING.matcher(render(tools, QUESTION, ANSWER)).replaceAll("");
        int answerStart = renderedAnswer.indexOf(ANSWER.content());
        if (answerStart < 0 || !renderedCalls.contains(VALUE)) {
            return Optional.empty();
        }
        String turnPrefix = renderedAnswer.substring(0, answerStart).stripTrailing();
        String turnSuffix = renderedCalls.endsWith(CallFormat.RESULT_TAG)
                ? CallFormat.RESULT_TAG
                : renderedAnswer
                        .substring(answerStart + ANSWER.content().length())
                        .strip();
        int end = turnSuffix.isEmpty()
                ? renderedCalls.length()
                : renderedCalls.indexOf(turnSuffix, renderedCalls.lastIndexOf(VALUE));
        return renderedCalls.startsWith(turnPrefix) && end >= turnPrefix.length()
                ? CallFormat.of(renderedCalls.substring(turnPrefix.length(), end))
                : Optional.empty();
    }

    /** The format of a template that renders calls only in a message whose content is null, as DeepSeek-R1's does. */
    Optional<CallFormat> formatWithNullContent(ToolCall call) {
        ArrayNode messages = JsonNodeFactory.instance.arrayNode();
        messages.addObject().put("role", QUESTION.role()).put("content", QUESTION.content());
        ArrayNode calls = messages.addObject()
                .put("role", ANSWER.role())
                .putNull("content")
                .putArray("tool_calls");
        ObjectNode entry = calls.addObject().put("id", call.id()).put("type", "function");
        entry.putObject("function").put("name", call.name()).set("arguments", call.arguments());
        calls.add(entry);

        Map<String, Object> values = new HashMap<>(template.tokens());
        values.put("messages", TemplateValues.json(messages, MarkedText.TEMPLATE));
        values.put("tools", TemplateValues.json(tools, MarkedText.TEMPLATE));
        return format(renderOrEmpty(() -> template.program().render(values, ModelTemplate.FIXED_DATE)));
    }

    private String renderedCalls(ToolCall... calls) {
        return render(tools, QUESTION, new ChatMessage("assistant", "", List.of(calls)));
    }

    private String render(JsonNode toolDefinitions, ChatMessage... messages) {
        return renderOrEmpty(() -> template.render(
                new ChatRequest(List.of(messages), toolDefinitions, Map.of()), false, ModelTemplate.FIXED_DATE));
    }

    /** Empty if the template refuses the messages. */
    private static String renderOrEmpty(Supplier<MarkedText> rendering) {
        try {
            return rendering.get().toString();
        } catch (RefusedConversation | UnknownConstruct e) {
            return "";
        }
    }
}
