package org.steelworks.eval.inference;

import java.io.IOException;
import java.time.Clock;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.steelworks.text.chat.CallFormat;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ChatMlRule;
import org.steelworks.text.chat.ChatRequest;
import org.steelworks.text.chat.ChatTemplate;
import org.steelworks.text.chat.OwnTemplate;
import org.steelworks.text.chat.Reasoning;
import org.steelworks.text.chat.SpelledTokens;
import org.steelworks.text.chat.ToolSupport;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.chat.template.value.UnknownConstruct;
import org.steelworks.text.tokens.ChatTemplateText;
import org.steelworks.text.tokens.InvalidTokenizer;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Conversations as tokens, by the chat template of a tokenizer's folder: the ids that transformers gives. Special tokens come
 * from the template alone: what a message spells like one is text. Safe for any thread while the tokenizer is open.
 */
public final class ChatPrompt {
    private final Tokenizer tokenizer;
    private final Format format;
    private final SpelledTokens tokens;
    private final OptionalInt end;

    /** @param template the Jinja source, or empty */
    private record Format(Function<ChatRequest, MarkedText> render, List<CallFormat> calls, String template) {}

    private ChatPrompt(Tokenizer tokenizer, Format format, SpelledTokens tokens, OptionalInt end) {
        this.tokenizer = tokenizer;
        this.format = format;
        this.tokens = tokens;
        this.end = end;
    }

    /** @param text the template to use instead of the tokenizer's */
    static ChatPrompt of(Tokenizer tokenizer, Optional<ChatTemplateText> text) throws IOException {
        return of(tokenizer, text, Clock.system(ZoneId.systemDefault()));
    }

    /** @param clock for templates that name the day */
    static ChatPrompt of(Tokenizer tokenizer, Clock clock) throws IOException {
        return of(tokenizer, tokenizer.chatTemplate(), clock);
    }

    private static ChatPrompt of(Tokenizer tokenizer, Optional<ChatTemplateText> text, Clock clock) throws IOException {
        Set<String> special = new HashSet<>(tokenizer.special().byText().keySet());
        if (text.isEmpty()) {
            if (special.containsAll(List.of(ChatTemplate.START, ChatTemplate.END))) {
                return chatMl(tokenizer, request -> render(ChatTemplate.STEEL, request), "", special);
            }
            throw new InvalidTokenizer(tokenizer
                    + " has no chat template: the model completes text and cannot chat; pass a plain prompt without"
                    + " --chat, or put the model's chat template into chat_template.jinja");
        }
        OwnTemplate own = read(text.get());
        Optional<ChatTemplate> known = ChatMlRule.decide(own);
        ToolSupport support = ToolSupport.of(own);
        Function<ChatRequest, MarkedText> program =
                request -> own.write(support.adapt(request), true, LocalDateTime.now(clock));
        if (known.isPresent()) {
            return chatMl(
                    tokenizer,
                    request -> own.reactsTo(request.options()) ? program.apply(request) : render(known.get(), request),
                    text.get().text(),
                    special);
        }
        SpelledTokens tokens = new SpelledTokens(special);
        Integer end = tokenizer.special().byText().get(tokens.first(own.behindAnswer()));
        return new ChatPrompt(
                tokenizer,
                new Format(program, support.formats(), text.get().text()),
                tokens,
                end == null ? tokenizer.special().eos() : OptionalInt.of(end));
    }

    private static OwnTemplate read(ChatTemplateText text) throws InvalidTokenizer {
        try {
            return OwnTemplate.of(text.text(), text.tokens());
        } catch (UnknownConstruct e) {
            throw new InvalidTokenizer(text.where() + ": this chat template cannot be run because " + e.getMessage()
                    + ", which is not supported; write the whole prompt in the model's own format and give"
                    + " it without --chat");
        }
    }

    private static MarkedText render(ChatTemplate format, ChatRequest request) {
        return format.markedPrompt(
                request.tools() == null ? request.messages() : format.withSystem(request.messages(), request.tools()));
    }

    private static ChatPrompt chatMl(
            Tokenizer tokenizer, Function<ChatRequest, MarkedText> render, String template, Set<String> special) {
        special.addAll(List.of(ChatTemplate.START, ChatTemplate.END));
        int[] end = tokenizer.encode(ChatTemplate.END);
        return new ChatPrompt(
                tokenizer,
                new Format(render, List.of(CallFormat.PLAIN), template),
                new SpelledTokens(special),
                end.length == 1 ? OptionalInt.of(end[0]) : OptionalInt.empty());
    }

    /**
     * The prompt of an answer.
     *
     * @throws RefusedConversation where the template does not take this conversation; the message is for who sent it
     */
    public int[] ids(List<ChatMessage> conversation) {
        return ids(new ChatRequest(conversation));
    }

    /**
     * The same with tools and template options.
     *
     * @throws RefusedConversation as the other
     */
    public int[] ids(ChatRequest request) {
        return tokens.cut(render(request)).stream()
                .flatMapToInt(piece -> IntStream.of(
                        piece.isLiteral() ? tokenizer.encodeLiterally(piece.text()) : tokenizer.encode(piece.text())))
                .toArray();
    }

    /** Whether the template ends the prompt of this request inside a reasoning block. */
    public boolean opensReasoning(ChatRequest request) {
        MarkedText prompt = render(request);
        return Reasoning.isOpenAfter(prompt.toString().substring(prompt.endOfMessages()));
    }

    private MarkedText render(ChatRequest request) {
        try {
            return format.render.apply(request);
        } catch (UnknownConstruct e) {
            throw new RefusedConversation("the model's chat template cannot render this conversation: " + e.getMessage()
                    + ", which is not supported");
        }
    }

    /** The token that ends an answer; empty where there is none. */
    public OptionalInt end() {
        return end;
    }

    /** How the model may write tool calls; empty if its template has a format that cannot be parsed. */
    public List<CallFormat> callFormats() {
        return format.calls;
    }

    /** Whether the template's source has a tag of reasoning. */
    public boolean hasReasoningTags() {
        return format.template.contains(Reasoning.OPEN) || format.template.contains(Reasoning.CLOSE);
    }

    /** Whether the template's source names a variable. */
    public boolean mentions(String option) {
        return Pattern.compile("\\b" + Pattern.quote(option) + "\\b")
                .matcher(format.template)
                .find();
    }
}
