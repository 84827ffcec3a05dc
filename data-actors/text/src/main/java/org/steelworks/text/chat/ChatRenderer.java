package org.steelworks.text.chat;

import java.time.LocalDateTime;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.steelworks.text.chat.template.value.MarkedText;

/**
 * A model's chat template with its special tokens. Inference and fine-tuning both build their prompts here, so they cannot differ.
 * Immutable, safe for any thread.
 */
public final class ChatRenderer {
    private final ModelTemplate template;

    private final ToolSupport toolSupport;
    private final Optional<ChatTemplate> chatMl;
    private final SpecialTokenMatcher tokens;
    private final String endToken;
    private final String callEndToken;

    /**
     * The end-of-turn text that the template omits after the last message. Qwen1.5's first template only writes it
     * before a generation prompt.
     */
    private final MarkedText missingTurnEnd;

    /** @param ordinaryTokens the tokenizer's added tokens that are not special */
    public ChatRenderer(ModelTemplate template, Set<String> specialTokens, Set<String> ordinaryTokens) {
        this.chatMl = ChatMlRule.decide(template);
        Set<String> added = new HashSet<>(specialTokens);
        added.addAll(ordinaryTokens);
        this.template = chatMl.isPresent() ? template : template.withLayout(LayoutRule.decide(template, added));
        this.toolSupport = ToolSupport.of(this.template);
        Set<String> special = new HashSet<>(specialTokens);
        if (chatMl.isPresent()) {
            special.addAll(List.of(ChatTemplate.START, ChatTemplate.END));
        }
        this.tokens = new SpecialTokenMatcher(special, ordinaryTokens);
        String afterAnswer = template.assistantTurnSuffix();
        this.missingTurnEnd = MarkedText.of(
                afterAnswer.isEmpty() && template.generationPrompt().startsWith(ChatTemplate.END + "\n")
                        ? ChatTemplate.END + "\n"
                        : "");
        this.endToken = tokens.leadingSpecialToken(afterAnswer + missingTurnEnd);
        this.callEndToken =
                toolSupport.endsCallsWithResultTag() ? tokens.leadingSpecialToken(CallFormat.RESULT_TAG) : "";
    }

    public ModelTemplate template() {
        return template;
    }

    public ToolSupport toolSupport() {
        return toolSupport;
    }

    public ReasoningTags reasoningTags() {
        return template.layout().thoughts().tags;
    }

    public SpecialTokenMatcher tokens() {
        return tokens;
    }

    /** The special token that the template writes after an answer; empty if it writes none. */
    public String endToken() {
        return endToken;
    }

    /**
     * The special token that ends an answer with calls, if the model's turn continues after their results. It also opens
     * the first result. Empty for a template in which calls end the turn.
     */
    public String callEndToken() {
        return callEndToken;
    }

    /**
     * Rewrites a request into a form that the template can render (see {@link ToolSupport#adapt}). For plain ChatML,
     * tool definitions are appended to the system message.
     */
    public ChatRequest adapt(ChatRequest request) {
        if (reasoningTags() != ReasoningTags.ANGLE) {
            List<ChatMessage> messages = request.messages().stream()
                    .map(message -> message.withSeparateReasoning(reasoningTags()))
                    .toList();
            return toolSupport.adapt(new ChatRequest(messages, request.tools(), request.options()));
        }
        if (chatMl.isEmpty() || request.tools() == null) {
            return toolSupport.adapt(request);
        }
        return toolSupport.adapt(
                new ChatRequest(chatMl.get().withSystem(request.messages(), request.tools()), null, request.options()));
    }

    /** The Jinja text that must precede the template, so that other programs render tools as this renderer does. */
    public String toolPrelude() {
        return ToolPrelude.of(toolSupport, template.layout(), chatMl);
    }

    /** Renders the generation prompt for a request. */
    public MarkedText prompt(ChatRequest request, LocalDateTime now) {
        return template.render(adapt(request), true, now);
    }

    /**
     * Renders the result of {@link #adapt} with the fixed training date.
     *
     * @param addGenerationPrompt true to add the generation prompt, false to render a complete conversation
     */
    public MarkedText renderForTraining(ChatRequest adapted, boolean addGenerationPrompt) {
        MarkedText text = template.render(adapted, addGenerationPrompt, ModelTemplate.FIXED_DATE);
        return addGenerationPrompt || missingTurnEnd.length() == 0 ? text : text.plus(missingTurnEnd);
    }
}
