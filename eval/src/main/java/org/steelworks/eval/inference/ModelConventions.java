package org.steelworks.eval.inference;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.steelworks.checkpoint.huggingface.InferenceDefaults;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.Thinking;
import org.steelworks.data.finetune.example.TemplateRule;
import org.steelworks.data.finetune.example.ThinkingRule;
import org.steelworks.text.tokens.ChatTemplateText;
import org.steelworks.text.tokens.InvalidTokenizer;
import org.steelworks.text.tokens.SpecialTokens;
import org.steelworks.text.tokens.Tokenizer;

/**
 * How a model is prompted and where it stops: its BOS token, end tokens, chat template and sampling defaults. The
 * template carries the default system message, the thinking mode and the call format. Training, teachers, rewards,
 * inference and exports all ask this value.
 *
 * <p>Immutable. It is read from a model's small files, because a recipe needs it before the vocabulary is downloaded.
 * A method that returns token ids therefore takes the opened {@link #tokenizer}. The factories block on disk I/O.
 */
public final class ModelConventions {
    private final Optional<Path> tokenizer;
    private final Format format;
    private final Settings settings;

    /**
     * @param template the template of training, or else the one in the tokenizer's files
     * @param isFineTuned whether Steelworks fine-tuned the model
     * @param classes the fixed set of answers in the training data, or empty if they were free text
     * @param usesTools whether a run has trained with tools, which its template may not render by itself
     */
    record Format(Optional<ChatTemplateText> template, boolean isFineTuned, List<String> classes, boolean usesTools) {}

    /**
     * @param spec empty if the configuration is not at hand
     * @param generation the content of {@code generation_config.json}; empty if Steelworks pretrained the model from
     *     random weights. It is never changed in place
     * @param isCheckpoint false for a Hugging Face folder and for a PEFT adapter
     */
    record Settings(Optional<ModelSpec> spec, Optional<ObjectNode> generation, boolean isCheckpoint) {}

    ModelConventions(Optional<Path> tokenizer, Format format, Settings settings) {
        this.tokenizer = tokenizer;
        this.format = format;
        this.settings = settings;
    }

    /**
     * Reads the conventions of a Hugging Face folder, a PEFT adapter, a run, {@code RUN@STEP} or a checkpoint.
     *
     * @param tokenizer as in {@link #of}
     */
    public static ModelConventions read(Path model, Path tokenizer) throws IOException {
        return ConventionReader.read(model, tokenizer);
    }

    /**
     * Reads the conventions of an opened model.
     *
     * @param tokenizer the tokenizer folder that the user named, or null. It locates the run of a checkpoint that is
     *     stored elsewhere. It overrides the chat template of a Hugging Face folder, but not that of a run
     */
    public static ModelConventions of(ModelFolder model, Path tokenizer) throws IOException {
        return ConventionReader.of(model, tokenizer);
    }

    /** Reads a Hugging Face folder whose weights and vocabulary may not be downloaded yet. */
    public static ModelConventions ofFiles(Path folder, Path tokenizer) throws IOException {
        return ConventionReader.ofFiles(folder, tokenizer);
    }

    /**
     * Reads a run's conventions, and follows no path that leads out of its folder, except into the hub's cache.
     *
     * @param spec the configuration of its checkpoint
     */
    public static ModelConventions insideRun(Path run, ModelSpec spec) throws IOException {
        return ConventionReader.insideRun(run, spec);
    }

    /** Reads the chat format that belongs to a tokenizer's folder, which may be that of a run. */
    public static ModelConventions ofTokenizer(Path folder) throws IOException {
        return ConventionReader.ofTokenizer(folder);
    }

    /** Returns the conventions of random weights. The tokenizer may be null. */
    public static ModelConventions untrained(ModelSpec spec, Path tokenizer) throws IOException {
        return ConventionReader.untrained(spec, tokenizer);
    }

    /** The tokenizer's folder, if the model has one. */
    public Optional<Path> tokenizer() {
        return tokenizer;
    }

    /** Whether Steelworks fine-tuned the model. Its template then has the default system message of training. */
    public boolean isFineTuned() {
        return format.isFineTuned;
    }

    /** The fixed set of answers that the model was fine-tuned on, or empty if it has none. */
    public List<String> classes() {
        return format.classes;
    }

    /** The model's own template: that of its training, or else its tokenizer's. A base model may have none. */
    public Optional<ChatTemplateText> template() {
        return format.template;
    }

    /** The {@link #template} for other programs. It also renders the tools that training has written into messages. */
    public Optional<ChatTemplateText> exportedTemplate(Tokenizer opened) throws IOException {
        if (!format.usesTools) {
            return template();
        }
        String prelude = chat(opened).toolPrelude();
        return template().map(own -> new ChatTemplateText(own.where(), prelude + own.text(), own.tokens()));
    }

    /** The {@link #template}, or else the plain one. Empty if the model is prompted in ChatML, or cannot chat. */
    public Optional<ChatTemplateText> promptTemplate(Tokenizer opened) throws IOException {
        return template().isPresent() ? template() : TemplateRule.forPretrainedModel(opened);
    }

    /**
     * Returns the chat format, which also knows the formats of calls and reasoning.
     *
     * @throws InvalidTokenizer if the model has no usable chat format
     */
    public ChatPrompt chat(Tokenizer opened) throws IOException {
        return ChatPrompt.of(opened, promptTemplate(opened));
    }

    /** The token that the chat format writes after an answer. Empty if there is none, or no usable format. */
    public OptionalInt endOfTurn(Tokenizer opened) throws IOException {
        try {
            return chat(opened).endToken();
        } catch (InvalidTokenizer cannotChat) {
            // Whoever chats gets this error from chat().
            return OptionalInt.empty();
        }
    }

    /** The tokens that the chat format writes after an answer and after calls. */
    private List<Integer> formatEnds(Tokenizer opened) throws IOException {
        try {
            ChatPrompt chat = chat(opened);
            return IntStream.concat(chat.endToken().stream(), chat.callEndToken().stream())
                    .boxed()
                    .toList();
        } catch (InvalidTokenizer cannotChat) {
            return List.of();
        }
    }

    /** The BOS token: the one that prompts begin with, or else the one that the tokenizer names. */
    public OptionalInt bos(Tokenizer opened) throws IOException {
        int[] prefix = opened.promptPrefix();
        return prefix.length == 1 ? OptionalInt.of(prefix[0]) : opened.bos();
    }

    /** The end tokens in {@code config.json} and {@code generation_config.json}, which need no tokenizer. */
    public Set<Integer> listedEnds() {
        return listedEnds(settings.spec);
    }

    private Set<Integer> listedEnds(Optional<ModelSpec> spec) {
        Set<Integer> ids = new LinkedHashSet<>(spec.map(ModelSpec::endIds).orElse(List.of()));
        ids.addAll(InferenceDefaults.eosTokenIds(settings.generation.orElse(null)));
        ids.removeIf(id -> id < 0);
        return ids;
    }

    /**
     * The tokens with which the model ends an answer, most important first: the end token of its shards, the
     * tokenizer's, the {@link #endOfTurn}, the end of calls and the listed ones. As in transformers, a list in the generation settings
     * replaces that of {@code config.json}.
     */
    public Set<Integer> endTokens(Tokenizer opened) throws IOException {
        List<Integer> listed = InferenceDefaults.eosTokenIds(settings.generation.orElse(null));
        return endTokens(opened, formatEnds(opened), listed.isEmpty() ? listedEnds(specFor(opened)) : listed);
    }

    private Set<Integer> endTokens(Tokenizer opened, List<Integer> formatEnds, Collection<Integer> listed) {
        Set<Integer> ids = new LinkedHashSet<>();
        settings.spec.filter(ModelSpec::hasRecordedIds).ifPresent(spec -> ids.add(spec.eosId()));
        opened.specialTokens().eos().ifPresent(ids::add);
        ids.addAll(formatEnds);
        ids.addAll(listed);
        ids.removeIf(id ->
                id < 0 || settings.spec.filter(spec -> id >= spec.vocabSize()).isPresent());
        return ids;
    }

    /** The tokens at which inference stops an answer: the {@link #endTokens}, all {@link #listedEnds} and padding. */
    public Set<Integer> chatStops(Tokenizer opened) throws IOException {
        return stops(opened, formatEnds(opened));
    }

    /**
     * The tokens at which inference stops a plain text. The end of turn counts only for a fine-tuned model, whose export
     * lists it.
     */
    public Set<Integer> textStops(Tokenizer opened) throws IOException {
        return stops(opened, isFineTuned() ? formatEnds(opened) : List.of());
    }

    private Set<Integer> stops(Tokenizer opened, List<Integer> formatEnds) throws IOException {
        Set<Integer> ids = endTokens(opened, formatEnds, listedEnds(specFor(opened)));
        opened.specialTokens().pad().ifPresent(ids::add);
        return ids;
    }

    /** The defaults for sampling. A checkpoint is decoded greedily, and only passes its settings on to exports. */
    public GenerationDefaults sampling() {
        return GenerationDefaults.of(settings.generation.filter(_ -> !settings.isCheckpoint));
    }

    /** The defaults for sampling that an export of this model has. */
    public GenerationDefaults exportedSampling() {
        return GenerationDefaults.of(
                settings.generation.or(() -> settings.spec.map(InferenceDefaults::pretrainedConfig)));
    }

    /**
     * Returns a spec of this model with token ids that fit the tokenizer. A run that did not take its ids from shards has
     * those of its {@code config.json}, or its family's defaults, which may be ordinary tokens.
     */
    public ModelSpec withTokenIds(ModelSpec spec, Tokenizer opened) throws IOException {
        SpecialTokens special = opened.specialTokens();
        if (hasFinalIds(spec) || special.eos().isEmpty()) {
            return spec;
        }
        int eos = special.eos().getAsInt();
        IntPredicate isSpecial = id -> special.byText().containsValue(id) || id == eos;
        return spec.toBuilder()
                .tokenIds(
                        spec.bosId() < 0 || isSpecial.test(spec.bosId())
                                ? spec.bosId()
                                : opened.bos().orElse(-1),
                        isSpecial.test(spec.eosId()) ? spec.eosId() : eos)
                .build();
    }

    /** Like {@link #withTokenIds(ModelSpec, Tokenizer)}, and opens the tokenizer if it is needed. */
    public ModelSpec withTokenIds(ModelSpec spec) throws IOException {
        if (tokenizer.isEmpty() || hasFinalIds(spec)) {
            return spec;
        }
        try (Tokenizer opened = Tokenizer.open(tokenizer.get())) {
            return withTokenIds(spec, opened);
        }
    }

    private Optional<ModelSpec> specFor(Tokenizer opened) throws IOException {
        return settings.spec.isEmpty() ? settings.spec : Optional.of(withTokenIds(settings.spec.get(), opened));
    }

    private boolean hasFinalIds(ModelSpec spec) {
        return !settings.isCheckpoint || spec.hasRecordedIds();
    }

    /** Returns these conventions for prompts in another template. A trained end of turn stays an end token. */
    public ModelConventions withTemplate(ChatTemplateText template, Tokenizer opened) throws IOException {
        ModelConventions changed = new ModelConventions(
                tokenizer, new Format(Optional.of(template), isFineTuned(), classes(), format.usesTools), settings);
        List<Integer> trained = isFineTuned() ? formatEnds(opened) : List.of();
        return trained.isEmpty() ? changed : changed.withEndTokens(trained, opened);
    }

    /** Returns these conventions with the thinking mode of {@code --thinking}. */
    ModelConventions withThinking(Thinking thinking, Tokenizer opened) throws IOException {
        if (thinking == Thinking.AUTO) {
            return this;
        }
        Optional<ChatTemplateText> template = promptTemplate(opened);
        if (template.isEmpty() && thinking == Thinking.ON) {
            throw new InvalidTokenizer(
                    opened + " has no chat template, so there is no thinking to turn on: omit --thinking");
        }
        return template.isEmpty()
                ? this
                : withTemplate(ThinkingRule.apply(template.get(), thinking, "--thinking"), opened);
    }

    /** Returns conventions that also end at these tokens. Those that are new are added to the generation settings. */
    public ModelConventions withEndTokens(Collection<Integer> ids, Tokenizer opened) throws IOException {
        return withEndTokens(ids, endTokens(opened), specFor(opened));
    }

    /** Like {@link #withEndTokens(Collection, Tokenizer)}, for a model without a tokenizer. */
    public ModelConventions withEndTokens(Collection<Integer> ids) {
        return withEndTokens(ids, listedEnds(), settings.spec);
    }

    private ModelConventions withEndTokens(Collection<Integer> ids, Set<Integer> known, Optional<ModelSpec> spec) {
        List<Integer> added = ids.stream().filter(id -> !known.contains(id)).toList();
        if (added.isEmpty()) {
            return this;
        }
        ObjectNode generation = settings.generation
                .or(() -> spec.map(InferenceDefaults::pretrainedConfig))
                .orElseGet(JsonNodeFactory.instance::objectNode);
        return new ModelConventions(
                tokenizer,
                format,
                new Settings(
                        settings.spec,
                        Optional.of(InferenceDefaults.withEosTokenIds(generation, added)),
                        settings.isCheckpoint));
    }

    /** Returns these conventions with a tokenizer that has the same tokens, and perhaps more. */
    public ModelConventions withTokenizer(Path folder, ModelSpec spec) {
        return new ModelConventions(
                Optional.of(folder),
                format,
                new Settings(Optional.of(spec), settings.generation, settings.isCheckpoint));
    }

    /**
     * Returns the conventions of a run that fine-tunes this model, and records them in its existing {@code examples}
     * folder.
     *
     * @param hasTools whether the run's examples or its environment may have tools
     */
    public ModelConventions recordFineTuning(
            ChatTemplateText template, List<String> classes, boolean hasTools, Tokenizer opened, Path run)
            throws IOException {
        Settings inherited = withTemplate(template, opened).settings;
        boolean usesTools = hasTools || format.usesTools;
        new TrainedChatFormat(template, inherited.generation.orElse(null), classes, usesTools).write(run);
        return new ModelConventions(tokenizer, new Format(Optional.of(template), true, classes, usesTools), inherited);
    }

    /** Returns what an export writes, so that its folder has these conventions. */
    public InferenceDefaults forExport() throws IOException {
        ObjectNode generation = settings.generation.map(ObjectNode::deepCopy).orElse(null);
        if (!isFineTuned() || tokenizer.isEmpty()) {
            return new InferenceDefaults(null, generation);
        }
        try (Tokenizer opened = Tokenizer.open(tokenizer.get())) {
            ChatTemplateText template = exportedTemplate(opened).orElseThrow();
            ChatPrompt chat = chat(opened);
            if (chat.callEndToken().isPresent()) {
                generation = withEndTokens(formatEnds(opened), Set.of(), specFor(opened))
                        .settings
                        .generation
                        .orElseThrow();
            }
            int end = chat.endToken()
                    .orElseThrow(() -> new IOException(opened + " lacks the token that ends an answer in "
                            + template.where() + ": give the tokenizer that the model was trained with"));
            String text = opened.decode(new int[] {end}, false);
            return new InferenceDefaults(new InferenceDefaults.Chat(template.text(), text, end, classes()), generation);
        }
    }
}
