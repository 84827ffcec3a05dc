package org.steelworks.gpu.generate;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.gpu.model.ComputeCancelled;

/**
 * Generates any number of sequences side by side. Each round prefills a chunk of a prompt, or several short ones, and decodes a token
 * of as many sequences as there are rows. Sequences take turns. No sequence depends on the others. Device thread only.
 *
 * @param <S> the decoder's sequences
 */
public final class BatchGenerator<S> implements AutoCloseable {
    /** A round prefills prompts until it has computed this many tokens. */
    private static final int PREFILL_TOKENS = 64;

    private record Open<S>(S sequence, DecodeState text) {}

    private final Decoder<S> decoder;
    private final ModelSpec spec;
    private final int rows;
    private final Deque<Open<S>> reading = new ArrayDeque<>();
    private final Deque<Open<S>> writing = new ArrayDeque<>();

    /** @param rows sequences that are computed at once */
    public BatchGenerator(Decoder<S> decoder, int rows) {
        if (rows < 1) {
            throw new IllegalArgumentException("rows " + rows + " must be at least 1");
        }
        this.decoder = decoder;
        this.spec = decoder.spec();
        this.rows = rows;
    }

    /** Most tokens that can follow a prompt; the last one is not read any more. */
    public static int room(ModelSpec spec, int promptLength, int wanted) {
        return Math.min(wanted, spec.maxPositions() - promptLength + 1);
    }

    /** Most positions that a sequence has while it is generated. */
    public static int capacity(ModelSpec spec, int promptLength, int wanted) {
        return promptLength + Math.max(0, room(spec, promptLength, wanted) - 1);
    }

    /** Takes a text in; {@link #advance} writes it. */
    public void begin(int[] prompt, Generator.Request request, WritingListener listener, BooleanSupplier cancelled) {
        if (prompt.length == 0 || prompt.length > spec.maxPositions()) {
            throw new IllegalArgumentException("a prompt of " + prompt.length + " tokens must have 1 .. "
                    + spec.maxPositions() + ", the model's " + spec.maxPositionsKey());
        }
        int wanted = request.maxNewTokens();
        DecodeState text = new DecodeState(room(spec, prompt.length, wanted), prompt, request, listener, cancelled);
        reading.add(new Open<>(
                decoder.open(prompt, capacity(spec, prompt.length, wanted), request.promptAlternatives()), text));
    }

    /** Texts that are not finished. */
    public int open() {
        return reading.size() + writing.size();
    }

    /** One round. */
    public void advance() {
        for (int tokens = 0; tokens < PREFILL_TOKENS && !reading.isEmpty(); ) {
            Open<S> next = reading.remove();
            tokens += stillWanted(next) ? prefill(next) : 0;
        }
        List<Open<S>> turn = new ArrayList<>();
        while (turn.size() < rows && !writing.isEmpty()) {
            Open<S> next = writing.remove();
            if (stillWanted(next)) {
                turn.add(next);
            }
        }
        if (!turn.isEmpty()) {
            step(turn);
        }
    }

    private boolean stillWanted(Open<S> open) {
        if (open.text.cancelled.getAsBoolean()) {
            fail(open, new ComputeCancelled("the next token"));
            return false;
        }
        return true;
    }

    /** Returns the number of tokens that were computed. */
    private int prefill(Open<S> open) {
        try {
            List<S> others = Stream.concat(writing.stream(), reading.stream())
                    .map(Open::sequence)
                    .toList();
            Decoder.Prefilled read = decoder.prefill(open.sequence, others, open.text.cancelled);
            if (read.logits() == null) {
                reading.add(open);
                return read.tokens();
            }
            if (open.text.request.promptAlternatives() >= 0) {
                open.text.listener.onPrompt(read.scores());
            }
            if (open.text.request.maxNewTokens() == 0) {
                end(open, Completion.End.LENGTH);
            } else {
                choose(open, read.logits());
            }
            return read.tokens();
        } catch (RuntimeException e) {
            fail(open, e);
            return 0;
        }
    }

    private void step(List<Open<S>> turn) {
        int[] ids = turn.stream().mapToInt(open -> open.text.last()).toArray();
        List<float[]> logits;
        try {
            logits = decoder.step(turn.stream().map(Open::sequence).toList(), ids, rows);
        } catch (RuntimeException e) {
            turn.forEach(open -> fail(open, e));
            return;
        }
        for (int i = 0; i < turn.size(); i++) {
            try {
                choose(turn.get(i), logits.get(i));
            } catch (RuntimeException e) {
                fail(turn.get(i), e);
            }
        }
    }

    private void choose(Open<S> open, float[] logits) {
        open.text.choose(logits).ifPresentOrElse(end -> end(open, end), () -> writing.add(open));
    }

    private void end(Open<S> open, Completion.End end) {
        open.text.listener.onEnd(end);
        decoder.finish(open.sequence);
    }

    private void fail(Open<S> open, RuntimeException cause) {
        decoder.discard(open.sequence);
        open.text.listener.onFailure(cause);
    }

    /** Ends all texts, and empties the decoder's prefix cache. */
    @Override
    public void close() {
        for (Deque<Open<S>> texts : List.of(reading, writing)) {
            while (!texts.isEmpty()) {
                fail(texts.poll(), new ComputeCancelled("the end of the generator"));
            }
        }
        decoder.clear();
    }
}
