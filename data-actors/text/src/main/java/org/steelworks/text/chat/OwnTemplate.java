package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.text.chat.template.JinjaTemplate;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.chat.template.value.UnknownConstruct;

/**
 * The chat template that a model brings, given what transformers gives it. Immutable, safe for any thread.
 *
 * @param tokens texts that it may use, by name, such as {@code bos_token}
 */
public record OwnTemplate(JinjaTemplate program, Map<String, String> tokens) {

    /** The date of probes and of training, whose rows must be the same on any day. */
    public static final LocalDateTime ANY_DAY = LocalDateTime.of(2000, 1, 1, 0, 0);

    private static final ChatMessage USER = new ChatMessage("user", "One?");
    private static final ChatMessage ASSISTANT = new ChatMessage("assistant", "Two.");

    public OwnTemplate {
        tokens = Map.copyOf(tokens);
    }

    /**
     * Reads a template, and tries it, so that what it lacks shows before somebody talks to the model.
     *
     * @throws UnknownConstruct where it needs what is not known here
     */
    public static OwnTemplate of(String template, Map<String, String> tokens) {
        OwnTemplate own = new OwnTemplate(JinjaTemplate.of(template), tokens);
        for (List<ChatMessage> conversation : List.of(
                List.of(USER), List.of(new ChatMessage("system", "Be brief."), USER), List.of(USER, ASSISTANT, USER))) {
            try {
                own.write(conversation, true, ANY_DAY);
            } catch (RefusedConversation e) {
                // a template may take no system messages, for example; who sends one is told then
            }
        }
        return own;
    }

    /**
     * A conversation in the model's format.
     *
     * @param isPrompt whether the assistant is to speak next
     * @param now for templates that name the day
     * @throws RefusedConversation where the template does not take it
     */
    public MarkedText write(List<ChatMessage> conversation, boolean isPrompt, LocalDateTime now) {
        return write(new ChatRequest(conversation), isPrompt, now);
    }

    /** The same with tools and options. All of their text counts as that of a message, including the keys of objects. */
    public MarkedText write(ChatRequest request, boolean isPrompt, LocalDateTime now) {
        List<Map<String, Object>> messages = new ArrayList<>();
        for (ChatMessage message : request.messages()) {
            messages.add(TemplateValues.message(message, messages.size()));
        }
        Map<String, Object> values = new HashMap<>();
        request.options().forEach((name, value) -> values.put(name, TemplateValues.json(value, MarkedText.MESSAGE)));
        values.putAll(tokens);
        values.put("messages", messages);
        values.put("add_generation_prompt", isPrompt);
        values.put("tools", TemplateValues.json(request.tools(), MessagePart.TOOLS));
        values.put("documents", null);
        return program.render(values, now);
    }

    /** Whether an option changes the prompt of a simple question. */
    public boolean reactsTo(Map<String, JsonNode> options) {
        return !options.isEmpty()
                && !write(new ChatRequest(List.of(USER), null, options), true, ANY_DAY)
                        .equals(write(List.of(USER), true, ANY_DAY));
    }

    /** What it writes where the assistant is to speak; empty where it does not take the question that is tried. */
    public String beforeAnswer() {
        try {
            String asked = write(List.of(USER), false, ANY_DAY).toString();
            String prompt = write(List.of(USER), true, ANY_DAY).toString();
            return prompt.startsWith(asked) ? prompt.substring(asked.length()) : "";
        } catch (RefusedConversation e) {
            return "";
        }
    }

    /** What it writes behind an answer; empty where it does not take the conversation that is tried. */
    public String behindAnswer() {
        try {
            MarkedText written = write(List.of(USER, ASSISTANT), false, ANY_DAY);
            return written.toString().substring(written.endOfMessages());
        } catch (RefusedConversation e) {
            return "";
        }
    }
}
