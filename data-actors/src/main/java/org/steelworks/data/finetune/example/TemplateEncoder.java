package org.steelworks.data.finetune.example;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import org.steelworks.data.finetune.example.ChatEncoder.Encoded;
import org.steelworks.data.finetune.row.Use;
import org.steelworks.text.chat.ChatRenderer;
import org.steelworks.text.chat.ChatRequest;
import org.steelworks.text.chat.MessagePart;
import org.steelworks.text.chat.ParsedConversation;
import org.steelworks.text.chat.sample.PieceEncoder;
import org.steelworks.text.chat.sample.PieceEncoder.Piece;
import org.steelworks.text.chat.sample.SampleRule;
import org.steelworks.text.chat.sample.TextCoverage;
import org.steelworks.text.chat.sample.TextSample;
import org.steelworks.text.chat.sample.TextSample.Span;
import org.steelworks.text.chat.template.value.MarkedText;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Tokenizes the samples that {@link SampleRule} derives from a chat template. Each target (an assistant turn to train
 * on) is preceded by exactly the token IDs of its generation prompt.
 */
final class TemplateEncoder implements ChatEncoder {
    private static final int[] NO_TOKENS = {};

    private final ChatRenderer renderer;
    private final SampleRule rule;
    private final PieceEncoder encoder;
    private final boolean isQwen;

    /**
     * @param parseSpecialTokens whether special tokens in a message are encoded as such, rather than as plain text
     * @param isQwen true for {@code data.template: qwen}, which keeps all reasoning and trains on the line feed after
     *     an answer
     */
    TemplateEncoder(Tokenizer tokenizer, ChatRenderer renderer, boolean parseSpecialTokens, boolean isQwen) {
        this.renderer = renderer;
        this.rule = new SampleRule(renderer);
        this.encoder = new PieceEncoder(
                text -> parseSpecialTokens
                        ? tokenizer.encode(text.toString())
                        : tokenizer.encodeChat(text, renderer.tokens()),
                renderer.tokens());
        this.isQwen = isQwen;
    }

    @Override
    public Encoded encodeConversation(
            ParsedConversation conversation, List<Boolean> lossFlags, boolean singleSample, int maxTokens) {
        ChatRequest request = request(conversation);
        List<Integer> answerIndices = ChatEncoder.answerIndexes(request.messages());
        int lastAnswerIndex = answerIndices.get(answerIndices.size() - 1);
        Map<Integer, Boolean> hasLossByMessage = new HashMap<>();
        answerIndices.forEach(answer -> hasLossByMessage.put(answer, lossFlags.get(hasLossByMessage.size())));
        List<Integer> remainingAnswers = answerIndices.stream()
                .filter(answer -> answer == lastAnswerIndex || (!singleSample && hasLossByMessage.get(answer)))
                .toList();
        List<List<EncodedTurn>> samples = new ArrayList<>();
        TextCoverage coverage = new TextCoverage(request);
        while (!remainingAnswers.isEmpty()) {
            TextSample sample = rule.firstSample(request, remainingAnswers);
            List<EncodedTurn> turns = new ArrayList<>();
            int encodedTargets = encode(sample, hasLossByMessage, singleSample, turns);
            if (singleSample || hasLossByMessage.get(remainingAnswers.get(0))) {
                samples.add(turns);
                coverage.add(sample.text());
            }
            remainingAnswers = remainingAnswers.subList(
                    EncodedTurn.length(turns) > maxTokens
                            ? Math.max(encodedTargets, remainingAnswers.size() - 1)
                            : encodedTargets,
                    remainingAnswers.size());
        }
        return toEncoded(samples, coverage);
    }

    /**
     * Tokenizes a sample into {@code turns}, and returns the number of targets encoded. Stops early if a later prompt
     * would tokenize the preceding text differently.
     */
    private int encode(
            TextSample sample, Map<Integer, Boolean> hasLossByMessage, boolean singleSample, List<EncodedTurn> turns) {
        MarkedText text = sample.text();
        int charOffset = 0;
        int encodedTargets = 0;
        for (Span span : sample.targets()) {
            Piece promptPiece = encoder.encode(text, charOffset, span.start());
            if (!promptPiece.isTokenAligned()) {
                return encodedTargets;
            }
            int tokenOffset = 0;
            for (Span contextAnswer :
                    rule.maskedAnswerSpans(text, charOffset, span.start(), hasLossByMessage::containsKey)) {
                int start = tokenOffsetAt(promptPiece.ids(), tokenOffset, text, charOffset, contextAnswer.start());
                int end = Math.max(
                        start, tokenOffsetAt(promptPiece.ids(), tokenOffset, text, charOffset, end(contextAnswer)));
                turns.add(new EncodedTurn(
                        Arrays.copyOfRange(promptPiece.ids(), tokenOffset, start),
                        Arrays.copyOfRange(promptPiece.ids(), start, end),
                        singleSample && hasLossByMessage.get(contextAnswer.messageIndex())));
                tokenOffset = end;
                charOffset = end(contextAnswer);
            }
            charOffset = end(span);
            Piece target = encoder.encode(text, span.start(), charOffset);
            turns.add(new EncodedTurn(
                    Arrays.copyOfRange(promptPiece.ids(), tokenOffset, promptPiece.ids().length),
                    target.ids(),
                    hasLossByMessage.get(span.messageIndex())));
            encodedTargets++;
            if (!target.isTokenAligned() && encodedTargets < sample.targets().size()) {
                return encodedTargets;
            }
        }
        if (charOffset < text.length()) {
            turns.add(new EncodedTurn(
                    encoder.encode(text, charOffset, text.length()).ids(), NO_TOKENS));
        }
        return encodedTargets;
    }

    private int end(Span answer) {
        return answer.end() + (isQwen ? 1 : 0);
    }

    /**
     * Returns the number of tokens that end at or before character offset {@code to}.
     *
     * @param fromTokenOffset the same count for character offset {@code from}
     */
    private int tokenOffsetAt(int[] ids, int fromTokenOffset, MarkedText text, int from, int to) {
        int[] piece = encoder.encode(text, from, to).ids();
        int commonPrefixLength = Arrays.mismatch(ids, fromTokenOffset, ids.length, piece, 0, piece.length);
        return commonPrefixLength < 0 ? ids.length : fromTokenOffset + commonPrefixLength;
    }

    @Override
    public Encoded encodePrompt(ParsedConversation conversation) {
        ChatRequest request = request(conversation);
        MarkedText text = renderer.renderForTraining(request, true);
        TextCoverage coverage = new TextCoverage(request);
        coverage.add(text);
        return toEncoded(
                List.of(List.of(
                        new EncodedTurn(encoder.encode(text, 0, text.length()).ids(), NO_TOKENS))),
                coverage);
    }

    private ChatRequest request(ParsedConversation conversation) {
        ChatRequest request = renderer.adapt((isQwen ? conversation.withInlineReasoning() : conversation).toRequest());
        if (request.messages().size() >= MessagePart.MAX_MESSAGES) {
            throw new RefusedConversation("it has " + request.messages().size() + " messages, and must have fewer than "
                    + MessagePart.MAX_MESSAGES);
        }
        return request;
    }

    private static Encoded toEncoded(List<List<EncodedTurn>> samples, TextCoverage coverage) {
        List<TextCoverage.Omitted> omitted = coverage.omitted();
        return new Encoded(samples, isRenderedPredicate(coverage, omitted), !omitted.isEmpty());
    }

    private static BiPredicate<Use, String> isRenderedPredicate(
            TextCoverage coverage, List<TextCoverage.Omitted> omitted) {
        return (use, text) -> switch (use) {
            case TOOLS ->
                !coverage.omitsTools()
                        && omitted.stream().noneMatch(part -> part.text().contains("<tools>"));
            case CALL_ID -> coverage.has(MessagePart.ID);
            case TOOL_NAME -> coverage.has(MessagePart.NAME);
            default -> omitted.isEmpty() || omitted.stream().noneMatch(part -> matchesField(part, use, text));
        };
    }

    /**
     * Whether a message part that the template omitted corresponds to a field's text. System messages and tool results
     * match by substring, because adapting a request to a template may add text around them.
     */
    private static boolean matchesField(TextCoverage.Omitted omitted, Use use, String text) {
        return switch (use) {
            case REASONING ->
                omitted.part() == MessagePart.REASONING && omitted.text().contains(text);
            case CALL -> omitted.part() == MessagePart.CALLS && omitted.text().equals(text);
            case SYSTEM -> omitted.role().equals("system") && omitted.text().startsWith(text);
            case RESULT ->
                List.of("tool", "user").contains(omitted.role())
                        && omitted.text().contains(text);
            default ->
                omitted.part() == MessagePart.CONTENT
                        && (omitted.role().equals("assistant")
                                || (omitted.role().equals("user") && use == Use.PROMPT))
                        && omitted.text().equals(text);
        };
    }
}
