package org.steelworks.text.chat;

import java.time.LocalDateTime;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.tokens.Tokenizer;

/**
 * A model's chat template with its tokenizer. Inference and fine-tuning both build their prompts here, so they cannot differ. Safe
 * for any thread while the tokenizer is open.
 */
public final class ChatRenderer {
    private final OwnTemplate template;
    private final Tokenizer tokenizer;
    private final ToolSupport support;
    private final Optional<ChatTemplate> chatMl;
    private final SpelledTokens tokens;
    private final String endToken;

    /** What the template omits at the end of the last message. Qwen1.5's first template closes it only before a prompt. */
    private final MarkedText closing;

    public ChatRenderer(OwnTemplate template, Tokenizer tokenizer) {
        this.template = template;
        this.tokenizer = tokenizer;
        this.support = ToolSupport.of(template);
        this.chatMl = ChatMlRule.decide(template);
        Set<String> special = new HashSet<>(tokenizer.special().byText().keySet());
        if (chatMl.isPresent()) {
            special.addAll(List.of(ChatTemplate.START, ChatTemplate.END));
        }
        this.tokens = new SpelledTokens(special, tokenizer.special().ordinary());
        String afterAnswer = template.behindAnswer();
        this.closing = MarkedText.of(
                afterAnswer.isEmpty() && template.beforeAnswer().startsWith(ChatTemplate.END + "\n")
                        ? ChatTemplate.END + "\n"
                        : "");
        this.endToken = tokens.first(afterAnswer + closing);
    }

    public OwnTemplate template() {
        return template;
    }

    public ToolSupport support() {
        return support;
    }

    public SpelledTokens tokens() {
        return tokens;
    }

    /** The special token that the template writes after an answer; empty if it writes none. */
    public String endToken() {
        return endToken;
    }

    /** The request in the form that the template needs. Plain ChatML gets the tools after its default system message. */
    public ChatRequest adapt(ChatRequest request) {
        if (chatMl.isEmpty() || request.tools() == null) {
            return support.adapt(request);
        }
        return support.adapt(
                new ChatRequest(chatMl.get().withSystem(request.messages(), request.tools()), null, request.options()));
    }

    /** The prompt of the answer to a request. */
    public MarkedText prompt(ChatRequest request, LocalDateTime now) {
        return template.write(adapt(request), true, now);
    }

    /** An adapted request with the fixed date of training: a prompt, or a conversation that ends with its last message. */
    public MarkedText forTraining(ChatRequest adapted, boolean isPrompt) {
        MarkedText text = template.write(adapted, isPrompt, OwnTemplate.ANY_DAY);
        return isPrompt || closing.length() == 0 ? text : text.plus(closing);
    }

    /** The ids of rendered text. A special token that a message spells is encoded as text. */
    public int[] ids(MarkedText text) {
        List<SpelledTokens.Piece> pieces = tokens.cut(text);
        return pieces.size() == 1
                ? ids(pieces.get(0))
                : pieces.stream()
                        .flatMapToInt(piece -> IntStream.of(ids(piece)))
                        .toArray();
    }

    private int[] ids(SpelledTokens.Piece piece) {
        return piece.isLiteral() ? tokenizer.encodeLiterally(piece.text()) : tokenizer.encode(piece.text());
    }
}
