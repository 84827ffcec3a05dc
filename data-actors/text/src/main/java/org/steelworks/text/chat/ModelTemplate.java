package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import java.time.LocalDateTime;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.steelworks.text.chat.template.JinjaTemplate;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.chat.template.value.UnknownConstruct;

/**
 * A model's Jinja chat template, rendered with the same variables as in transformers. Immutable and thread-safe.
 *
 * @param tokens the special tokens by variable name, such as {@code bos_token}
 */
public record ModelTemplate(JinjaTemplate program, Map<String, String> tokens, MessageLayout layout) {

    /** The fixed date for probes and training, so that samples do not depend on the current day. */
    public static final LocalDateTime FIXED_DATE = LocalDateTime.of(2000, 1, 1, 0, 0);

    private static final String THINK_TOKEN = "<|think|>";
    private static final ChatMessage USER = new ChatMessage("user", "One?");
    private static final ChatMessage ASSISTANT = new ChatMessage("assistant", "Two.");

    public ModelTemplate {
        tokens = Map.copyOf(tokens);
    }

    /**
     * Parses a template and renders test conversations, so that unsupported features are found at load time.
     *
     * @throws UnknownConstruct if the template uses an unsupported Jinja feature
     */
    public static ModelTemplate of(String template, Map<String, String> tokens) {
        ModelTemplate parsed = new ModelTemplate(JinjaTemplate.of(template), tokens, MessageLayout.STANDARD);
        for (List<ChatMessage> conversation : List.of(
                List.of(USER), List.of(new ChatMessage("system", "Be brief."), USER), List.of(USER, ASSISTANT, USER))) {
            try {
                parsed.render(conversation, true, FIXED_DATE);
            } catch (RefusedConversation e) {
                // A template may reject system messages, for example. That is reported when a request contains one.
            }
        }
        return parsed;
    }

    ModelTemplate withLayout(MessageLayout other) {
        return new ModelTemplate(program, tokens, other);
    }

    /**
     * Renders a conversation in the model's format.
     *
     * @param addGenerationPrompt whether to add the generation prompt
     * @param now the current time, for templates that print the date
     * @throws RefusedConversation if the template rejects the conversation
     */
    public MarkedText render(List<ChatMessage> conversation, boolean addGenerationPrompt, LocalDateTime now) {
        return render(new ChatRequest(conversation), addGenerationPrompt, now);
    }

    /**
     * Renders a conversation with tools and options. All their strings, including object keys, are marked as message
     * text.
     */
    public MarkedText render(ChatRequest request, boolean addGenerationPrompt, LocalDateTime now) {
        Map<String, Object> values = new HashMap<>();
        request.options().forEach((name, value) -> values.put(name, TemplateValues.json(value, MarkedText.MESSAGE)));
        values.putAll(tokens);
        values.put("messages", layout.messages(request, program));
        values.put("add_generation_prompt", addGenerationPrompt);
        values.put("tools", TemplateValues.json(request.tools(), MessagePart.TOOLS));
        values.put("documents", null);
        return layout.withMovedTexts(program.render(values, now), request);
    }

    /** Returns whether these template options change the rendered prompt for a single user message. */
    public boolean isAffectedBy(Map<String, JsonNode> options) {
        return !options.isEmpty()
                && !render(new ChatRequest(List.of(USER), null, options), true, FIXED_DATE)
                        .equals(render(List.of(USER), true, FIXED_DATE));
    }

    /** Whether the template asks for reasoning with Gemma 4's token, but not with these options. */
    public boolean withholdsThinkToken(Map<String, JsonNode> options) {
        return !writesThinkToken(options) && writesThinkToken(Map.of("enable_thinking", BooleanNode.TRUE));
    }

    private boolean writesThinkToken(Map<String, JsonNode> options) {
        try {
            return render(new ChatRequest(List.of(USER), null, options), true, FIXED_DATE)
                    .toString()
                    .contains(THINK_TOKEN);
        } catch (RefusedConversation e) {
            return false;
        }
    }

    /** The generation prompt that the template appends, or empty if it rejects the probe question. */
    public String generationPrompt() {
        try {
            String withoutPrompt = render(List.of(USER), false, FIXED_DATE).toString();
            String prompt = render(List.of(USER), true, FIXED_DATE).toString();
            return prompt.startsWith(withoutPrompt) ? prompt.substring(withoutPrompt.length()) : "";
        } catch (RefusedConversation e) {
            return "";
        }
    }

    /** The system message that the template adds to a conversation without one. */
    public Optional<String> defaultSystem() {
        String marker = "probe_system";
        try {
            String without = render(List.of(USER), true, FIXED_DATE).toString();
            String[] around = render(List.of(new ChatMessage("system", marker), USER), true, FIXED_DATE)
                    .toString()
                    .split(marker, -1);
            return around.length == 2
                            && without.length() > around[0].length() + around[1].length()
                            && without.startsWith(around[0])
                            && without.endsWith(around[1])
                    ? Optional.of(without.substring(around[0].length(), without.length() - around[1].length()))
                    : Optional.empty();
        } catch (RefusedConversation e) {
            return Optional.empty();
        }
    }

    /** The text that the template writes after an answer, or empty if it rejects the probe conversation. */
    public String assistantTurnSuffix() {
        try {
            MarkedText rendered = render(List.of(USER, ASSISTANT), false, FIXED_DATE);
            return rendered.toString().substring(rendered.endOfMessages());
        } catch (RefusedConversation e) {
            return "";
        }
    }
}
