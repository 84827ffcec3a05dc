package org.steelworks.ops.cli.model;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.eval.task.answer.FinalAnswer;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ReasoningTags;

/** The message history of a chat, oldest first. */
final class Conversation {
    /** Counts the tokens of messages after the chat template is applied. */
    @FunctionalInterface
    interface TokenCounter {
        int count(List<ChatMessage> messages) throws IOException;
    }

    private static final String ASSISTANT = "assistant";

    private final List<ChatMessage> turns = new ArrayList<>();
    /** The system prompt, or null for the model's default. */
    private String system;

    Conversation(String system) {
        this.system = system;
    }

    /**
     * Clears the history.
     *
     * @param newSystem the system prompt, or null for the model's default
     */
    void reset(String newSystem) {
        system = newSystem;
        turns.clear();
    }

    String system() {
        return system;
    }

    void addUserMessage(String text) {
        turns.add(new ChatMessage("user", text));
    }

    /**
     * Appends an assistant turn, adding any missing opening or closing reasoning tag. Chat templates need both tags to
     * separate reasoning from the answer.
     *
     * @param startsInReasoning whether the prompt has already opened the reasoning block
     */
    void addAssistantMessage(String output, boolean startsInReasoning, ReasoningTags modelTags) {
        String text = FinalAnswer.withOpeningTag(output, startsInReasoning, modelTags);
        ReasoningTags tags = modelTags.in(text);
        String missingTag = tags.areAtStartOf(text) && !text.contains(tags.close()) ? "\n" + tags.close() : "";
        turns.add(new ChatMessage(ASSISTANT, text + missingTag));
    }

    /** Removes the last message. */
    void removeLast() {
        turns.remove(turns.size() - 1);
    }

    List<ChatMessage> messages() {
        List<ChatMessage> all = new ArrayList<>();
        if (system != null) {
            all.add(new ChatMessage("system", system));
        }
        all.addAll(turns);
        return all;
    }

    /**
     * Drops the oldest turns until the conversation has at most {@code maxTokens} tokens. Always keeps the last message.
     *
     * @return the number of messages dropped
     */
    int truncateToFit(TokenCounter tokenCounter, int maxTokens) throws IOException {
        int dropped = 0;
        while (turns.size() > 1 && tokenCounter.count(messages()) > maxTokens) {
            do {
                turns.remove(0);
                dropped++;
            } while (turns.size() > 1 && turns.get(0).role().equals(ASSISTANT));
        }
        return dropped;
    }

    /** Appends the conversation to a file as one JSON line, in the fine-tuning format. */
    void save(Path file) throws IOException {
        ObjectNode line = JsonNodeFactory.instance.objectNode();
        ArrayNode messages = line.putArray("messages");
        messages()
                .forEach(message ->
                        messages.addObject().put("role", message.role()).put("content", message.content()));
        Files.writeString(
                file, line + "\n", StandardCharsets.UTF_8, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }
}
