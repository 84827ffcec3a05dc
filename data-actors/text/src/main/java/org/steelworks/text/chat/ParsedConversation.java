package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Map;

/**
 * A conversation parsed from a data set record.
 *
 * @param messages the turns. Only tool results may be empty
 * @param tools a JSON array of the functions that the assistant may call, or null if there are none
 * @param form the layout of the source record
 */
public record ParsedConversation(List<ChatMessage> messages, JsonNode tools, Form form) {
    /** How a record stores the turns of a conversation. */
    public enum Form {
        /** In separate question and answer fields. */
        FIELDS,
        /** In a list, with speakers in {@code from}. */
        SPEAKERS,
        /** In a list, with speakers in {@code role}. */
        ROLES
    }

    public ParsedConversation {
        messages = List.copyOf(messages);
    }

    /** Returns a copy with all reasoning inlined in the answers' content. */
    public ParsedConversation withInlineReasoning() {
        return withMessages(
                messages.stream().map(ChatMessage::withInlineReasoning).toList());
    }

    /** Returns the input of a chat template. */
    public ChatRequest toRequest() {
        return new ChatRequest(messages, tools, Map.of());
    }

    /** Returns a copy with other messages. */
    public ParsedConversation withMessages(List<ChatMessage> newMessages) {
        return new ParsedConversation(newMessages, tools, form);
    }
}
