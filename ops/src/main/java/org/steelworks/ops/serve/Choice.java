package org.steelworks.ops.serve;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.steelworks.eval.inference.Detokenizer;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.GenerationListener;
import org.steelworks.gpu.generate.TopLogProbs;
import org.steelworks.text.chat.Reasoning;
import org.steelworks.text.chat.ReasoningScanner;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Turns the generated tokens of one choice into text deltas, handling stop strings, reasoning and logprobs. Used by one
 * thread at a time.
 */
final class Choice implements GenerationListener {
    /** Receives the output of choices as it is generated. */
    interface Listener {
        /**
         * Receives a text delta. {@code tokens} are the unreported tokens that start within the text emitted so far.
         */
        void onText(int choice, String text, List<OutputToken> tokens);

        /** Receives a reasoning delta that stays in the content. */
        default void inlineReasoning(int choice, String text, List<OutputToken> tokens) {
            onText(choice, text, tokens);
        }

        /** Receives a reasoning delta that is returned separately from the content. */
        void reasoning(int choice, String text);

        /** Receives a tool call. */
        void call(int choice, AnswerFormat.Call call);

        /** Returns false to stop generation. */
        default boolean wantsMore() {
            return true;
        }

        /** @param reason the value of {@code finish_reason} */
        void end(int choice, String reason);

        void fail(RuntimeException cause);
    }

    private final int index;
    private final Tokenizer tokenizer;
    private final Set<Integer> stopIds;
    private final Set<Integer> tagIds;
    private final boolean includeLogprobs;
    private final Listener reader;
    private final Detokenizer text;
    private final StopStringMatcher stops;
    /** Null if reasoning is treated like any other text. */
    private final ReasoningScanner reasoning;

    private final boolean separateReasoning;
    private final List<OutputToken> pendingTokens = new ArrayList<>();
    /** The number of code points decoded so far, including those not yet emitted. */
    private int decodedLength;

    private int emittedLength;
    private int tokens;
    /** Characters of inline reasoning that have not been passed on yet. */
    private int pendingReasoning;

    /**
     * @param text the incremental decoder
     * @param stopIds tokens that end the choice and produce no text
     * @param tagIds special tokens that keep their text, because they mark tool calls or reasoning
     * @param includeLogprobs whether to report per-token logprobs
     * @param options empty if reasoning is treated like any other text
     */
    Choice(
            int index,
            Tokenizer tokenizer,
            Detokenizer text,
            Set<Integer> stopIds,
            Set<Integer> tagIds,
            List<String> stops,
            boolean includeLogprobs,
            Optional<ReasoningOptions> options,
            Listener reader) {
        this.index = index;
        this.tokenizer = tokenizer;
        this.stopIds = stopIds;
        this.tagIds = tagIds;
        this.includeLogprobs = includeLogprobs;
        this.reader = reader;
        this.text = text;
        this.stops = new StopStringMatcher(stops);
        this.reasoning = options.map(chosen -> new ReasoningScanner(chosen.startsInside()))
                .orElse(null);
        this.separateReasoning = options.filter(ReasoningOptions::separate).isPresent();
    }

    /**
     * Emits the prompt at the start of the choice.
     *
     * @param scores the logprobs of every prompt token but the first, or empty if they were not requested
     */
    void echo(int[] prompt, List<TopLogProbs> scores) {
        Detokenizer promptDecoder = new Detokenizer(tokenizer, false);
        int bos = tokenizer.promptStartIn(prompt);
        StringBuilder promptText = new StringBuilder();
        for (int i = 0; i < prompt.length; i++) {
            if (includeLogprobs) {
                pendingTokens.add(new OutputToken(
                        prompt[i], decodedLength, i == 0 ? Optional.empty() : Optional.of(scores.get(i - 1))));
            }
            String piece = i < bos ? "" : promptDecoder.add(prompt[i]);
            promptText.append(piece);
            decodedLength += codePoints(piece);
        }
        String rest = promptDecoder.flush();
        decodedLength += codePoints(rest);
        emit(promptText.append(rest).toString(), token -> true);
    }

    @Override
    public boolean onToken(Completion.Token token) {
        tokens++;
        if (includeLogprobs) {
            pendingTokens.add(new OutputToken(token.id(), decodedLength, token.alternatives()));
        }
        if (tagIds.contains(token.id())) {
            append(text.flush() + new String(tokenizer.bytes(token.id()), StandardCharsets.UTF_8));
        } else if (!stopIds.contains(token.id())) {
            append(text.add(token.id()));
        }
        return !stops.found() && reader.wantsMore();
    }

    private void append(String piece) {
        decodedLength += codePoints(piece);
        if (reasoning == null) {
            content(piece);
        } else {
            route(reasoning.accept(piece));
        }
    }

    private void route(ReasoningScanner.Parts parts) {
        if (separateReasoning) {
            skip(codePoints(parts.block() + parts.gap()));
            if (!parts.reasoning().isEmpty()) {
                reader.reasoning(index, parts.reasoning());
            }
            content(parts.answer());
            return;
        }
        String block = parts.block();
        // special tokens have no text in an answer
        for (String tag : List.of(Reasoning.OPEN, Reasoning.CLOSE)) {
            if (block.contains(tag) && tokenizer.special().byText().containsKey(tag)) {
                block = block.replace(tag, "");
            }
        }
        emittedLength += parts.block().length() - block.length();
        pendingReasoning += block.length();
        content(block + parts.gap() + parts.answer());
    }

    /** Omits code points from the text, together with the tokens that end within them. */
    private void skip(int count) {
        emittedLength += count;
        while (count > 0
                && !pendingTokens.isEmpty()
                && (pendingTokens.size() > 1 ? pendingTokens.get(1).offset() : decodedLength) <= emittedLength
                && pendingTokens.get(0).offset() < emittedLength) {
            pendingTokens.remove(0);
        }
    }

    private void content(String piece) {
        if (!piece.isEmpty()) {
            String safeText = stops.accept(piece);
            int end = emittedLength + codePoints(safeText);
            emit(safeText, token -> token.offset() < end);
        }
    }

    private void emit(String piece, Predicate<OutputToken> isCovered) {
        emittedLength += codePoints(piece);
        int count = 0;
        while (count < pendingTokens.size() && isCovered.test(pendingTokens.get(count))) {
            count++;
        }
        List<OutputToken> emittedTokens = List.copyOf(pendingTokens.subList(0, count));
        pendingTokens.subList(0, count).clear();
        int inline = Math.min(pendingReasoning, piece.length());
        if (inline > 0) {
            pendingReasoning -= inline;
            reader.inlineReasoning(index, piece.substring(0, inline), emittedTokens);
            emittedTokens = List.of();
        }
        if (inline < piece.length() || !emittedTokens.isEmpty()) {
            reader.onText(index, piece.substring(inline), emittedTokens);
        }
    }

    private static int codePoints(String text) {
        return text.codePointCount(0, text.length());
    }

    @Override
    public void onEnd(Completion.FinishReason end) {
        if (!stops.found()) {
            append(text.flush());
        }
        if (!stops.found() && reasoning != null) {
            route(reasoning.end());
        }
        if (!stops.found()) {
            emit(stops.end(), token -> true);
        }
        reader.end(index, stops.found() || end == Completion.FinishReason.STOP_TOKEN ? "stop" : "length");
    }

    @Override
    public void onFailure(RuntimeException cause) {
        reader.fail(cause);
    }

    /** Returns the number of generated tokens, including a final stop token. */
    int tokens() {
        return tokens;
    }
}
