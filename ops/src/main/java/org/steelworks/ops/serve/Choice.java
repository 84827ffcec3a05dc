package org.steelworks.ops.serve;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.steelworks.eval.inference.TokenText;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.TopLogProbs;
import org.steelworks.gpu.generate.WritingListener;
import org.steelworks.text.chat.Reasoning;
import org.steelworks.text.chat.ReasoningScanner;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Turns the generated tokens of one choice into text deltas, handling stop strings, reasoning and logprobs. Used by one
 * thread at a time.
 */
final class Choice implements WritingListener {
    /** Receives the output of choices as it is generated. */
    interface Reader {
        /**
         * Receives a text delta. {@code tokens} are the unreported tokens that start within the text emitted so far.
         */
        void grow(int choice, String text, List<WrittenToken> tokens);

        /** Receives a reasoning delta that stays in the content. */
        default void inlineReasoning(int choice, String text, List<WrittenToken> tokens) {
            grow(choice, text, tokens);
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

    private final int number;
    private final Tokenizer tokenizer;
    private final Set<Integer> stopIds;
    private final Set<Integer> tagIds;
    private final boolean thoughts;
    private final Reader reader;
    private final TokenText text;
    private final StopText stops;
    /** Null if reasoning is treated like any other text. */
    private final ReasoningScanner reasoning;

    private final boolean separate;
    private final List<WrittenToken> waiting = new ArrayList<>();
    /** The number of code points decoded so far, including those not yet emitted. */
    private int length;

    private int given;
    private int tokens;
    /** Characters of inline reasoning that have not been passed on yet. */
    private int pendingReasoning;

    /**
     * @param text the incremental decoder
     * @param stopIds tokens that end the choice and produce no text
     * @param tagIds special tokens that keep their text, because they mark tool calls or reasoning
     * @param thoughts whether to report per-token logprobs
     * @param options empty if reasoning is treated like any other text
     */
    Choice(
            int number,
            Tokenizer tokenizer,
            TokenText text,
            Set<Integer> stopIds,
            Set<Integer> tagIds,
            List<String> stops,
            boolean thoughts,
            Optional<ReasoningOptions> options,
            Reader reader) {
        this.number = number;
        this.tokenizer = tokenizer;
        this.stopIds = stopIds;
        this.tagIds = tagIds;
        this.thoughts = thoughts;
        this.reader = reader;
        this.text = text;
        this.stops = new StopText(stops);
        this.reasoning = options.map(chosen -> new ReasoningScanner(chosen.startsInside()))
                .orElse(null);
        this.separate = options.filter(ReasoningOptions::separate).isPresent();
    }

    /**
     * Emits the prompt at the start of the choice.
     *
     * @param scores the logprobs of every prompt token but the first, or empty if they were not requested
     */
    void echo(int[] prompt, List<TopLogProbs> scores) {
        TokenText spelled = new TokenText(tokenizer, false);
        int bos = tokenizer.promptStartIn(prompt);
        StringBuilder all = new StringBuilder();
        for (int i = 0; i < prompt.length; i++) {
            if (thoughts) {
                waiting.add(new WrittenToken(
                        prompt[i], length, i == 0 ? Optional.empty() : Optional.of(scores.get(i - 1))));
            }
            String piece = i < bos ? "" : spelled.add(prompt[i]);
            all.append(piece);
            length += codePoints(piece);
        }
        String rest = spelled.end();
        length += codePoints(rest);
        give(all.append(rest).toString(), token -> true);
    }

    @Override
    public boolean onToken(Completion.Token token) {
        tokens++;
        if (thoughts) {
            waiting.add(new WrittenToken(token.id(), length, token.alternatives()));
        }
        if (tagIds.contains(token.id())) {
            write(text.end() + new String(tokenizer.bytes(token.id()), StandardCharsets.UTF_8));
        } else if (!stopIds.contains(token.id())) {
            write(text.add(token.id()));
        }
        return !stops.found() && reader.wantsMore();
    }

    private void write(String piece) {
        length += codePoints(piece);
        if (reasoning == null) {
            content(piece);
        } else {
            route(reasoning.accept(piece));
        }
    }

    private void route(ReasoningScanner.Parts parts) {
        if (separate) {
            skip(codePoints(parts.block() + parts.gap()));
            if (!parts.reasoning().isEmpty()) {
                reader.reasoning(number, parts.reasoning());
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
        given += parts.block().length() - block.length();
        pendingReasoning += block.length();
        content(block + parts.gap() + parts.answer());
    }

    /** Omits code points from the text, together with the tokens that end within them. */
    private void skip(int count) {
        given += count;
        while (count > 0
                && !waiting.isEmpty()
                && (waiting.size() > 1 ? waiting.get(1).offset() : length) <= given
                && waiting.get(0).offset() < given) {
            waiting.remove(0);
        }
    }

    private void content(String piece) {
        if (!piece.isEmpty()) {
            String certain = stops.accept(piece);
            int end = given + codePoints(certain);
            give(certain, token -> token.offset() < end);
        }
    }

    private void give(String piece, Predicate<WrittenToken> belongs) {
        given += codePoints(piece);
        int count = 0;
        while (count < waiting.size() && belongs.test(waiting.get(count))) {
            count++;
        }
        List<WrittenToken> begun = List.copyOf(waiting.subList(0, count));
        waiting.subList(0, count).clear();
        int inline = Math.min(pendingReasoning, piece.length());
        if (inline > 0) {
            pendingReasoning -= inline;
            reader.inlineReasoning(number, piece.substring(0, inline), begun);
            begun = List.of();
        }
        if (inline < piece.length() || !begun.isEmpty()) {
            reader.grow(number, piece.substring(inline), begun);
        }
    }

    private static int codePoints(String text) {
        return text.codePointCount(0, text.length());
    }

    @Override
    public void onEnd(Completion.End end) {
        if (!stops.found()) {
            write(text.end());
        }
        if (!stops.found() && reasoning != null) {
            route(reasoning.end());
        }
        if (!stops.found()) {
            give(stops.end(), token -> true);
        }
        reader.end(number, stops.found() || end == Completion.End.STOP_TOKEN ? "stop" : "length");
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
