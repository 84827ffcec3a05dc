package org.steelworks.ops.serve;

import java.io.IOException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.steelworks.checkpoint.huggingface.WeightsId;
import org.steelworks.eval.classify.ClassConstraint;
import org.steelworks.eval.classify.ClassTrie;
import org.steelworks.eval.inference.ChatPrompt;
import org.steelworks.eval.inference.GenerationDefaults;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.ModelChoice;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.eval.inference.ModelSize;
import org.steelworks.eval.inference.SharedGenerator;
import org.steelworks.text.chat.CallFormat;
import org.steelworks.text.chat.ChatRequest;
import org.steelworks.text.chat.ReasoningTags;
import org.steelworks.text.chat.template.value.RefusedConversation;
import org.steelworks.text.grammar.TokenTrie;
import org.steelworks.text.tokens.ChatTemplateText;
import org.steelworks.text.tokens.InvalidTokenizer;
import org.steelworks.text.tokens.Tokenizer;

/** A loaded model with its generator, tokenizer and chat template. Thread-safe. */
final class ServedModel implements AutoCloseable {
    private final LanguageModel model;
    private final int contextLength;
    private final SharedGenerator generator;
    private final GenerationDefaults defaults;
    private final TokenLabels labels;
    private final Set<Integer> stopTokenIds;
    private final Set<Integer> chatStopTokenIds;
    /** Null if the model does not support chat. */
    private final ChatPrompt chat;
    /** Why chat is unsupported, or empty if it is supported. */
    private final String chatUnsupportedReason;

    private final Optional<ClassConstraint> classes;

    private TokenTrie trie;

    private ServedModel(
            LanguageModel model,
            SharedGenerator generator,
            GenerationDefaults defaults,
            int contextLength,
            boolean usesClasses)
            throws IOException {
        this.classes = usesClasses ? Optional.of(ClassConstraint.of(model)) : Optional.empty();
        this.model = model;
        this.contextLength = contextLength;
        this.generator = generator;
        this.defaults = defaults;
        this.labels = new TokenLabels(model.tokenizer());
        this.stopTokenIds = model.conventions().textStops(model.tokenizer());
        this.chatStopTokenIds = Set.copyOf(model.conventions().chatStops(model.tokenizer()));
        ChatPrompt chatPrompt = null;
        String reason = "";
        try {
            chatPrompt = model.chat();
        } catch (InvalidTokenizer e) {
            reason = e.getMessage();
        }
        this.chat = chatPrompt;
        this.chatUnsupportedReason = reason;
    }

    /**
     * Loads a model.
     *
     * @param limits computes the generator's limits from the model's size
     * @param reserveMemory the memory reservation callback of {@link LanguageModel#load}
     */
    static ServedModel load(
            ModelChoice choice,
            ModelDevice device,
            boolean usesClasses,
            Function<ModelSize, SharedGenerator.Limits> limits,
            Consumer<ModelSize> reserveMemory)
            throws IOException {
        LanguageModel model = LanguageModel.load(choice, device, reserveMemory);
        try {
            model.tokenizer();
            SharedGenerator.Limits generatorLimits = limits.apply(model.size());
            SharedGenerator generator = model.newSharedGenerator(generatorLimits);
            try {
                return new ServedModel(
                        model,
                        generator,
                        usesClasses
                                ? GenerationDefaults.GREEDY
                                : model.conventions().sampling(),
                        KvCacheRule.maxContextLength(model.size(), generatorLimits.kvCacheBudgetBytes()),
                        usesClasses);
            } catch (IOException | RuntimeException e) {
                generator.close();
                throw e;
            }
        } catch (IOException | RuntimeException e) {
            model.close();
            throw e;
        }
    }

    Optional<WeightsId> weightsId() {
        return model.weightsId();
    }

    SharedGenerator generator() {
        return generator;
    }

    GenerationDefaults defaults() {
        return defaults;
    }

    TokenLabels labels() {
        return labels;
    }

    Tokenizer tokenizer() {
        try {
            return model.tokenizer();
        } catch (IOException e) {
            throw new IllegalStateException("a served model has a tokenizer", e);
        }
    }

    Optional<ChatTemplateText> chatTemplate() throws IOException {
        return model.conventions().promptTemplate(model.tokenizer());
    }

    /** Returns the stop tokens for text completions. */
    Set<Integer> stopTokenIds() {
        return stopTokenIds;
    }

    /** Returns the stop tokens for chat completions. */
    Set<Integer> chatStopTokenIds() {
        return chatStopTokenIds;
    }

    /** Returns why chat is unsupported, or an empty string if it is supported. */
    String chatUnsupportedReason() {
        return chatUnsupportedReason;
    }

    /** Applies the chat template to a conversation and returns the prompt tokens. */
    int[] encodePrompt(ChatRequest conversation, String param) {
        try {
            return chat.ids(conversation);
        } catch (RefusedConversation e) {
            throw ApiError.invalid(param, "the model's chat template refuses these messages: " + e.getMessage());
        } catch (IllegalArgumentException e) {
            throw ApiError.invalid(param, "these messages cannot be read: " + e.getMessage());
        }
    }

    /** Returns the answers that may follow a conversation, or empty if the server does not constrain them to classes. */
    Optional<ClassTrie> classesAfter(ChatRequest conversation, String param) {
        try {
            return classes.map(constraint -> constraint.after(conversation));
        } catch (RefusedConversation e) {
            throw ApiError.invalid(param, "no class can follow these messages: " + e.getMessage());
        }
    }

    boolean templateUsesVariable(String option) {
        return chat.referencesVariable(option);
    }

    ReasoningTags reasoningTags() {
        return chat.reasoningTags();
    }

    /** Whether the template or the tokenizer has reasoning tags. */
    boolean supportsReasoning() {
        return chat.hasReasoningTags()
                || IntStream.of(tokenizer().encode(reasoningTags().close()))
                        .mapToObj(labels::of)
                        .anyMatch(reasoningTags().close()::equals);
    }

    /**
     * Returns whether the rendered prompt ends inside an open reasoning block. The template must accept the
     * conversation.
     */
    boolean opensReasoning(ChatRequest conversation) {
        return chat.opensReasoning(conversation);
    }

    /** Returns whether the prompt ends with the closing reasoning tag, which is how templates disable thinking. */
    boolean closesReasoning(int[] promptIds) {
        // enough tokens for the tag and the white space after it, even at one token per byte
        int from = Math.max(0, promptIds.length - 2 * reasoningTags().close().length());
        return tokenizer()
                .decode(Arrays.copyOfRange(promptIds, from, promptIds.length), false)
                .stripTrailing()
                .endsWith(reasoningTags().close());
    }

    /** Returns the model's tool-call formats, or an empty list if its calls cannot be parsed. */
    List<CallFormat> callFormats() {
        return chat.toolCallFormats();
    }

    /** The special tokens that mark reasoning. */
    Set<Integer> reasoningTokenIds() {
        return specialTokensIn(reasoningTags().open() + reasoningTags().close());
    }

    /** The special tokens that mark reasoning or tool calls. */
    Set<Integer> markupTokenIds() {
        return specialTokensIn(chat.markup());
    }

    private Set<Integer> specialTokensIn(String markup) {
        Set<Integer> stopIds = chatStopTokenIds();
        return chat.specialTokensIn(markup).stream()
                .filter(id -> !stopIds.contains(id))
                .collect(Collectors.toSet());
    }

    /** Whether the tokenizer puts a space before a text and removes it in decoding, as SentencePiece does. */
    boolean dropsLeadingSpace() {
        int[] ids = tokenizer().encode("a");
        return ids.length > 0 && labels.of(ids[0]).startsWith(" ");
    }

    /**
     * Returns the trie for constrained decoding, built on first use. It covers only tokens that add bytes to the output
     * text.
     */
    synchronized TokenTrie trie() {
        if (trie == null) {
            Set<Integer> nonTextTokenIds =
                    new HashSet<>(tokenizer().specialTokens().byText().values());
            nonTextTokenIds.addAll(chatStopTokenIds());
            nonTextTokenIds.removeAll(markupTokenIds());
            trie = new TokenTrie(IntStream.range(0, vocabSize())
                    .mapToObj(id -> nonTextTokenIds.contains(id) ? new byte[0] : labels.bytes(id))
                    .toList());
        }
        return trie;
    }

    /** Returns the served context length in tokens. */
    int contextLength() {
        return contextLength;
    }

    /** Whether memory, and not the model, limits {@link #contextLength}. */
    boolean isContextMemoryLimited() {
        return contextLength < model.spec().maxPositions();
    }

    int vocabSize() {
        return model.spec().vocabSize();
    }

    /** Describes the model's source, such as a run's checkpoint. */
    String origin() {
        // Return only the last path segment, so that clients do not see server paths.
        return model.name().replaceFirst(".*/", "");
    }

    List<String> notes() {
        return model.notes();
    }

    @Override
    public void close() {
        generator.close();
        model.close();
    }

    ModelSize size() {
        return model.size();
    }
}
