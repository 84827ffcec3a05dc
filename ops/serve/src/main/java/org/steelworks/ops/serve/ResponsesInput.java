package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.steelworks.text.chat.ChatMessage;

/**
 * Reads the {@code instructions} and {@code input} of a {@code /v1/responses} request as chat messages. The reasoning,
 * text and calls of one answer are separate items, which become one assistant message.
 */
final class ResponsesInput {
    private static final String ASSISTANT = "assistant";

    private ResponsesInput() {}

    static List<ChatMessage> of(RequestFields request) {
        List<ChatMessage> messages = new ArrayList<>();
        request.text("instructions")
                .filter(text -> !text.isEmpty())
                .ifPresent(text -> messages.add(new ChatMessage("system", text, List.of(), "", "", "")));
        if (request.node("input").filter(JsonNode::isTextual).isPresent()) {
            messages.add(new ChatMessage("user", request.text("input").orElseThrow(), List.of(), "", "", ""));
        } else {
            List<ChatMessage> group = new ArrayList<>();
            for (RequestFields item : request.objects("input")) {
                ChatMessage next = message(item);
                if (!group.isEmpty() && !continues(group.get(group.size() - 1), next)) {
                    messages.add(merged(group));
                    group.clear();
                }
                group.add(next);
            }
            if (!group.isEmpty()) {
                messages.add(merged(group));
            }
        }
        if (messages.isEmpty()) {
            throw ApiError.invalid("input", "input is missing or empty: give a string or a list of messages");
        }
        return messages;
    }

    private static ChatMessage message(RequestFields item) {
        boolean onlyId = item.node("id").isPresent() && item.node("role").isEmpty();
        String type = item.text("type").orElse(onlyId ? "item_reference" : "message");
        String callId = ChatMessages.textOrEmpty(item, "call_id");
        return switch (type) {
            case "message" -> ChatMessages.message(item);
            case "reasoning" ->
                new ChatMessage(
                        ASSISTANT,
                        "",
                        List.of(),
                        item.objects("content").stream()
                                .map(part -> part.text("text").orElse(""))
                                .collect(Collectors.joining()),
                        "",
                        "");
            case "function_call" ->
                new ChatMessage(ASSISTANT, "", List.of(ChatMessages.call(item, callId)), "", "", "");
            case "function_call_output" ->
                new ChatMessage(
                        "tool",
                        ChatMessages.content(item, "output", "tool"),
                        List.of(),
                        "",
                        callId,
                        ChatMessages.textOrEmpty(item, "name"));
            case "item_reference" ->
                throw ApiError.unsupported(
                        item.path("id"),
                        item.path("id") + " is an item_reference, which is not supported: "
                                + ResponsesRequest.STATELESS);
            default ->
                throw ApiError.unsupported(
                        item.path("type"),
                        item.path("type") + " '" + type
                                + "' is not supported: send message, reasoning, function_call or function_call_output");
        };
    }

    /** Whether two items belong to the same answer. Reasoning starts an answer, and so does a text after a text. */
    private static boolean continues(ChatMessage last, ChatMessage next) {
        return last.role().equals(ASSISTANT)
                && next.role().equals(ASSISTANT)
                && next.reasoning().isEmpty()
                && (last.content().isEmpty() || next.content().isEmpty());
    }

    private static ChatMessage merged(List<ChatMessage> items) {
        return items.size() == 1
                ? items.get(0)
                : new ChatMessage(
                        ASSISTANT,
                        items.stream().map(ChatMessage::content).collect(Collectors.joining()),
                        items.stream().flatMap(item -> item.calls().stream()).toList(),
                        items.get(0).reasoning(),
                        "",
                        "");
    }
}
