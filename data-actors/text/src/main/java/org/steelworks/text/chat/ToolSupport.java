package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.chat.template.value.UnknownConstruct;

/**
 * Which parts of tool calling a chat template renders, found by rendering examples. The parts that it would drop or refuse are
 * written as message text instead.
 *
 * @param calling how the model writes a call; empty if the template has a format that cannot be parsed
 */
public record ToolSupport(boolean tools, boolean calls, boolean results, Optional<CallFormat> calling) {
    private static final ChatMessage QUESTION = new ChatMessage("user", "One?");
    private static final ChatMessage ANSWER = new ChatMessage("assistant", "probe_answer");
    private static final ChatMessage CALL = new ChatMessage("assistant", "", List.of(CallFormat.PROBE));
    private static final ChatMessage RESULT = new ChatMessage("tool", "probe_result");

    public static ToolSupport of(OwnTemplate template) {
        ArrayNode tools = JsonNodeFactory.instance.arrayNode();
        ObjectNode function = tools.addObject().put("type", "function").putObject("function");
        ObjectNode parameters =
                function.put("name", "probe_tool").put("description", "Probes.").putObject("parameters");
        parameters.put("type", "object").putArray("required");
        parameters
                .putObject("properties")
                .putObject("key")
                .put("type", "string")
                .put("description", "A key.");

        String called = render(template, null, QUESTION, CALL);
        boolean calls = called.contains("probe_value");
        return new ToolSupport(
                render(template, tools, QUESTION).contains("probe_tool"),
                calls,
                render(template, null, QUESTION, calls ? CALL : ANSWER, RESULT).contains(RESULT.content()),
                calls ? format(render(template, null, QUESTION, ANSWER), called) : Optional.of(CallFormat.PLAIN));
    }

    /** The call is what replaces the text of an ordinary answer. */
    private static Optional<CallFormat> format(String answered, String called) {
        int at = answered.indexOf(ANSWER.content());
        if (at < 0) {
            return Optional.empty();
        }
        String head = answered.substring(0, at).stripTrailing();
        String tail = answered.substring(at + ANSWER.content().length()).stripLeading();
        return called.startsWith(head) && called.substring(head.length()).endsWith(tail)
                ? CallFormat.of(called.substring(head.length(), called.length() - tail.length()))
                : Optional.empty();
    }

    /** Empty if the template refuses the messages. */
    private static String render(OwnTemplate template, JsonNode tools, ChatMessage... messages) {
        try {
            return template.write(new ChatRequest(List.of(messages), tools, Map.of()), false, OwnTemplate.ANY_DAY)
                    .toString();
        } catch (RefusedConversation | UnknownConstruct e) {
            return "";
        }
    }

    /** The request with everything that the template would not render moved into the text of messages. */
    public ChatRequest adapt(ChatRequest request) {
        List<ChatMessage> messages = new ArrayList<>();
        boolean afterResult = false;
        for (ChatMessage message : request.messages()) {
            boolean isResult = !results && message.role().equals("tool");
            if (isResult) {
                // templates without the role often require that user and assistant alternate
                String earlier =
                        afterResult ? messages.remove(messages.size() - 1).content() + "\n" : "";
                messages.add(new ChatMessage(
                        "user", earlier + "<tool_response>\n" + message.content() + "\n</tool_response>"));
            } else {
                messages.add(calls ? message : new ChatMessage(message.role(), message.text()));
            }
            afterResult = isResult;
        }
        if (tools || request.tools() == null) {
            return new ChatRequest(messages, request.tools(), request.options());
        }
        ChatMessage first = messages.get(0);
        messages.set(
                0,
                first.role().equals("system")
                        ? ToolText.after(first, request.tools())
                        : new ChatMessage(
                                first.role(), ToolText.of(request.tools()) + "\n\n" + first.content(), first.calls()));
        return new ChatRequest(messages, null, request.options());
    }
}
