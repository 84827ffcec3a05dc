package org.steelworks.core.reward;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * An episode's conversation after its prompt, for people to read.
 *
 * @param omitted the number of messages that were left out before the last one
 */
public record Transcript(List<Message> messages, int omitted) {
    /** The transcript of an answer without an environment. */
    public static final Transcript NONE = new Transcript(List.of(), 0);

    /**
     * A message, or one tool call of a message.
     *
     * @param role a role of OpenAI's API, {@code call} or {@code reasoning}
     * @param tool the tool that is called or that replies, or empty
     * @param text the content, or the arguments of a call
     */
    public record Message(String role, String tool, String text) {
        private static final String CALL = "call";
        private static final String REASONING = "reasoning";

        public boolean isFromModel() {
            return role.equals("assistant") || role.equals(CALL) || role.equals(REASONING);
        }
    }

    public Transcript {
        messages = List.copyOf(messages);
    }

    /** Converts the messages from index {@code from} to {@code to}, exclusive, which are in the format of OpenAI's API. */
    static Transcript of(JsonNode conversation, int from, int to) {
        List<Message> messages = new ArrayList<>();
        Map<String, String> toolById = new HashMap<>();
        for (int i = from; i < to; i++) {
            JsonNode message = conversation.path(i);
            JsonNode calls = message.path("tool_calls");
            String text = content(message.path("content"));
            String reasoning = text(message.path("reasoning_content"));
            if (!reasoning.isEmpty()) {
                messages.add(new Message(Message.REASONING, "", reasoning));
            }
            if (!text.isEmpty() || calls.isEmpty()) {
                String tool =
                        toolById.getOrDefault(message.path("tool_call_id").textValue(), text(message.path("name")));
                messages.add(new Message(text(message.path("role")), tool, text));
            }
            for (JsonNode call : calls) {
                JsonNode function = call.path("function");
                toolById.put(text(call.path("id")), text(function.path("name")));
                messages.add(new Message(Message.CALL, text(function.path("name")), text(function.path("arguments"))));
            }
        }
        return new Transcript(messages, 0);
    }

    private static String content(JsonNode content) {
        if (!content.isArray()) {
            return text(content);
        }
        StringBuilder text = new StringBuilder();
        content.forEach(part -> text.append(text(part.has("text") ? part.get("text") : part)));
        return text.toString();
    }

    /** Returns a string as it is, nothing for null, and any other value as JSON. */
    static String text(JsonNode value) {
        if (value.isNull() || value.isMissingNode()) {
            return "";
        }
        return value.isTextual() ? value.textValue() : value.toString();
    }

    /** Keeps the first messages and the last one, at most {@code limit} in all. The limit is at least 1. */
    Transcript limitedTo(int limit) {
        if (messages.size() <= limit) {
            return this;
        }
        List<Message> kept = new ArrayList<>(messages.subList(0, limit - 1));
        kept.add(messages.get(messages.size() - 1));
        return new Transcript(kept, omitted + messages.size() - limit);
    }

    Stream<String> texts() {
        return messages.stream().flatMap(message -> Stream.of(message.role, message.tool, message.text));
    }

    Transcript withTexts(UnaryOperator<String> change) {
        return new Transcript(
                messages.stream()
                        .map(message -> new Message(
                                change.apply(message.role), change.apply(message.tool), change.apply(message.text)))
                        .toList(),
                omitted);
    }
}
