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
        void onText(int choice, String textDelta, List<OutputToken> tokens);

        /** Receives a reasoning delta that stays in the content. */
        default void inlineReasoning(int choice, String textDelta, List<OutputToken> tokens) {
            onText(choice, textDelta, tokens);
        }

        /** Receives a reasoning delta that is returned separately from the content. */
        void reasoning(int choice, String textDelta);

        /** Receives a tool call. */
        void call(int choice, AnswerFormat.ToolCall call);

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
    private final Set<Integer> markerTokenIds;
    private final boolean includeLogprobs;
    private final Listener listener;
    private final Detokenizer detokenizer;
    private final StopStringMatcher stopStrings;
    /** Null if reasoning is treated like any other text. */
    private final ReasoningScanner reasoning;

    private final boolean separateReasoning;
    private final List<OutputToken> pendingTokens = new ArrayList<>();
    /** The number of code points decoded so far, including those not yet emitted. */
    private int decodedLength;

    private int emittedLength;
    private int tokens;
    private int reasoningTokens;
    /** Characters of inline reasoning that have not been passed on yet. */
    private int pendingReasoningChars;

    /**
     * @param detokenizer the incremental decoder
     * @param stopIds tokens that end the choice and produce no text
     * @param markerTokenIds special tokens that keep their text, because they mark tool calls or reasoning
     * @param includeLogprobs whether to report per-token logprobs
     * @param options empty if reasoning is treated like any other text
     */
    Choice(
            int index,
            Tokenizer tokenizer,
            Detokenizer detokenizer,
            Set<Integer> stopIds,
            Set<Integer> markerTokenIds,
            List<String> stopStrings,
            boolean includeLogprobs,
            Optional<ReasoningOptions> options,
            Listener listener) {
        this.index = index;
        this.tokenizer = tokenizer;
        this.stopIds = stopIds;
        this.markerTokenIds = markerTokenIds;
        this.includeLogprobs = includeLogprobs;
        this.listener = listener;
        this.detokenizer = detokenizer;
        this.stopStrings = new StopStringMatcher(stopStrings);
        this.reasoning = options.map(
                        chosen -> new ReasoningScanner(chosen.tags(), chosen.startsInReasoning(), chosen.calls()))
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
        int bosTokenCount = tokenizer.promptPrefixLength(prompt);
        StringBuilder promptText = new StringBuilder();
        for (int i = 0; i < prompt.length; i++) {
            if (includeLogprobs) {
                pendingTokens.add(new OutputToken(
                        prompt[i], decodedLength, i == 0 ? Optional.empty() : Optional.of(scores.get(i - 1))));
            }
            String piece = i < bosTokenCount ? "" : promptDecoder.add(prompt[i]);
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
        if (markerTokenIds.contains(token.id())) {
            append(detokenizer.flush() + new String(tokenizer.bytes(token.id()), StandardCharsets.UTF_8));
        } else if (!stopIds.contains(token.id())) {
            append(detokenizer.add(token.id()));
        }
        return !stopStrings.found() && listener.wantsMore();
    }

    private void append(String piece) {
        decodedLength += codePoints(piece);
        if (reasoning == null) {
            emitContent(piece);
        } else {
            route(reasoning.accept(piece));
        }
    }

    private void route(ReasoningScanner.Parts parts) {
        if (!parts.block().isEmpty()) {
            reasoningTokens = tokens;
        }
        if (separateReasoning) {
            skip(codePoints(parts.block() + parts.gap()));
            if (!parts.reasoning().isEmpty()) {
                listener.reasoning(index, parts.reasoning());
            }
            emitContent(parts.answer());
            return;
        }
        String block = parts.block();
        // Special tokens have no text in an answer. Other tags stay, because nothing else separates the reasoning.
        for (String tag : List.of(Reasoning.OPEN, Reasoning.CLOSE)) {
            if (block.contains(tag) && tokenizer.specialTokens().byText().containsKey(tag)) {
                block = block.replace(tag, "");
            }
        }
        emittedLength += parts.block().length() - block.length();
        pendingReasoningChars += block.length();
        emitContent(block + parts.gap() + parts.answer());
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

    private void emitContent(String piece) {
        if (!piece.isEmpty()) {
            String safeText = stopStrings.accept(piece);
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
        int inline = Math.min(pendingReasoningChars, piece.length());
        if (inline > 0) {
            pendingReasoningChars -= inline;
            listener.inlineReasoning(index, piece.substring(0, inline), emittedTokens);
            emittedTokens = List.of();
        }
        if (inline < piece.length() || !emittedTokens.isEmpty()) {
            listener.onText(index, piece.substring(inline), emittedTokens);
        }
    }

    private static int codePoints(String string) {
        return string.codePointCount(0, string.length());
    }

    @Override
    public void onEnd(Completion.FinishReason end) {
        if (!stopStrings.found()) {
            append(detokenizer.flush());
        }
        if (!stopStrings.found() && reasoning != null) {
            route(reasoning.end(end == Completion.FinishReason.STOP_TOKEN));
        }
        if (!stopStrings.found()) {
            emit(stopStrings.flush(), token -> true);
        }
        listener.end(index, stopStrings.found() || end == Completion.FinishReason.STOP_TOKEN ? "stop" : "length");
    }

    @Override
    public void onFailure(RuntimeException cause) {
        listener.fail(cause);
    }

    /** Returns the number of generated tokens, including a final stop token. */
    int tokens() {
        return tokens;
    }

    /** Returns the number of generated tokens up to the end of the reasoning, including its tags. */
    int reasoningTokens() {
        return reasoningTokens;
    }
}
