package org.steelworks.gpu.generate;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;

/** Writes one text at a time. A function of weights, prompt and request. Device thread only. */
public final class Generator {
    /**
     * What to write.
     *
     * @param maxNewTokens at most so many tokens; 0 only scores the prompt
     * @param sampling how each is chosen
     * @param stopIds tokens after which it ends; they stay in the output
     * @param alternatives how many of the most likely tokens are told with each new one; negative for no probabilities at all
     * @param promptAlternatives the same for the tokens of the prompt
     * @param filter restricts the tokens; a request with a filter serves one sequence only
     */
    public record Request(
            int maxNewTokens,
            Sampling sampling,
            Set<Integer> stopIds,
            int alternatives,
            int promptAlternatives,
            Optional<TokenFilter> filter) {
        public Request {
            if (maxNewTokens < (promptAlternatives < 0 ? 1 : 0)) {
                throw new IllegalArgumentException("max_new_tokens " + maxNewTokens + " must be at least 1");
            }
            stopIds = Set.copyOf(stopIds);
        }

        /** Without a filter. */
        public Request(
                int maxNewTokens, Sampling sampling, Set<Integer> stopIds, int alternatives, int promptAlternatives) {
            this(maxNewTokens, sampling, stopIds, alternatives, promptAlternatives, Optional.empty());
        }

        /** Without probabilities. */
        public Request(int maxNewTokens, Sampling sampling, Set<Integer> stopIds) {
            this(maxNewTokens, sampling, stopIds, -1, -1);
        }
    }

    /** Hears every token at once; false ends the completion. */
    @FunctionalInterface
    public interface TokenListener {
        /** Wants all. */
        TokenListener ALL = token -> true;

        boolean onToken(Completion.Token token);
    }

    /** Keeps what it hears, for the caller who waits. */
    private static final class Collector implements WritingListener {
        private final TokenListener listener;
        private final List<Completion.Token> tokens = new ArrayList<>();
        private Completion completion;
        private RuntimeException failure;

        private Collector(TokenListener listener) {
            this.listener = listener;
        }

        @Override
        public boolean onToken(Completion.Token token) {
            tokens.add(token);
            return listener.onToken(token);
        }

        @Override
        public void onEnd(Completion.End end) {
            completion = new Completion(tokens, end);
        }

        @Override
        public void onFailure(RuntimeException cause) {
            failure = cause;
        }
    }

    private final Decoder<?> decoder;

    /** The decoder's prefix cache serves later prompts, so the caller clears it at the end. */
    public Generator(Decoder<?> decoder) {
        this.decoder = decoder;
    }

    /** Continues {@code prompt}. */
    public Completion generate(int[] prompt, Request request, TokenListener listener, BooleanSupplier cancelled) {
        Collector collector = new Collector(listener);
        BatchGenerator<?> texts = new BatchGenerator<>(decoder, 1);
        texts.begin(prompt, request, collector, cancelled);
        while (texts.open() > 0) {
            texts.advance();
        }
        if (collector.failure != null) {
            throw collector.failure;
        }
        return collector.completion;
    }
}
