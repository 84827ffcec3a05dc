package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;

/**
 * A conversation as it was meant.
 *
 * @param messages none of them without content, but for what a tool answers
 * @param tools functions that the assistant may call, a JSON array; null where there are none
 * @param form how the record has it
 */
public record Talk(List<ChatMessage> messages, JsonNode tools, Form form) {
    /** Where a conversation's turns stand in a record. */
    public enum Form {
        /** In fields of their own: a question with its answer. */
        FIELDS,
        /** In a list, with speakers in {@code from}. */
        SPEAKERS,
        /** In a list, with speakers in {@code role}. */
        ROLES
    }

    public Talk {
        messages = List.copyOf(messages);
    }

    /** The same with all reasoning inside the texts of the answers. */
    public Talk withInlineReasoning() {
        return with(messages.stream().map(ChatMessage::withInlineReasoning).toList());
    }

    /** The same with other turns. */
    public Talk with(List<ChatMessage> others) {
        return new Talk(others, tools, form);
    }
}
