package org.steelworks.ops.workflow.check;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.steelworks.eval.source.CustomExamples;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ChatRequest;

/**
 * One request of a check.
 *
 * @param chat empty for a plain text that the model continues
 * @param text that plain text, otherwise empty
 * @param row the user's row that the chat comes from
 */
record Probe(
        String name, Optional<ChatRequest> chat, String text, int maxTokens, Optional<CustomExamples.Question> row) {
    private static final int ANSWER_TOKENS = 64;
    private static final int TEXT_TOKENS = 32;

    /** A longer prompt would take minutes on a CPU. */
    private static final int MAX_WINDOW = 1024;

    private static final String FILLER = "The ferry leaves at nine, and the market opens when it returns. ";

    /** Each repetition of {@link #FILLER} has at least this many tokens. */
    private static final int FILLER_TOKENS = 13;

    private static final String LONG_CHAT = "beyond the window";

    static Probe ofText(String name, String text) {
        return new Probe(name, Optional.empty(), text, TEXT_TOKENS, Optional.empty());
    }

    private static Probe ofChat(String name, ChatMessage... messages) {
        return ofChat(name, new ChatRequest(List.of(messages)));
    }

    private static Probe ofChat(String name, ChatRequest request) {
        return new Probe(name, Optional.of(request), "", ANSWER_TOKENS, Optional.empty());
    }

    /** Plain texts do not depend on a template. Some overflows also occur only without one. */
    static List<Probe> texts() {
        return List.of(
                ofText("plain text", "The capital of France is"),
                ofText("second plain text", "When the rain had stopped, the old fisherman walked down to the"));
    }

    /**
     * Returns the built-in chats. Some ask for short answers, so that they show where the server stops.
     *
     * @param window the model's sliding window, or 0
     */
    static List<Probe> chats(boolean hasTools, int window) {
        List<Probe> chats = new ArrayList<>(List.of(
                ofChat("one turn", user("What is the capital of France? Answer in one sentence.")),
                ofChat(
                        "several turns",
                        user("My name is Nora, and I keep bees."),
                        new ChatMessage("assistant", "Hello, Nora. How can I help?"),
                        user("What is my name, and what do I keep?")),
                ofChat(
                        "system message",
                        new ChatMessage("system", "You are the assistant of a small library. Keep your answers short."),
                        user("Can I borrow three books today?")),
                ofChat("repeated words", user("Say this three times: the red boat, the red sail, the red flag."))));
        if (window > 0 && window <= MAX_WINDOW) {
            chats.add(ofChat(
                    LONG_CHAT,
                    user("The password is walnut. " + FILLER.repeat(window / FILLER_TOKENS + 1)
                            + "What is the password?")));
        }
        if (hasTools) {
            chats.add(ofChat(
                    "tool call", new ChatRequest(List.of(user("What is the weather in Oslo?")), tools(), Map.of())));
        }
        return chats;
    }

    private static ChatMessage user(String text) {
        return new ChatMessage("user", text);
    }

    private static ArrayNode tools() {
        ArrayNode tools = JsonNodeFactory.instance.arrayNode();
        ObjectNode parameters = tools.addObject()
                .put("type", "function")
                .putObject("function")
                .put("name", "get_weather")
                .put("description", "Returns the current weather in a city.")
                .putObject("parameters")
                .put("type", "object");
        parameters
                .putObject("properties")
                .putObject("city")
                .put("type", "string")
                .put("description", "The name of the city.");
        parameters.putArray("required").add("city");
        return tools;
    }

    boolean hasTools() {
        return chat.filter(request -> request.tools() != null).isPresent();
    }

    /** Whether every server for chats must accept this request. */
    boolean isEssential() {
        return chat.isPresent() && !hasTools() && row.isEmpty() && !name.equals(LONG_CHAT);
    }

    Probe withMaxTokens(int tokens) {
        return new Probe(name, chat, text, tokens, row);
    }
}
