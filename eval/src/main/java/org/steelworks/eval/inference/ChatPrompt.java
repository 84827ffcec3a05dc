package org.steelworks.eval.inference;

import java.io.IOException;
import java.time.Clock;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Collectors;
import org.steelworks.data.finetune.example.TemplateRule;
import org.steelworks.text.chat.CallFormat;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ChatRenderer;
import org.steelworks.text.chat.ChatRequest;
import org.steelworks.text.chat.ModelTemplate;
import org.steelworks.text.chat.ParsedConversation;
import org.steelworks.text.chat.Reasoning;
import org.steelworks.text.chat.ReasoningTags;
import org.steelworks.text.chat.sample.PieceEncoder;
import org.steelworks.text.chat.sample.SampleRule;
import org.steelworks.text.chat.sample.TextSample;
import org.steelworks.text.chat.sample.UnlearnableAnswer;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.chat.template.value.UnknownConstruct;
import org.steelworks.text.tokens.ChatTemplateText;
import org.steelworks.text.tokens.InvalidTokenizer;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Tokenizes conversations with a chat template, producing the same ids as transformers. Only the template can emit
 * special tokens. Message text that spells a special token is encoded as plain text.
 *
 * <p>Thread-safe while the tokenizer is open.
 */
public final class ChatPrompt {
    private final Tokenizer tokenizer;
    private final ChatRenderer renderer;
    private final ChatTemplateText template;
    private final Clock clock;
    private final OptionalInt endToken;

    private ChatPrompt(Tokenizer tokenizer, ChatTemplateText text, Clock clock) throws InvalidTokenizer {
        this.tokenizer = tokenizer;
        this.renderer = tokenizer.renderer(parseTemplate(text));
        this.template = text;
        this.clock = clock;
        this.endToken = endToken(tokenizer, renderer.endToken());
    }

    private static OptionalInt endToken(Tokenizer tokenizer, String token) {
        if (token.isEmpty()) {
            return tokenizer.specialTokens().eos();
        }
        Integer specialId = tokenizer.specialTokens().byText().get(token);
        int[] ids = specialId == null ? tokenizer.encode(token) : new int[] {specialId};
        return ids.length == 1 ? OptionalInt.of(ids[0]) : OptionalInt.empty();
    }

    /** @param text the template to use instead of the tokenizer's */
    static ChatPrompt of(Tokenizer tokenizer, Optional<ChatTemplateText> text) throws IOException {
        return of(tokenizer, text, Clock.system(ZoneId.systemDefault()));
    }

    /** Returns the format that renders prompts with the fixed date of training. Without a template, it is ChatML. */
    public static ChatPrompt forTraining(Tokenizer tokenizer, Optional<ChatTemplateText> text) throws IOException {
        return of(tokenizer, text, Clock.fixed(ModelTemplate.FIXED_DATE.toInstant(ZoneOffset.UTC), ZoneOffset.UTC));
    }

    /** @param clock provides the date for templates that include it */
    static ChatPrompt of(Tokenizer tokenizer, Clock clock) throws IOException {
        return of(tokenizer, tokenizer.chatTemplate(), clock);
    }

    private static ChatPrompt of(Tokenizer tokenizer, Optional<ChatTemplateText> text, Clock clock) throws IOException {
        if (text.isEmpty() && !TemplateRule.hasChatMl(tokenizer)) {
            throw new InvalidTokenizer(tokenizer
                    + " has no chat template: the model completes text and cannot chat; pass a plain prompt without"
                    + " --chat, or put the model's chat template into chat_template.jinja");
        }
        return new ChatPrompt(tokenizer, text.orElse(TemplateRule.QWEN), clock);
    }

    private static ModelTemplate parseTemplate(ChatTemplateText text) throws InvalidTokenizer {
        try {
            return ModelTemplate.of(text.text(), text.tokens());
        } catch (UnknownConstruct e) {
            throw new InvalidTokenizer(text.where() + ": this chat template cannot be run because " + e.getMessage()
                    + ", which is not supported; write the whole prompt in the model's own format and give"
                    + " it without --chat");
        }
    }

    /** Returns the request for a row of a data set, as fine-tuning builds it. */
    public ChatRequest request(ParsedConversation row) {
        ParsedConversation inlined = row.withInlineReasoning();
        return (!inlined.equals(row) && TemplateRule.inlinesReasoning(template) ? inlined : row).toRequest();
    }

    /**
     * Returns the token ids that prompt the assistant's next answer.
     *
     * @throws RefusedConversation if the template rejects the conversation. The message is meant for the client.
     */
    public int[] ids(List<ChatMessage> conversation) {
        return ids(new ChatRequest(conversation));
    }

    /**
     * Returns the prompt's token ids for a request with tools and template options.
     *
     * @throws RefusedConversation if the template rejects the request
     */
    public int[] ids(ChatRequest request) {
        return tokenizer.encodeChat(render(request), renderer.tokens());
    }

    /**
     * Returns the tokens that fine-tuning trains on if this answer follows the request. They include the end token, and
     * what the template writes before the answer, such as a space or an empty reasoning block.
     *
     * @throws RefusedConversation if the template cannot render the answer after the request
     */
    public int[] answerIds(ChatRequest request, ChatMessage answer) {
        List<ChatMessage> messages = new ArrayList<>(request.messages());
        messages.add(answer);
        try {
            ChatRequest adapted = renderer.adapt(new ChatRequest(messages, request.tools(), request.options()));
            TextSample sample = new SampleRule(renderer)
                    .firstSample(adapted, List.of(adapted.messages().size() - 1));
            TextSample.Span target = sample.targets().get(0);
            return new PieceEncoder(text -> tokenizer.encodeChat(text, renderer.tokens()), renderer.tokens())
                    .encode(sample.text(), target.start(), target.end())
                    .ids();
        } catch (UnknownConstruct | UnlearnableAnswer e) {
            throw new RefusedConversation("the model's chat template cannot render an answer here: " + e.getMessage());
        }
    }

    /** Whether the template ends the prompt of this request inside a reasoning block. */
    public boolean opensReasoning(ChatRequest request) {
        MarkedText prompt = render(request);
        return Reasoning.endsWithOpenTag(prompt.toString().substring(prompt.endOfMessages()));
    }

    /**
     * Returns the text of a request's prompt.
     *
     * @throws RefusedConversation if the template rejects the request
     */
    public MarkedText render(ChatRequest request) {
        try {
            return renderer.prompt(request, LocalDateTime.now(clock));
        } catch (UnknownConstruct e) {
            throw new RefusedConversation("the model's chat template cannot render this conversation: " + e.getMessage()
                    + ", which is not supported");
        }
    }

    public ChatRenderer renderer() {
        return renderer;
    }

    /** The token that ends an answer, or empty if there is none. */
    public OptionalInt endToken() {
        return endToken;
    }

    /** The token that ends an answer with calls, if that is not the {@link #endToken}. */
    public OptionalInt callEndToken() {
        return renderer.callEndToken().isEmpty() ? OptionalInt.empty() : endToken(tokenizer, renderer.callEndToken());
    }

    /** The model's tool call formats, or empty if the template's format cannot be parsed. */
    public List<CallFormat> toolCallFormats() {
        return renderer.toolSupport().formats();
    }

    /** The text of the tags of reasoning and tool calls. Special tokens in it keep their text in an answer with tools. */
    public String markup() {
        return reasoningTags().open()
                + reasoningTags().close()
                + toolCallFormats().stream().map(CallFormat::text).collect(Collectors.joining("\n"));
    }

    /** The special tokens whose text occurs in the {@link #markup}, or in a part of it. */
    public Set<Integer> specialTokensIn(String markup) {
        return tokenizer.specialTokens().byText().entrySet().stream()
                .filter(token -> markup.contains(token.getKey()))
                .map(Map.Entry::getValue)
                .collect(Collectors.toSet());
    }

    /** The tags in which the model would reason. */
    public ReasoningTags reasoningTags() {
        return renderer.reasoningTags();
    }

    /** Whether the template's source contains a reasoning tag. */
    public boolean hasReasoningTags() {
        return template.text().contains(Reasoning.OPEN) || template.text().contains(Reasoning.CLOSE);
    }

    /** Whether the template's source mentions the given variable. */
    public boolean referencesVariable(String option) {
        return renderer.template().program().references(option);
    }

    /** See {@link ChatRenderer#toolPrelude}. */
    public String toolPrelude() {
        return renderer.toolPrelude();
    }
}
