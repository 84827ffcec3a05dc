package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import org.steelworks.eval.inference.TokenText;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.gpu.generate.TopLogProbs;
import org.steelworks.gpu.generate.WritingListener;
import org.steelworks.text.chat.CallFormat;
import org.steelworks.text.tokens.Tokenizer;

/** Starts and tracks the generation of all choices of one request. */
final class Answer {
    private final ServedModel model;
    private final GenerationRequest order;
    private final Set<Integer> stops;
    private final BooleanSupplier gone;
    private final List<Choice> choices = new ArrayList<>();
    private volatile boolean ended;

    /**
     * Prepares generation, which starts with {@link #begin}.
     *
     * @param stops the stop token ids
     * @param gone whether the client has disconnected
     */
    Answer(ServedModel model, GenerationRequest order, Set<Integer> stops, BooleanSupplier gone) {
        this.model = model;
        this.order = order;
        this.stops = stops;
        this.gone = gone;
    }

    /**
     * Starts generating. The reader is called on another thread, possibly before this method returns.
     *
     * @throws ApiError if the generator's queue is full
     */
    void begin(Choice.Reader reader) {
        long seed = order.wishes().seed().orElseGet(() -> ThreadLocalRandom.current()
                .nextLong());
        List<CallFormat> calls = order.tools().callable().isEmpty() ? List.of() : model.callFormats();
        Set<Integer> tags = !calls.isEmpty() || !order.grammars().isEmpty()
                ? model.tags()
                : order.reasoning().isPresent() ? model.reasoningTags() : Set.of();
        for (int number = 0; number < order.answers(); number++) {
            int[] prompt = order.prompts().get(number / order.wishes().choices());

            choices.add(new Choice(
                    number,
                    model.tokenizer(),
                    textAfter(prompt),
                    stops,
                    tags,
                    order.wishes().stops(),
                    order.alternatives() >= 0,
                    order.reasoning(),
                    calls.isEmpty() ? reader : new CallReader(number, order.tools(), calls, reader)));
        }
        for (int number = 0; number < choices.size(); number++) {
            begin(number, seed + number % order.wishes().choices());
        }
    }

    /** Creates the incremental decoder. Whether it keeps a space before the first word depends on the prompt. */
    private TokenText textAfter(int[] prompt) {
        Tokenizer words = model.tokenizer();
        if (order.chat()) {
            return TokenText.answering(words, prompt);
        }
        return prompt.length > words.promptStartIn(prompt) ? TokenText.continuing(words) : new TokenText(words, true);
    }

    private void begin(int number, long seed) {
        Choice choice = choices.get(number);
        int[] prompt = order.prompts().get(number / order.wishes().choices());
        int most = order.mostTokens().get(number / order.wishes().choices());
        boolean scored = order.echo() && order.alternatives() >= 0;
        if (order.echo() && !scored) {
            choice.echo(prompt, List.of());
        }
        if (most == 0 && !scored) {
            choice.onEnd(Completion.End.LENGTH);
            return;
        }
        Sampling sampling = model.defaults()
                .sampling(order.wishes().sampling(), seed, order.wishes().adjustments());
        Generator.Request request = new Generator.Request(
                most,
                sampling,
                stops,
                order.alternatives(),
                scored ? order.alternatives() : -1,
                order.grammars().isEmpty()
                        ? Optional.empty()
                        : Optional.of(new GrammarFilter(order.grammars(), model, stops)));
        WritingListener listener = scored ? new Echoing(choice, prompt) : choice;
        try {
            model.generator().begin(prompt, request, listener, () -> ended || gone.getAsBoolean());
        } catch (RejectedExecutionException e) {
            ended = true;
            throw ApiError.busy("too many requests at once (" + e.getMessage() + "): try again in a moment");
        }
    }

    /** Cancels all choices that are still generating. */
    void end() {
        ended = true;
    }

    /** Returns the number of generated tokens over all choices. */
    int tokens() {
        return choices.stream().mapToInt(Choice::tokens).sum();
    }

    /** Adds the {@code usage} field to a response. */
    void usage(ObjectNode into) {
        int prompt = order.promptTokens();
        int written = tokens();
        into.putObject("usage")
                .put("prompt_tokens", prompt)
                .put("completion_tokens", written)
                .put("total_tokens", prompt + written);
    }

    /** Emits the prompt and its logprobs before the generated tokens. */
    private record Echoing(Choice choice, int[] prompt) implements WritingListener {
        @Override
        public void onPrompt(List<TopLogProbs> scores) {
            choice.echo(prompt, scores);
        }

        @Override
        public boolean onToken(Completion.Token token) {
            return choice.onToken(token);
        }

        @Override
        public void onEnd(Completion.End end) {
            choice.onEnd(end);
        }

        @Override
        public void onFailure(RuntimeException cause) {
            choice.onFailure(cause);
        }
    }
}
