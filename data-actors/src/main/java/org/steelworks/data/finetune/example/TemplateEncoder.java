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
import org.steelworks.text.chat.Talk;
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
    private static final int[] NONE = {};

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
    public Encoded conversation(Talk talk, List<Boolean> trained, boolean singleSample, int limit) {
        ChatRequest request = request(talk);
        List<Integer> answers = ChatEncoder.answers(request.messages());
        int last = answers.get(answers.size() - 1);
        Map<Integer, Boolean> flags = new HashMap<>();
        answers.forEach(answer -> flags.put(answer, trained.get(flags.size())));
        List<Integer> remaining = answers.stream()
                .filter(answer -> answer == last || (!singleSample && flags.get(answer)))
                .toList();
        List<List<EncodedTurn>> samples = new ArrayList<>();
        TextCoverage coverage = new TextCoverage(request);
        while (!remaining.isEmpty()) {
            TextSample sample = rule.first(request, remaining);
            List<EncodedTurn> turns = new ArrayList<>();
            int taken = encode(sample, flags, singleSample, turns);
            if (singleSample || flags.get(remaining.get(0))) {
                samples.add(turns);
                coverage.add(sample.text());
            }
            remaining = remaining.subList(
                    EncodedTurn.length(turns) > limit ? Math.max(taken, remaining.size() - 1) : taken,
                    remaining.size());
        }
        return coded(samples, coverage);
    }

    /**
     * Tokenizes a sample into {@code turns}, and returns the number of targets encoded. Stops early if a later prompt
     * would tokenize the preceding text differently.
     */
    private int encode(TextSample sample, Map<Integer, Boolean> flags, boolean singleSample, List<EncodedTurn> turns) {
        MarkedText text = sample.text();
        int done = 0;
        int taken = 0;
        for (Span span : sample.targets()) {
            Piece source = encoder.encode(text, done, span.start());
            if (!source.isJoined()) {
                return taken;
            }
            int used = 0;
            for (Span earlier : rule.context(text, done, span.start(), flags::containsKey)) {
                int start = advance(source.ids(), used, text, done, earlier.start());
                int end = Math.max(start, advance(source.ids(), used, text, done, end(earlier)));
                turns.add(new EncodedTurn(
                        Arrays.copyOfRange(source.ids(), used, start),
                        Arrays.copyOfRange(source.ids(), start, end),
                        singleSample && flags.get(earlier.message())));
                used = end;
                done = end(earlier);
            }
            done = end(span);
            Piece target = encoder.encode(text, span.start(), done);
            turns.add(new EncodedTurn(
                    Arrays.copyOfRange(source.ids(), used, source.ids().length),
                    target.ids(),
                    flags.get(span.message())));
            taken++;
            if (!target.isJoined() && taken < sample.targets().size()) {
                return taken;
            }
        }
        if (done < text.length()) {
            turns.add(new EncodedTurn(encoder.encode(text, done, text.length()).ids(), NONE));
        }
        return taken;
    }

    private int end(Span answer) {
        return answer.end() + (isQwen ? 1 : 0);
    }

    /**
     * Returns the number of tokens that end at or before character offset {@code to}.
     *
     * @param known the same count for character offset {@code from}
     */
    private int advance(int[] ids, int known, MarkedText text, int from, int to) {
        int[] piece = encoder.encode(text, from, to).ids();
        int shared = Arrays.mismatch(ids, known, ids.length, piece, 0, piece.length);
        return shared < 0 ? ids.length : known + shared;
    }

    @Override
    public Encoded prompt(Talk talk) {
        ChatRequest request = request(talk);
        MarkedText text = renderer.forTraining(request, true);
        TextCoverage coverage = new TextCoverage(request);
        coverage.add(text);
        return coded(
                List.of(List.of(
                        new EncodedTurn(encoder.encode(text, 0, text.length()).ids(), NONE))),
                coverage);
    }

    private ChatRequest request(Talk talk) {
        ChatRequest request = renderer.adapt(
                new ChatRequest((isQwen ? talk.withInlineReasoning() : talk).messages(), talk.tools(), Map.of()));
        if (request.messages().size() >= MessagePart.MAX_MESSAGES) {
            throw new RefusedConversation("it has " + request.messages().size() + " messages, and must have fewer than "
                    + MessagePart.MAX_MESSAGES);
        }
        return request;
    }

    private static Encoded coded(List<List<EncodedTurn>> samples, TextCoverage coverage) {
        List<TextCoverage.Omitted> omitted = coverage.omitted();
        return new Encoded(samples, writes(coverage, omitted), !omitted.isEmpty());
    }

    private static BiPredicate<Use, String> writes(TextCoverage coverage, List<TextCoverage.Omitted> omitted) {
        return (use, text) -> switch (use) {
            case TOOLS ->
                !coverage.omitsTools()
                        && omitted.stream().noneMatch(part -> part.text().contains("<tools>"));
            case CALL_ID -> coverage.has(MessagePart.ID);
            case TOOL_NAME -> coverage.has(MessagePart.NAME);
            default -> omitted.isEmpty() || omitted.stream().noneMatch(part -> covers(part, use, text));
        };
    }

    /**
     * Whether a message part that the template omitted corresponds to a field's text. System messages and tool results
     * match by substring, because adapting a request to a template may add text around them.
     */
    private static boolean covers(TextCoverage.Omitted omitted, Use use, String text) {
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
