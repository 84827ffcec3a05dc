package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.steelworks.text.chat.ChatMessage;

/**
 * Reads the {@code instructions} and {@code input} of a {@code /v1/responses} request as chat messages. The reasoning,
 * text and calls of one answer are separate items, which become one assistant message.
 */
final class ResponsesInput {
    private static final String ASSISTANT = "assistant";

    private final Function<String, Optional<String>> recentItems;
    private long referencedChars;

    private ResponsesInput(Function<String, Optional<String>> recentItems) {
        this.recentItems = recentItems;
    }

    /** @param recentItems finds the JSON of an earlier output item by its id */
    static List<ChatMessage> of(
            RequestFields request, Function<String, Optional<String>> recentItems, int contextLength) {
        MaxTokensRule.requireFewParts(request.json().path("input").size(), contextLength, "input");
        return new ResponsesInput(recentItems).read(request);
    }

    private List<ChatMessage> read(RequestFields request) {
        List<ChatMessage> messages = new ArrayList<>();
        request.text("instructions")
                .filter(text -> !text.isEmpty())
                .ifPresent(text -> messages.add(new ChatMessage("system", text, List.of(), "", "", "")));
        if (request.node("input").filter(JsonNode::isTextual).isPresent()) {
            messages.add(new ChatMessage("user", request.text("input").orElseThrow(), List.of(), "", "", ""));
        } else {
            List<ChatMessage> group = new ArrayList<>();
            for (RequestFields item : request.objects("input")) {
                ChatMessage next = message(resolved(item));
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

    /** Replaces a reference with the item that it names. */
    private RequestFields resolved(RequestFields item) {
        boolean onlyId = item.node("id").isPresent() && item.node("role").isEmpty();
        if (!item.text("type").map("item_reference"::equals).orElse(onlyId)) {
            return item;
        }
        String json = item.text("id")
                .flatMap(recentItems)
                .orElseThrow(() -> ApiError.invalid(
                        item.path("id"),
                        item.path("id")
                                + " is an item_reference to an unknown item: the server keeps only recent items, in"
                                + " memory and for the key that made them; set store: false in the client, which then sends"
                                + " the items themselves"));
        // A short request must not expand to more than a request may hold.
        referencedChars += json.length();
        if (referencedChars > RecentItems.MAX_CHARS) {
            throw ApiError.tooLong("input", "the items that input refers to are too long: shorten the conversation");
        }
        return RequestFields.nested(RequestFields.parse(json).orElseThrow(), item.path("id"));
    }

    private static ChatMessage message(RequestFields item) {
        String type = item.text("type").orElse("message");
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
