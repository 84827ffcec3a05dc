package org.steelworks.eval.inference;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.Nf4Source;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.checkpoint.huggingface.WeightsId;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.model.ParameterInit;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.Thinking;
import org.steelworks.data.finetune.example.TemplateRule;
import org.steelworks.eval.score.Likelihood;
import org.steelworks.gpu.generate.BatchGenerator;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.gpu.generate.Decoder;
import org.steelworks.gpu.generate.Generator;
import org.steelworks.gpu.kernel.DeviceFingerprint;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.model.MicroBatchLoss;
import org.steelworks.gpu.tensor.GpuProbe;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.gpu.vector.KernelChoice;
import org.steelworks.text.tokens.ChatTemplateText;
import org.steelworks.text.tokens.Tokenizer;

/**
 * A loaded model and its tokenizer, running on a dedicated device thread. Calls are serialized and block until their
 * result is ready. Results depend on the weights and arguments, and with libtorch also on the thread count.
 *
 * <p>Thread-safe, but must not be called from the device thread.
 */
public final class LanguageModel implements AutoCloseable {
    private static final int MAX_QUEUED_CALLS = 64;

    /** The prefix cache has room for this many sequences of full length. */
    private static final int PREFIX_CACHE_SEQUENCES = 4;

    /** The CPU decoder's prefix cache is limited to the heap size divided by this number. */
    private static final int PREFIX_CACHE_HEAP_DIVISOR = 16;

    private final String name;
    private final ModelSpec spec;
    private final ModelSize size;
    private final List<String> notes;
    private final Optional<Tokenizer> tokenizer;
    private final DeviceThread device;
    private Backend backend;
    /** Null on a CPU. */
    private GpuMemoryPlan gpuMemoryPlan;
    /** The decoder for all calls except {@link #newSharedGenerator}, which creates its own. */
    private Decoder<?> decoder;

    private ModelConventions conventions;
    private Optional<WeightsId> weightsId = Optional.empty();

    private LanguageModel(
            String name, ModelSize size, List<String> notes, Optional<Tokenizer> tokenizer, DeviceThread device) {
        this.name = name;
        this.spec = size.spec();
        this.size = size;

        this.notes = notes;
        this.tokenizer = tokenizer;
        this.device = device;
    }

    /**
     * Loads a model.
     *
     * @param path any path that {@link ModelFolder#open} accepts
     * @param tokenizer the tokenizer's folder, or null to use the tokenizer stored with the model, if any
     * @param modelDevice the device to run on
     * @throws IOException if the model or tokenizer cannot be read, or they do not match
     */
    public static LanguageModel load(Path path, Path tokenizer, ModelDevice modelDevice) throws IOException {
        return load(new ModelChoice(path, tokenizer, null, Thinking.AUTO), modelDevice);
    }

    /** Loads a model with the user's overrides. */
    public static LanguageModel load(ModelChoice choice, ModelDevice modelDevice) throws IOException {
        return load(choice, modelDevice, size -> {});
    }

    /**
     * Loads a model after a memory check.
     *
     * @param memoryCheck receives the model's size before the weights are read, and throws if the model does not fit
     */
    public static LanguageModel load(ModelChoice choice, ModelDevice modelDevice, Consumer<ModelSize> memoryCheck)
            throws IOException {
        return load(choice, modelDevice, memoryCheck, choice.nf4() ? Nf4Source::new : (table, source) -> source);
    }

    /** Loads a model with its adapter merged into the weights, so that it computes what its export computes. */
    @SuppressWarnings("UnnecessaryMethodReference") // The reference hides the type by which the adapter is found.
    public static LanguageModel loadMerged(ModelChoice choice, ModelDevice modelDevice) throws IOException {
        return load(
                choice,
                modelDevice,
                size -> {},
                (table, source) -> source instanceof AdaptedModel ? source::read : source);
    }

    /** Loads a model whose matrices are rounded to some bits, to measure what that does to it. */
    public static LanguageModel loadRounded(ModelChoice choice, ModelDevice modelDevice, int bits) throws IOException {
        return load(choice, modelDevice, size -> {}, (table, source) -> new RoundedWeights(table, source, bits));
    }

    private static LanguageModel load(
            ModelChoice choice,
            ModelDevice modelDevice,
            Consumer<ModelSize> memoryCheck,
            BiFunction<ParameterTable, WeightSource, WeightSource> change)
            throws IOException {
        try (ModelFolder folder = ModelFolder.open(choice.path(), choice.base())) {
            WeightSource weights = change.apply(ParameterTable.of(folder.spec()), folder.source());
            ModelSize size = ModelSize.of(folder, weights, modelDevice);
            memoryCheck.accept(size);
            Optional<Tokenizer> loadedTokenizer = openTokenizer(folder, choice.tokenizer());
            try {
                ModelConventions conventions = ModelConventions.of(folder, choice.tokenizer());
                if (loadedTokenizer.isPresent()) {
                    conventions = conventions.withThinking(choice.thinking(), loadedTokenizer.get());
                }
                WeightsId id = WeightsId.of(ParameterTable.of(folder.spec()), folder.source());
                LanguageModel model = start(folder.name(), size, folder.notes(), weights, loadedTokenizer, modelDevice);
                model.weightsId = Optional.of(id);
                model.conventions = conventions;
                return model;
            } catch (IOException | RuntimeException e) {
                loadedTokenizer.ifPresent(Tokenizer::close);
                throw e;
            }
        }
    }

    /**
     * Creates a model with the initial weights that training uses for the given seed.
     *
     * @param tokenizer the tokenizer's folder, or null for none
     */
    public static LanguageModel untrained(ModelSpec spec, long seed, Path tokenizer, ModelDevice modelDevice)
            throws IOException {
        Optional<Tokenizer> loadedTokenizer =
                tokenizer == null ? Optional.empty() : Optional.of(Tokenizer.open(tokenizer));
        try {
            WeightSource initial =
                    (parameter, first, out) -> ParameterInit.fill(parameter, seed, first, out.asFloatBuffer());
            ModelConventions conventions = ModelConventions.untrained(spec, tokenizer);
            LanguageModel model = start(
                    "untrained",
                    ModelSize.of(spec, false, modelDevice),
                    List.of(),
                    initial,
                    loadedTokenizer,
                    modelDevice);
            model.conventions = conventions;
            return model;
        } catch (IOException | RuntimeException e) {
            loadedTokenizer.ifPresent(Tokenizer::close);
            throw e;
        }
    }

    private static LanguageModel start(
            String name,
            ModelSize size,
            List<String> notes,
            WeightSource weights,
            Optional<Tokenizer> tokenizer,
            ModelDevice modelDevice)
            throws IOException {
        if (modelDevice.int8() && !size.usesCpuDecoder()) {
            throw new IOException("--quantize int8 needs a dense model, --device cpu, --precision fp32 and a CPU with"
                    + " FMA, and the model " + name + " does not run that way: omit --quantize");
        }
        long heap = Runtime.getRuntime().maxMemory();
        if (size.usesCpuDecoder() && size.weightBytes() > heap / 10 * 9) {
            throw new IOException("the model " + name + " needs " + (size.weightBytes() >> 20)
                    + " MiB for its weights, and"
                    + " this process may use " + (heap >> 20) + " MiB: try --quantize int8, or raise the limit with"
                    + " STEEL_JVM_FLAGS=-XmxSIZE");
        }
        List<String> allNotes = new ArrayList<>(notes);
        if (modelDevice.placement() == Placement.HOST && !KernelChoice.hasFma()) {
            allNotes.add(
                    "This CPU has no FMA, so libtorch computes the model. Answers may then depend on --threads, --slots"
                            + " and the CPU.");
        }
        DeviceThread device = size.usesCpuDecoder()
                ? DeviceThread.startWithoutLibtorch(MAX_QUEUED_CALLS)
                : DeviceThread.start(
                        modelDevice.placement(), new DeviceSettings(modelDevice.threads(), MAX_QUEUED_CALLS));
        LanguageModel model = new LanguageModel(name, size, List.copyOf(allNotes), tokenizer, device);
        model.open(weights, modelDevice);
        return model;
    }

    private static Optional<Tokenizer> openTokenizer(ModelFolder folder, Path override) throws IOException {
        Optional<Path> path = Optional.ofNullable(override).or(folder::tokenizer);
        if (path.isEmpty()) {
            return Optional.empty();
        }
        Tokenizer loadedTokenizer = Tokenizer.open(path.get());
        try {
            folder.checkTokenizer(loadedTokenizer);
        } catch (IOException e) {
            loadedTokenizer.close();
            throw e;
        }
        return Optional.of(loadedTokenizer);
    }

    private void open(WeightSource weights, ModelDevice modelDevice) throws IOException {
        ParameterTable table = ParameterTable.of(spec);
        long prefixCacheBytes = PREFIX_CACHE_SEQUENCES * size.kvCacheBytes(spec.maxPositions());
        long maxPrefixCacheBytes = Runtime.getRuntime().maxMemory() / PREFIX_CACHE_HEAP_DIVISOR;
        try {
            if (modelDevice.isGpu()) {
                gpuMemoryPlan = GpuMemoryPlan.require(name, size, device.call("measure the GPU", GpuProbe::require));
                prefixCacheBytes = Math.min(prefixCacheBytes, gpuMemoryPlan.prefixCacheBytes());
            }
            backend = device.call(
                    "load the model",
                    () -> size.usesCpuDecoder()
                            ? CpuDecoderBackend.open(table, weights, modelDevice)
                            : TorchBackend.open(table, weights, modelDevice));
            decoder = backend.decoder(
                    size.usesCpuDecoder() ? Math.min(prefixCacheBytes, maxPrefixCacheBytes) : prefixCacheBytes);
        } catch (RuntimeException e) {
            device.close();
            if (e instanceof IllegalStateException && e.getCause() instanceof IOException unreadable) {
                throw unreadable;
            }
            throw e;
        }
    }

    public ModelSize size() {
        return size;
    }

    /** The name shown to users. */
    public String name() {
        return name;
    }

    public ModelSpec spec() {
        return spec;
    }

    /** Notes for the user about how the model was loaded, one sentence each. */
    public List<String> notes() {
        return notes;
    }

    /**
     * Returns the tokenizer.
     *
     * @throws IOException if none was given and none is stored with the model
     */
    public Tokenizer tokenizer() throws IOException {
        return tokenizer.orElseThrow(() -> new IOException("no tokenizer was found for the model " + name
                + " (tokenizer.json, or vocab.json and merges.txt): give its folder with --tokenizer"));
    }

    /**
     * Returns the chat format used in fine-tuning, or else the tokenizer's.
     *
     * @throws IOException if there is no tokenizer or no usable chat template
     */
    public ChatPrompt chat() throws IOException {
        return conventions.chat(tokenizer());
    }

    /** Switches to the plain prompt format. Call this before sharing the model with another thread. */
    public void usePlainFormat() throws IOException {
        useTemplate(TemplateRule.plain(tokenizer()));
    }

    /** Switches to another chat template. Call this before sharing the model with another thread. */
    public void useTemplate(ChatTemplateText template) throws IOException {
        conventions = conventions.withTemplate(template, tokenizer());
    }

    /** The fixed set of answers that the model was fine-tuned on, or empty if it has none. */
    public List<String> classes() {
        return conventions.classes();
    }

    /** The model's conventions, with the user's overrides. */
    public ModelConventions conventions() {
        return conventions;
    }

    public boolean hasTokenizer() {
        return tokenizer.isPresent();
    }

    /** Identifies the weights as their files have them. Empty for random weights. */
    public Optional<WeightsId> weightsId() {
        return weightsId;
    }

    /** The digest of the loaded weights, independent of their file format. */
    public Digest128 digest() {
        return backend.digest();
    }

    /** Returns the device properties that affect numerical results. See {@link DeviceFingerprint}. */
    public Map<String, String> deviceProperties() {
        return onDevice("facts", backend::deviceProperties);
    }

    /** Logits of the token that follows {@code ids}, one per vocabulary id. */
    public float[] nextTokenLogits(int[] ids, BooleanSupplier cancelled) {
        checkLength(ids.length);
        return onDevice("logits", () -> {
            ensureCapacity(ids.length);
            return decoder.prefillAll(ids, -1, cancelled).logits();
        });
    }

    /**
     * Continues a prompt with tokens that the caller chooses, as far as the context allows.
     *
     * @param choose returns the next token for its logits, or empty to end. It is called on the device thread
     */
    public void follow(int[] prompt, int maxTokens, Function<float[], OptionalInt> choose) {
        checkLength(prompt.length);
        int capacity = BatchGenerator.capacity(spec, prompt.length, maxTokens);
        onDevice("logits", () -> {
            ensureCapacity(capacity);
            decoder.follow(prompt, capacity, choose);
            return null;
        });
    }

    /** Computes the next-token cross-entropy of a block. */
    public MicroBatchLoss loss(int[] block, int ignoreIndex, BooleanSupplier cancelled) {
        checkLength(block.length - 1);
        return onDevice("loss", () -> {
            if (gpuMemoryPlan != null) {
                // The whole block runs in one forward pass, which may need the prefix cache's memory.
                decoder.clear();
            }
            return backend.loss(block, ignoreIndex, cancelled);
        });
    }

    /**
     * Computes the likelihood of each continuation. Pass continuations with a common prefix in one call so that they
     * can share its computation.
     */
    public List<Likelihood> likelihoods(List<Continuation> continuations, BooleanSupplier cancelled) {
        for (Continuation continuation : continuations) {
            checkLength(continuation.ids().length - 1);
            int last = continuation.ids()[continuation.ids().length - 1];
            if (last < 0 || last >= spec.vocabSize()) {
                throw new IllegalArgumentException(
                        "token id " + last + " is outside the vocabulary of " + spec.vocabSize());
            }
        }
        return onDevice("likelihoods", () -> {
            continuations.forEach(continuation -> ensureCapacity(continuation.ids().length - 1));
            return backend.likelihoods(continuations, cancelled);
        });
    }

    /** Continues a prompt. The listener is called on the device thread. */
    public Completion generate(
            int[] prompt, Generator.Request request, Generator.TokenListener listener, BooleanSupplier cancelled) {
        checkLength(prompt.length);
        return onDevice("generation", () -> {
            ensureCapacity(BatchGenerator.capacity(spec, prompt.length, request.maxNewTokens()));
            return new Generator(decoder).generate(prompt, request, listener, cancelled);
        });
    }

    /**
     * Creates a generator that serves concurrent requests with this model.
     *
     * @return a generator that must be closed before the model
     */
    public SharedGenerator newSharedGenerator(SharedGenerator.Limits limits) {
        return new SharedGenerator(
                size, limits, deviceRunner(backend.decoder(limits.prefixCacheBytes()), limits.batchSize()));
    }

    /**
     * Creates a queue for batched generation by a single caller.
     *
     * @param torchCpuBatchSize the batch size if libtorch runs on a CPU. It affects the last bits of the results.
     * @return a queue that must be closed before the model
     */
    public GenerationQueue newQueue(int torchCpuBatchSize, BooleanSupplier cancelled) {
        BatchLimits limits = gpuMemoryPlan == null
                ? BatchLimits.onCpu(
                        size, torchCpuBatchSize, Runtime.getRuntime().maxMemory())
                : new BatchLimits(
                        size, BatchLimits.GPU_BATCH_SIZE, gpuMemoryPlan.activeCacheBytes(BatchLimits.GPU_BATCH_SIZE));
        return newQueue(limits, cancelled);
    }

    /** The GPU bytes available for the KV caches of {@link #newSharedGenerator} when no prefix is cached. Unlimited on a CPU. */
    public long cacheBudget(int batchSize) {
        return gpuMemoryPlan == null
                ? Long.MAX_VALUE
                : gpuMemoryPlan.activeCacheBytes(batchSize) + gpuMemoryPlan.prefixCacheBytes();
    }

    GenerationQueue newQueue(BatchLimits limits, BooleanSupplier cancelled) {
        return new GenerationQueue(limits, deviceRunner(decoder, limits.batchSize()), this::ensureCapacity, cancelled);
    }

    private SharedGenerator.DeviceRunner deviceRunner(Decoder<?> batchDecoder, int batchSize) {
        BatchGenerator<?> generator =
                new BatchGenerator<>(batchDecoder, batchSize, size.device().samplingThreads());
        return (description, body) -> onDevice(description, () -> {
            body.accept(generator);
            return null;
        });
    }

    /**
     * Throws if a sequence cannot fit on the GPU, and evicts the prefix cache if the sequence needs its memory. Device
     * thread only.
     */
    private void ensureCapacity(int positions) {
        if (gpuMemoryPlan != null && size.kvCacheBytes(positions) > gpuMemoryPlan.activeCacheBytes(1)) {
            gpuMemoryPlan.requireSequenceFits(positions);
            decoder.clear();
        }
    }

    private void checkLength(int length) {
        if (length < 1 || length > spec.maxPositions()) {
            throw new IllegalArgumentException("a sequence of " + length + " tokens does not fit the model " + name
                    + ", whose " + spec.maxPositionsKey() + " is " + spec.maxPositions() + ": give 1 to "
                    + spec.maxPositions());
        }
    }

    private <T> T onDevice(String description, Callable<T> body) {
        return device.call(description, body);
    }

    @Override
    public void close() {
        device.call("free the model", () -> {
            decoder.clear();
            backend.close();
            return null;
        });
        device.close();
        tokenizer.ifPresent(Tokenizer::close);
    }
}
