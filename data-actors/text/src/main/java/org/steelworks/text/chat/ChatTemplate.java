package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;

/**
 * The chat format of Qwen that Steel-LLM uses, ChatML: each message is {@code <|im_start|>role\ncontent<|im_end|>\n}.
 *
 * @param system the system message of conversations that do not begin with one, or null where they get none
 */
public record ChatTemplate(String system) {
    /** Begins a message. */
    public static final String START = "<|im_start|>";
    /** Ends a message. */
    public static final String END = "<|im_end|>";
    /** That of Steel-LLM. */
    public static final ChatTemplate STEEL = new ChatTemplate("You are a helpful assistant.");

    /** The conversation as text that ends behind its last message. */
    public String render(List<ChatMessage> messages) {
        StringBuilder text = new StringBuilder();
        for (ChatMessage message : messages.isEmpty() ? messages : withSystem(messages, null)) {
            text.append(START + message.role() + '\n' + message.text() + END + '\n');
        }
        return text.toString();
    }

    /** The conversation as text that ends where the assistant begins to speak. */
    public String prompt(List<ChatMessage> messages) {
        return render(messages) + START + "assistant\n";
    }

    /**
     * The messages with a system message first, in which the functions that may be called are described.
     *
     * @param tools null if there are none
     */
    public List<ChatMessage> withSystem(List<ChatMessage> conversation, JsonNode tools) {
        List<ChatMessage> messages = new ArrayList<>(conversation);
        boolean hasOwn = !messages.isEmpty() && messages.get(0).role().equals("system");
        if (!hasOwn && (system != null || tools != null)) {
            messages.add(0, new ChatMessage("system", system == null ? "" : system));
        }
        if (tools != null) {
            messages.set(0, ToolText.after(messages.get(0), tools));
        }
        return messages;
    }
}
