package org.steelworks.gpu.generate;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.gpu.model.ComputeCancelled;
import org.steelworks.gpu.tensor.PartThreads;

/**
 * Generates any number of sequences with continuous batching. Each round prefills one chunk of a prompt, or several
 * short prompts, and then decodes one token for each batch row. Sequences are scheduled round-robin, and no sequence's
 * output depends on the others. Device thread only.
 *
 * @param <S> the decoder's sequence type
 */
public final class BatchGenerator<S> implements AutoCloseable {
    /** A round prefills prompts until it has computed this many tokens. */
    private static final int PREFILL_TOKEN_BUDGET = 64;

    private record Active<S>(S sequence, DecodeState state) {}

    private final Decoder<S> decoder;
    private final ModelSpec spec;
    private final int batchSize;
    private final PartThreads samplers;
    private final Deque<Active<S>> prefilling = new ArrayDeque<>();
    private final Deque<Active<S>> decoding = new ArrayDeque<>();

    /** Creates a generator that samples on the device thread alone. */
    public BatchGenerator(Decoder<S> decoder, int batchSize) {
        this(decoder, batchSize, 1);
    }

    /**
     * @param batchSize the batch size of a decoding step
     * @param threads the threads that sample the rows of a step. They do not affect the tokens
     */
    public BatchGenerator(Decoder<S> decoder, int batchSize, int threads) {
        if (batchSize < 1) {
            throw new IllegalArgumentException("rows " + batchSize + " must be at least 1");
        }
        this.decoder = decoder;
        this.spec = decoder.spec();
        this.batchSize = batchSize;
        this.samplers = new PartThreads("steel-sampler", threads);
    }

    /**
     * Caps the requested new tokens to the context length. The last token needs no position, because it is never fed
     * back.
     */
    public static int newTokenLimit(ModelSpec spec, int promptLength, int maxNewTokens) {
        return Math.min(maxNewTokens, spec.maxPositions() - promptLength + 1);
    }

    /** The maximum number of KV cache positions that a sequence needs. */
    public static int capacity(ModelSpec spec, int promptLength, int maxNewTokens) {
        return promptLength + Math.max(0, newTokenLimit(spec, promptLength, maxNewTokens) - 1);
    }

    /** Adds a sequence. Call {@link #advance} to generate it. */
    public void add(int[] prompt, Generator.Request request, GenerationListener listener, BooleanSupplier cancelled) {
        if (prompt.length == 0 || prompt.length > spec.maxPositions()) {
            throw new IllegalArgumentException("a prompt of " + prompt.length + " tokens must have 1 .. "
                    + spec.maxPositions() + ", the model's " + spec.maxPositionsKey());
        }
        int maxNewTokens = request.maxNewTokens();
        DecodeState state =
                new DecodeState(newTokenLimit(spec, prompt.length, maxNewTokens), prompt, request, listener, cancelled);
        prefilling.add(new Active<>(
                decoder.open(prompt, capacity(spec, prompt.length, maxNewTokens), request.promptTopLogProbs()), state));
    }

    /** The number of unfinished sequences. */
    public int activeCount() {
        return prefilling.size() + decoding.size();
    }

    /** Runs one round of prefill and decoding. */
    public void advance() {
        for (int tokens = 0; tokens < PREFILL_TOKEN_BUDGET && !prefilling.isEmpty(); ) {
            Active<S> next = prefilling.remove();
            tokens += checkNotCancelled(next) ? prefill(next) : 0;
        }
        List<Active<S>> batch = new ArrayList<>();
        while (batch.size() < batchSize && !decoding.isEmpty()) {
            Active<S> next = decoding.remove();
            if (checkNotCancelled(next)) {
                batch.add(next);
            }
        }
        if (!batch.isEmpty()) {
            step(batch);
        }
    }

    private boolean checkNotCancelled(Active<S> active) {
        if (active.state.cancelled.getAsBoolean()) {
            fail(active, new ComputeCancelled("the next token"));
            return false;
        }
        return true;
    }

    /** Prefills the next chunk of a sequence and returns the number of tokens processed. */
    private int prefill(Active<S> active) {
        try {
            List<S> others = Stream.concat(decoding.stream(), prefilling.stream())
                    .map(Active::sequence)
                    .toList();
            Decoder.PrefillResult prefilled = decoder.prefill(active.sequence, others, active.state.cancelled);
            if (prefilled.logits() == null) {
                prefilling.add(active);
                return prefilled.tokens();
            }
            if (active.state.request.promptTopLogProbs() >= 0) {
                active.state.listener.onPrompt(prefilled.promptLogProbs());
            }
            if (active.state.request.maxNewTokens() == 0) {
                finish(active, Completion.FinishReason.LENGTH);
            } else {
                append(active, active.state.sampling(prefilled.logits()).get());
            }
            return prefilled.tokens();
        } catch (RuntimeException e) {
            fail(active, e);
            return 0;
        }
    }

    private void step(List<Active<S>> batch) {
        int[] ids = batch.stream().mapToInt(active -> active.state.lastToken()).toArray();
        List<float[]> logits;
        try {
            logits = decoder.step(batch.stream().map(Active::sequence).toList(), ids, batchSize);
        } catch (RuntimeException e) {
            batch.forEach(active -> fail(active, e));
            return;
        }
        List<RowDraw> draws = IntStream.range(0, batch.size())
                .mapToObj(row -> new RowDraw(batch.get(row).state, logits.get(row)))
                .toList();
        samplers.run(draws.size(), row -> draws.get(row).run(), row -> {});
        for (int i = 0; i < batch.size(); i++) {
            try {
                append(batch.get(i), draws.get(i).token());
            } catch (RuntimeException e) {
                fail(batch.get(i), e);
            }
        }
    }

    /** The sampling of one row. Its failure ends only its own sequence. */
    private static final class RowDraw {
        private Supplier<Completion.Token> sampling;
        private Completion.Token token;
        private RuntimeException failure;

        RowDraw(DecodeState state, float[] logits) {
            try {
                sampling = state.sampling(logits);
            } catch (RuntimeException e) {
                failure = e;
            }
        }

        void run() {
            try {
                token = failure == null ? sampling.get() : null;
            } catch (RuntimeException e) {
                failure = e;
            }
        }

        Completion.Token token() {
            if (failure != null) {
                throw failure;
            }
            return token;
        }
    }

    private void append(Active<S> active, Completion.Token token) {
        active.state
                .append(token)
                .ifPresentOrElse(finishReason -> finish(active, finishReason), () -> decoding.add(active));
    }

    private void finish(Active<S> active, Completion.FinishReason finishReason) {
        active.state.listener.onEnd(finishReason);
        decoder.finish(active.sequence);
    }

    private void fail(Active<S> active, RuntimeException cause) {
        decoder.discard(active.sequence);
        active.state.listener.onFailure(cause);
    }

    /** Cancels all sequences and clears the decoder's prefix cache. */
    @Override
    public void close() {
        for (Deque<Active<S>> queue : List.of(prefilling, decoding)) {
            while (!queue.isEmpty()) {
                fail(queue.poll(), new ComputeCancelled("the end of the generator"));
            }
        }
        decoder.clear();
        samplers.close();
    }
}
