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
 * Generates any number of sequences with continuous batching. Each round prefills one chunk of a prompt, or several
 * short prompts, and then decodes one token for each batch row. Sequences are scheduled round-robin, and no sequence's
 * output depends on the others. Device thread only.
 *
 * @param <S> the decoder's sequence type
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

    /** @param rows the batch size of a decoding step */
    public BatchGenerator(Decoder<S> decoder, int rows) {
        if (rows < 1) {
            throw new IllegalArgumentException("rows " + rows + " must be at least 1");
        }
        this.decoder = decoder;
        this.spec = decoder.spec();
        this.rows = rows;
    }

    /**
     * Caps the requested new tokens to the context length. The last token needs no position, because it is never fed
     * back.
     */
    public static int room(ModelSpec spec, int promptLength, int wanted) {
        return Math.min(wanted, spec.maxPositions() - promptLength + 1);
    }

    /** The maximum number of KV cache positions that a sequence needs. */
    public static int capacity(ModelSpec spec, int promptLength, int wanted) {
        return promptLength + Math.max(0, room(spec, promptLength, wanted) - 1);
    }

    /** Adds a sequence. Call {@link #advance} to generate it. */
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

    /** The number of unfinished sequences. */
    public int open() {
        return reading.size() + writing.size();
    }

    /** Runs one round of prefill and decoding. */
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

    /** Cancels all sequences and clears the decoder's prefix cache. */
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
