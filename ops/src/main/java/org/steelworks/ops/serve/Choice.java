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
import org.steelworks.text.tokens.Tokenizer;

/** One answer while it is written: from tokens to text, up to its end. Used by one thread at a time. */
final class Choice implements WritingListener {
    /** Who gets the answer. */
    interface Reader {
        /** The answer grows; {@code tokens} are those that begin in what was given so far. */
        void grow(int choice, String text, List<WrittenToken> tokens);

        /** The answer calls a function. */
        void call(int choice, AnswerFormat.Call call);

        /** False ends the answer. */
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
    private final List<WrittenToken> waiting = new ArrayList<>();
    /** Code points of the text so far, and of what was given of it. */
    private int length;

    private int given;
    private int tokens;

    /**
     * An answer that begins.
     *
     * @param continues whether it continues a text, so that a space before its first word counts
     * @param stopIds tokens that end it and have no text
     * @param tagIds special tokens that keep their text, because they mark tool calls
     * @param thoughts whether the reader wants to know of single tokens
     */
    Choice(
            int number,
            Tokenizer tokenizer,
            boolean continues,
            Set<Integer> stopIds,
            Set<Integer> tagIds,
            List<String> stops,
            boolean thoughts,
            Reader reader) {
        this.number = number;
        this.tokenizer = tokenizer;
        this.stopIds = stopIds;
        this.tagIds = tagIds;
        this.thoughts = thoughts;
        this.reader = reader;
        this.text = continues ? TokenText.continuing(tokenizer) : new TokenText(tokenizer, true);
        this.stops = new StopText(stops);
    }

    /**
     * Begins the answer with its prompt.
     *
     * @param scores of each token but the first; empty where nobody asked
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
            length += piece.codePointCount(0, piece.length());
        }
        String rest = spelled.end();
        length += rest.codePointCount(0, rest.length());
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
        if (!piece.isEmpty()) {
            length += piece.codePointCount(0, piece.length());
            String certain = stops.accept(piece);
            int end = given + certain.codePointCount(0, certain.length());
            give(certain, token -> token.offset() < end);
        }
    }

    private void give(String piece, Predicate<WrittenToken> belongs) {
        given += piece.codePointCount(0, piece.length());
        int count = 0;
        while (count < waiting.size() && belongs.test(waiting.get(count))) {
            count++;
        }
        List<WrittenToken> begun = List.copyOf(waiting.subList(0, count));
        waiting.subList(0, count).clear();
        if (!piece.isEmpty() || !begun.isEmpty()) {
            reader.grow(number, piece, begun);
        }
    }

    @Override
    public void onEnd(Completion.End end) {
        if (!stops.found()) {
            write(text.end());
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

    /** Tokens written, the one that ended it included. */
    int tokens() {
        return tokens;
    }
}
