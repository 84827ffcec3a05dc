package org.steelworks.eval.inference;

import java.io.IOException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.gpu.generate.TokenFilter;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.tokens.Tokenizer;

/** Generates text with a model. The output depends only on the model, the prompt and the settings. Thread-safe. */
public record TextGenerator(LanguageModel model) {
    /**
     * Generation settings.
     *
     * @param maxNewTokens the maximum number of tokens to generate
     * @param stopIds the tokens that end generation
     * @param filters gives each sequence its own filter, for constrained decoding
     * @param earlierDraws the number of tokens that earlier turns have sampled with the same seed
     */
    public record Settings(
            int maxNewTokens,
            Sampling sampling,
            Set<Integer> stopIds,
            Optional<Supplier<TokenFilter>> filters,
            int earlierDraws) {
        public Settings {
            stopIds = Set.copyOf(stopIds);
        }

        /** Creates settings whose random numbers start at the beginning. */
        public Settings(
                int maxNewTokens, Sampling sampling, Set<Integer> stopIds, Optional<Supplier<TokenFilter>> filters) {
            this(maxNewTokens, sampling, stopIds, filters, 0);
        }

        /** Creates settings for unconstrained decoding. */
        public Settings(int maxNewTokens, Sampling sampling, Set<Integer> stopIds) {
            this(maxNewTokens, sampling, stopIds, Optional.empty());
        }

        Generator.Request newRequest(int maxTokens) {
            return new Generator.Request(
                    maxTokens, sampling, stopIds, -1, -1, filters.map(Supplier::get), earlierDraws);
        }
    }

    /**
     * The result of a generation.
     *
     * @param promptIds the tokenized prompt
     * @param ids the generated tokens, including the stop token
     * @param text the generated text without its end token and special tokens, or empty if the model has no tokenizer
     * @param finishReason the finish reason
     */
    public record Result(
            List<Integer> promptIds, List<Integer> ids, String text, Completion.FinishReason finishReason) {
        public Result {
            promptIds = List.copyOf(promptIds);
            ids = List.copyOf(ids);
        }
    }

    /** Returns the stop tokens for a plain text. */
    public Set<Integer> defaultStopIds() throws IOException {
        return model.hasTokenizer()
                ? model.conventions().textStops(model.tokenizer())
                : model.conventions().listedEnds();
    }

    /**
     * Continues a text.
     *
     * @param onText receives the text incrementally, on another thread
     */
    public Result complete(String prompt, Settings settings, Consumer<String> onText, BooleanSupplier cancelled)
            throws IOException {
        int[] ids = model.tokenizer().encodePrompt(prompt);
        if (ids.length == 0) {
            throw new IllegalArgumentException("the prompt is empty: give a text to continue");
        }
        return generateWith(Detokenizer.forContinuation(model.tokenizer()), ids, settings, onText, cancelled);
    }

    /**
     * Returns the stop tokens for chat.
     *
     * @throws IOException if the model cannot chat
     */
    public Set<Integer> chatStopIds() throws IOException {
        model.chat();
        return model.conventions().chatStops(model.tokenizer());
    }

    /** The model's end tokens among those at which a request stops. Any other stop token belongs to the text. */
    private Set<Integer> endTokens(Settings settings) throws IOException {
        Set<Integer> ends = new HashSet<>(settings.stopIds());
        ends.retainAll(model.conventions().chatStops(model.tokenizer()));
        return ends;
    }

    /** Tokenizes a conversation as the prompt for the next answer. */
    public int[] prompt(List<ChatMessage> conversation) throws IOException {
        return model.chat().ids(conversation);
    }

    /**
     * Answers a conversation, using the model's chat format.
     *
     * @throws IOException if the chat format is unknown
     */
    public Result chat(
            List<ChatMessage> conversation, Settings settings, Consumer<String> onText, BooleanSupplier cancelled)
            throws IOException {
        int[] prompt = prompt(conversation);
        Tokenizer tokenizer = model.tokenizer();
        if (!Detokenizer.spacePrecedesAnswer(tokenizer, prompt)) {
            return generateFromIds(prompt, settings, onText, cancelled);
        }
        return generateWith(Detokenizer.forChatAnswer(tokenizer, prompt), prompt, settings, onText, cancelled);
    }

    private Result generateWith(
            Detokenizer detokenizer,
            int[] prompt,
            Settings settings,
            Consumer<String> onText,
            BooleanSupplier cancelled)
            throws IOException {
        StringBuilder text = new StringBuilder();
        TextStream stream =
                new TextStream(model.tokenizer(), detokenizer, endTokens(settings), onText.andThen(text::append));
        Result result = generate(prompt, settings, stream, cancelled);
        return new Result(result.promptIds(), result.ids(), text.toString(), result.finishReason());
    }

    /** Generates a completion for an already tokenized prompt. */
    public Result generateFromIds(int[] prompt, Settings settings, Consumer<String> onText, BooleanSupplier cancelled)
            throws IOException {
        Generator.TokenListener listener = model.hasTokenizer()
                ? new TextStream(
                        model.tokenizer(), new Detokenizer(model.tokenizer(), true), endTokens(settings), onText)
                : Generator.TokenListener.NEVER_STOP;
        return generate(prompt, settings, listener, cancelled);
    }

    private Result generate(
            int[] prompt, Settings settings, Generator.TokenListener listener, BooleanSupplier cancelled)
            throws IOException {
        checkIds(prompt);
        Generator.Request request = settings.newRequest(settings.maxNewTokens());

        Completion completion = model.generate(prompt, request, listener, cancelled);
        int[] ids = completion.ids();
        if (listener instanceof TextStream stream) {
            stream.flush();
        }
        String text = model.hasTokenizer() ? text(ids, endTokens(settings)) : "";
        return new Result(boxed(prompt), boxed(ids), text, completion.finishReason());
    }

    /** The text of generated tokens, without the last one if it is one of {@code endTokens}. */
    public String text(int[] ids, Set<Integer> endTokens) throws IOException {
        return text(model.tokenizer(), ids, ids.length > 0 && endTokens.contains(ids[ids.length - 1]));
    }

    /**
     * The text of generated tokens. Special tokens are left out, except for the tags of a reasoning block.
     *
     * @param hasEndToken whether the last token ended the answer. It is then no text, even if it is not special
     */
    public static String text(Tokenizer tokenizer, int[] ids, boolean hasEndToken) {
        return TextStream.decode(tokenizer, hasEndToken ? Arrays.copyOf(ids, ids.length - 1) : ids);
    }

    private void checkIds(int[] prompt) {
        int vocabSize = model.spec().vocabSize();
        for (int i = 0; i < prompt.length; i++) {
            if (prompt[i] < 0 || prompt[i] >= vocabSize) {
                throw new IllegalArgumentException("token " + i + " of the prompt is id " + prompt[i] + ", the model "
                        + model.name() + " has vocab_size " + vocabSize
                        + ": encode the prompt with the model's own tokenizer");
            }
        }
    }

    private static List<Integer> boxed(int[] ids) {
        return IntStream.of(ids).boxed().toList();
    }
}
