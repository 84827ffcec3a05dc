package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;

/**
 * ChatML, the Qwen chat format that Steel-LLM uses. Each message is {@code <|im_start|>role\ncontent<|im_end|>\n}.
 *
 * @param system the default system message, or null to add none
 */
public record ChatTemplate(String system) {
    /** Begins a message. */
    public static final String START = "<|im_start|>";
    /** Ends a message. */
    public static final String END = "<|im_end|>";
    /** ChatML with Steel-LLM's default system message. */
    public static final ChatTemplate STEEL = new ChatTemplate("You are a helpful assistant.");

    /** Renders a conversation without a generation prompt. */
    public String render(List<ChatMessage> messages) {
        StringBuilder text = new StringBuilder();
        for (ChatMessage message : messages.isEmpty() ? messages : withSystem(messages, null)) {
            text.append(START + message.role() + '\n' + message.text() + END + '\n');
        }
        return text.toString();
    }

    /** Renders a conversation, followed by the assistant's generation prompt. */
    public String prompt(List<ChatMessage> messages) {
        return render(messages) + START + "assistant\n";
    }

    /**
     * Adds the default system message if needed, and appends the tool descriptions to the system message.
     *
     * @param tools null if there are none
     */
    public List<ChatMessage> withSystem(List<ChatMessage> conversation, JsonNode tools) {
        List<ChatMessage> messages = new ArrayList<>(conversation);
        boolean hasSystem = !messages.isEmpty() && messages.get(0).role().equals("system");
        if (!hasSystem && (system != null || tools != null)) {
            messages.add(0, new ChatMessage("system", system == null ? "" : system));
        }
        if (tools != null) {
            messages.set(0, ToolText.appendTo(messages.get(0), tools));
        }
        return messages;
    }
}
