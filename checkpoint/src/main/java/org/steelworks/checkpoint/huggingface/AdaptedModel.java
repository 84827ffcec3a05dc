package org.steelworks.checkpoint.huggingface;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.format.BaseModel;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.ledger.StepLedgerFile;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.hub.HubCache;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.model.LoraAdapter;
import org.steelworks.core.model.MergedAdapter;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;

/**
 * A base model with a LoRA adapter, loaded from a checkpoint or a PEFT folder. Reading it yields the merged weights. If
 * the adapter records its base model's digest, the digest is verified before the first read. Not thread-safe.
 */
public final class AdaptedModel implements WeightSource, Closeable {
    /** The subfolder of a run that holds a copy of its starting model. */
    public static final String INITIAL_MODEL_FOLDER = RunInputCopies.INITIAL_MODEL_FOLDER;

    /**
     * The number of folder levels searched for the run: the checkpoint, the folder of checkpoints and the run folder.
     */
    private static final int RUN_SEARCH_DEPTH = 3;

    private final String name;
    private final ModelImport base;
    private final LoraAdapter adapter;
    private final LoraSpec lora;
    private final WeightSource frozenWeights;
    private String baseDigest;
    private boolean baseVerified;
    private boolean baseDiffers;

    private AdaptedModel(
            String name,
            ModelImport base,
            LoraAdapter adapter,
            LoraSpec lora,
            String baseDigest,
            LoraSpec.BaseFormat format) {
        this.name = name;
        this.base = base;
        this.adapter = adapter;
        this.lora = lora;
        this.frozenWeights = format == LoraSpec.BaseFormat.NF4 ? new Nf4Source(base.table(), base) : base;
        this.baseDigest = baseDigest;
    }

    /**
     * Computes the base-model reference that a checkpoint stores for a Hugging Face folder. Reads all weights.
     *
     * @param spec the model with its adapter
     */
    public static BaseModel identify(Path folder, ModelSpec spec) throws IOException {
        try (ModelImport model = ModelImport.open(folder, spec.base())) {
            return new BaseModel(
                    identity(model, model.digest(), spec.hasNf4Base()),
                    folder.toAbsolutePath().normalize().toString());
        }
    }

    /** The values of a base in NF4 also depend on its merged adapters. */
    private static String identity(ModelImport base, Digest128 weights, boolean nf4) throws IOException {
        return (nf4 ? base.digestInNf4(weights) : weights).hex();
    }

    /** Reads the adapter of a checkpoint that holds one, and opens its base. */
    public static AdaptedModel of(CheckpointFolder checkpoint) throws IOException {
        return of(checkpoint, null);
    }

    /** @param baseOverride the folder that replaces the recorded base, or null */
    public static AdaptedModel of(CheckpointFolder checkpoint, Path baseOverride) throws IOException {
        CheckpointMetadata facts = checkpoint.manifest().facts();
        LoraAdapter adapter;
        try (CheckpointWeights weights = CheckpointWeights.verifying(checkpoint)) {
            adapter = LoraAdapter.read(ParameterTable.of(facts.model()), weights::read);
        }
        Path folder = baseOverride == null ? baseFolder(checkpoint) : baseOverride;
        if (!isModel(folder)) {
            throw new NoSuchFileException(
                    checkpoint.name() + " holds a LoRA adapter, and its base model is no longer in " + folder
                            + ": restore that folder, give another with --base, or copy the model to the folder "
                            + INITIAL_MODEL_FOLDER + " of the run");
        }
        ModelSpec spec = facts.model().base();
        if (baseOverride != null) {
            spec = baseSpec(checkpoint.name(), folder, "with --base");
            if (!shapes(spec).equals(shapes(facts.model().base()))) {
                throw new FormatException(
                        "the adapter " + checkpoint.name() + " is for another base model than " + folder
                                + " (their parameters differ in name or shape): give a model of the same architecture with --base");
            }
        }
        ModelImport base = ModelImport.open(folder, spec);
        return new AdaptedModel(
                checkpoint.name(),
                base,
                adapter,
                facts.model().lora(),
                facts.base().digest(),
                facts.model().lora().base());
    }

    private static List<String> shapes(ModelSpec spec) {
        return ParameterTable.of(spec).parameters().stream()
                .map(parameter -> parameter.name() + parameter.shape())
                .toList();
    }

    /** @param hint the error hint on how to specify another base model */
    private static ModelSpec baseSpec(String adapter, Path base, String hint) throws IOException {
        try {
            return ModelImport.readSpec(base);
        } catch (IllegalArgumentException | FormatException e) {
            throw new FormatException(unusableBaseMessage(adapter, e.getMessage(), hint), e);
        }
    }

    /** The message for a base model that cannot be loaded, such as a quantized one. */
    public static String unusableBaseMessage(String adapter, String cause, String hint) {
        return "the base model of the adapter " + adapter + " cannot be used (" + cause + "): give another base "
                + hint;
    }

    private static boolean isModel(Path folder) {
        return Files.isRegularFile(folder.resolve("config.json"));
    }

    /**
     * Locates the base model of an adapter checkpoint. Tries the run's copy, the recorded folder and this process's hub
     * cache, in that order. Returns the recorded folder if none has the model.
     */
    public static Path baseFolder(CheckpointFolder checkpoint) {
        Path recorded = Path.of(checkpoint.manifest().facts().base().folder());
        List<Path> candidates = new ArrayList<>();
        Stream.iterate(Path.of(checkpoint.name()).toAbsolutePath().normalize(), Objects::nonNull, Path::getParent)
                .limit(RUN_SEARCH_DEPTH)
                .filter(run -> Files.exists(run.resolve(StepLedgerFile.FILE)))
                .forEach(run -> candidates.add(run.resolve(INITIAL_MODEL_FOLDER)));
        candidates.add(recorded);
        HubName.ofSnapshot(recorded).flatMap(HubCache.ofProcess()::snapshot).ifPresent(candidates::add);
        return candidates.stream()
                .filter(AdaptedModel::isModel)
                .filter(RunInputCopies::hasWeights)
                .findFirst()
                .orElse(recorded);
    }

    /**
     * Reads a PEFT folder and opens its base model from a folder or the hub cache.
     *
     * @param baseOverride a folder that overrides the adapter's base model, or null
     * @throws FormatException if the adapter has an unsupported option or belongs to another model
     */
    public static AdaptedModel ofPeft(Path folder, Path baseOverride) throws IOException {
        PeftConfig config = PeftConfig.read(folder, baseOverride);
        Path baseFolder = config.baseFolder();
        ModelImport base =
                ModelImport.open(baseFolder, baseSpec(folder.toString(), baseFolder, PeftConfig.BASE_OVERRIDE_HINT));
        try {
            return new AdaptedModel(
                    folder.toString(),
                    base,
                    PeftWeights.read(config, base),
                    null,
                    config.baseDigest(),
                    config.baseFormat());
        } catch (IOException | RuntimeException e) {
            try (base) {
                throw e;
            }
        }
    }

    /**
     * Returns the base model without the adapter. A caller that reads its weights must pass their digest to
     * {@link #checkBase(Digest128)}.
     */
    public ModelImport base() {
        return base;
    }

    /** Returns the values that the adapter was trained on: those of {@link #base}, or their quantized ones. */
    public WeightSource frozenWeights() {
        return frozenWeights;
    }

    public boolean hasNf4Base() {
        return frozenWeights instanceof Nf4Source;
    }

    /**
     * Returns the base-model folder to record in an exported adapter. If the base is a run's copy, prefers the folder
     * that it was copied from, provided that folder still has the same weights.
     */
    Path exportedBase() throws IOException {
        Path folder = base.folder().toRealPath();
        Path source = InitialModelOrigin.of(folder)
                .map(origin -> Path.of(origin.source()))
                .orElse(null);
        if (source == null || PeftConfig.isIn(source)) {
            return folder;
        }
        if (HubName.ofSnapshot(source).isPresent()) {
            return source;
        }
        try {
            return isModel(source)
                            && identify(source, base.spec().withLora(lora))
                                    .digest()
                                    .equals(baseDigest)
                    ? source.toRealPath()
                    : folder;
        } catch (IOException | FormatException anotherModel) {
            return folder;
        }
    }

    public LoraAdapter adapter() {
        return adapter;
    }

    /** Returns the LoRA settings of the training recipe, or empty if the adapter was loaded from a PEFT folder. */
    public Optional<LoraSpec> lora() {
        return Optional.ofNullable(lora);
    }

    /** @throws FormatException if the adapter was trained on weights with a different digest */
    public void checkBase(Digest128 weights) throws IOException {
        String digest = identity(base, weights, hasNf4Base());
        if (baseDigest != null && !baseDigest.equals(digest)) {
            throw new FormatException("the adapter " + name + " is for another base model than " + base.folder()
                    + " (the digest of those weights is " + digest + ", the adapter needs " + baseDigest
                    + "): put the model that it was trained on there, or choose a base with --base");
        }
        baseVerified = true;
    }

    /** Reads the base model and verifies its digest, unless it is already verified or the adapter records no digest. */
    public void checkBase() throws IOException {
        if (!baseVerified && baseDigest != null) {
            checkBase(base.digest());
        }
    }

    /** Accepts a base model that the user chose explicitly, even if its digest differs from the recorded one. */
    public void acceptBase() throws IOException {
        if (baseDigest == null) {
            return;
        }
        String recordedDigest = baseDigest;
        baseDigest = identity(base, base.digest(), hasNf4Base());
        baseVerified = true;
        baseDiffers = !baseDigest.equals(recordedDigest);
    }

    /** Whether the accepted base is known to differ from the one that the adapter was trained on. */
    public boolean hasDifferentBase() {
        return baseDiffers;
    }

    /** Returns the base model's digest, or null if the adapter records none. */
    String baseDigest() {
        return baseDigest;
    }

    /** Returns a digest that identifies this adapter combined with the base model whose files have the given digest. */
    public Digest128 digest(Digest128 baseWeightsDigest) {
        DigestStream stream = new DigestStream();
        stream.put(StandardCharsets.UTF_8.encode(baseWeightsDigest.hex()
                + adapter.scale()
                + adapter.modules().keySet()
                + (hasNf4Base() ? LoraSpec.BaseFormat.NF4.key() : "")));
        for (LoraAdapter.LowRank module : adapter.modules().values()) {
            ByteBuffer bytes = ByteBuffer.allocate((module.a().length + module.b().length) * Float.BYTES)
                    .order(ByteOrder.LITTLE_ENDIAN);
            bytes.asFloatBuffer().put(module.a()).put(module.b());
            stream.put(bytes);
        }
        return stream.digest();
    }

    @Override
    public void read(Parameter parameter, long first, ByteBuffer out) throws IOException {
        checkBase();
        FloatBuffer range = out.slice().order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer();
        frozenWeights.read(parameter, first, out);
        adapter.mergeInto(parameter, first, range);
    }

    @Override
    public Optional<MergedAdapter> mergedAdapter(Parameter matrix) throws IOException {
        return restsOnNf4() ? MergedAdapter.sum(base.mergedAdapter(matrix), adapter.partOf(matrix)) : Optional.empty();
    }

    /** Whether the merged matrices are NF4 values plus adapters, because this or an earlier adapter was trained with QLoRA. */
    public boolean restsOnNf4() {
        return hasNf4Base() || base.hasMergedAdapters();
    }

    @Override
    public void close() throws IOException {
        base.close();
    }
}
