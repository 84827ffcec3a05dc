package org.steelworks.ops.workflow.check;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.text.chat.ReasoningTags;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Follows a served text through the model, so that the server need not return tokens or log-probabilities. At each
 * position it takes the likeliest token that continues the text. Not thread-safe.
 */
final class Tracer {
    /** Above this regret, the previous token may have been only a part of the server's. */
    private static final double DOUBTFUL_REGRET = 0.5;

    private static final int MAX_RETRIES = 3;

    /** The regret of a text that no token continues. */
    private static final float IMPOSSIBLE = 30;

    /** An answer that has reached its limit has about as many tokens as that limit. */
    private static final int MAX_HIDDEN_TOKENS = 4;

    private final LanguageModel model;
    private final byte[][] pieces;

    /** The tokens that a server may leave out of its text. */
    private final BitSet hidden = new BitSet();

    Tracer(LanguageModel model) throws IOException {
        this.model = model;
        Tokenizer tokenizer = model.tokenizer();
        this.pieces = IntStream.range(0, model.spec().vocabSize())
                .mapToObj(tokenizer::bytes)
                .toArray(byte[][]::new);
        tokenizer
                .specialTokens()
                .byText()
                .forEach((text, id) -> hidden.set(
                        id,
                        ReasoningTags.ALL.contains(text)
                                || tokenizer.decode(new int[] {id}, true).isEmpty()));
        IntStream.range(0, pieces.length).filter(id -> pieces[id].length == 0).forEach(hidden::set);
    }

    /**
     * @param ends the tokens at which the model stops
     * @param maxTokens the server's limit
     */
    Trace trace(int[] prompt, ServedText text, Set<Integer> ends, int maxTokens) {
        Walk best = new Walk(prompt, text, ends, maxTokens, Set.of());
        Set<Split> tried = new HashSet<>();
        for (int retry = 0; retry < MAX_RETRIES; retry++) {
            Optional<Split> doubtful = best.doubtful.stream()
                    .filter(split -> !tried.contains(split))
                    .findFirst();
            if (doubtful.isEmpty()) {
                break;
            }
            tried.add(doubtful.get());
            Set<Split> excluded = new HashSet<>(best.excluded);
            excluded.add(doubtful.get());
            Walk other = new Walk(prompt, text, ends, maxTokens, excluded);
            best = other.trace().regret() < best.trace().regret() ? other : best;
        }
        return best.trace();
    }

    /** A token at a position of the text. */
    private record Split(int position, int token) {}

    private final class Walk {
        private final int[] prompt;
        private final ServedText text;
        private final Set<Integer> ends;
        private final int maxTokens;
        private final Set<Split> excluded;
        private final BitSet seen = new BitSet();
        private final List<Trace.Choice> choices = new ArrayList<>();

        /** Tokens after which the text became unlikely, although another token also fitted in their place. */
        private final List<Split> doubtful = new ArrayList<>();

        private int position;
        private @Nullable Split previous;
        private double previousAlternative;

        Walk(int[] prompt, ServedText text, Set<Integer> ends, int maxTokens, Set<Split> excluded) {
            this.prompt = prompt;
            this.text = text;
            this.ends = ends;
            this.maxTokens = maxTokens;
            this.excluded = excluded;
            Arrays.stream(prompt).forEach(seen::set);
            model.follow(prompt, maxTokens + MAX_HIDDEN_TOKENS, this::next);
        }

        Trace trace() {
            return new Trace(Arrays.stream(prompt).boxed().toList(), choices);
        }

        private OptionalInt next(float[] logits) {
            int best = argmax(logits, id -> true);
            boolean atEnd = text.isEnd(position);
            if (atEnd && !text.isWhole()) {
                if (ends.contains(best) && text.hitLimit() && choices.size() < maxTokens - MAX_HIDDEN_TOKENS) {
                    add(Trace.Kind.NO_STOP, argmax(logits, id -> !ends.contains(id)), best, logits);
                }
                return OptionalInt.empty();
            }
            int token = argmax(logits, id -> fits(id, atEnd, best));
            Trace.Kind kind = ends.contains(token)
                    ? Trace.Kind.STOP
                    : ends.contains(best) && !atEnd ? Trace.Kind.NO_STOP : Trace.Kind.TEXT;
            double regret = add(kind, token, best, logits).regret();
            if (previous != null && regret > Math.max(DOUBTFUL_REGRET, previousAlternative)) {
                doubtful.add(previous);
            }
            if (kind != Trace.Kind.TEXT || token < 0) {
                return OptionalInt.empty();
            }
            int alternative = argmax(logits, id -> id != token && fits(id, atEnd, best));
            previous = alternative < 0 ? null : new Split(position, token);
            previousAlternative = alternative < 0 ? 0 : logits[token] - logits[alternative];
            position = Math.max(position, text.after(position, pieces[token]));
            seen.set(token);
            return OptionalInt.of(token);
        }

        /** A token without visible text fits anywhere, so it counts only if it is the model's own choice. */
        private boolean fits(int id, boolean atEnd, int best) {
            if (ends.contains(id)) {
                return atEnd;
            }
            int after = text.after(position, pieces[id]);
            boolean fits = after > position || (id == best && (after == position || hidden.get(id)));
            return fits && !excluded.contains(new Split(position, id));
        }

        /** @param token -1 if none fits */
        private Trace.Choice add(Trace.Kind kind, int token, int best, float[] logits) {
            int second = argmax(logits, id -> id != best);
            int repeated = argmax(logits, seen::get);
            int fresh = argmax(logits, id -> !seen.get(id));
            Trace.Choice choice = new Trace.Choice(
                    kind,
                    token,
                    token < 0 ? logits[best] - IMPOSSIBLE : logits[token],
                    token >= 0 && seen.get(token),
                    logits[repeated],
                    fresh < 0 ? Float.NEGATIVE_INFINITY : logits[fresh],
                    best,
                    second,
                    logits[best] - logits[second]);
            choices.add(choice);
            return choice;
        }
    }

    /** Returns the allowed token with the largest logit, or -1. */
    static int argmax(float[] logits, IntPredicate allowed) {
        int best = -1;
        for (int id = 0; id < logits.length; id++) {
            if ((best < 0 || logits[id] > logits[best]) && allowed.test(id)) {
                best = id;
            }
        }
        return best;
    }
}
