package org.steelworks.eval.inference;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.CheckpointWeights;
import org.steelworks.checkpoint.huggingface.InferenceDefaults;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.checkpoint.huggingface.ModelKind;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.model.MergedAdapter;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterPiece;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.text.tokens.Tokenizer;

/**
 * A model opened from a user's path: a Hugging Face folder, a PEFT adapter, a checkpoint, a folder of checkpoints or a
 * run's folder. The last two resolve to their newest valid checkpoint. An adapter is presented as merged into its base
 * model. Not thread-safe.
 */
public final class ModelFolder implements Closeable {
    static final String TOKENIZER = "tokenizer";
    private static final List<String> TOKENIZER_FILES = List.of("tokenizer.json", "vocab.json");

    private final String name;
    private final String provenance;
    private final String tokenizerDigest;
    private final ModelSpec spec;
    private final WeightSource source;
    private final Closeable resource;
    private final List<Path> tokenizerPaths;
    private final List<String> notes;

    /** Null for a checkpoint. */
    private Path huggingFaceDir;

    private <S extends WeightSource & Closeable> ModelFolder(
            String name,
            String provenance,
            String tokenizerDigest,
            ModelSpec spec,
            S source,
            List<Path> tokenizerPaths,
            List<String> notes) {
        this.name = name;
        this.provenance = provenance;
        this.tokenizerDigest = tokenizerDigest;
        this.spec = spec;
        this.source = source;
        this.resource = source;
        this.tokenizerPaths = tokenizerPaths;
        this.notes = new ArrayList<>(notes);
    }

    /**
     * Opens a model. For a checkpoint, verifies every checksum.
     *
     * @throws NoSuchFileException if the path does not exist
     */
    public static ModelFolder open(Path path) throws IOException {
        return open(path, null);
    }

    /** @param base the folder that replaces the base model of an adapter, or null */
    public static ModelFolder open(Path path, Path base) throws IOException {
        if (base == null) {
            return find(path, null);
        }
        if (ModelKind.of(base) != ModelKind.CONFIGURED) {
            throw new NoSuchFileException("--base " + base + " is not a model folder with config.json and weights:"
                    + " give such a folder or a hub name; steel export makes one from a run or an adapter");
        }
        ModelFolder model = find(path, base.toAbsolutePath().normalize());
        try {
            if (!(model.source instanceof AdaptedModel adapted)) {
                throw new IllegalArgumentException(
                        path + " is not a LoRA adapter, so it has no base model to replace: omit --base");
            }
            adapted.acceptBase();
            if (adapted.hasDifferentBase()) {
                model.notes.add("The adapter " + model.name + " was trained on other weights than those of " + base
                        + ", so its answers may differ.");
            }
            return model;
        } catch (IOException | RuntimeException e) {
            try (model) {
                throw e;
            }
        }
    }

    /**
     * Opens a model for its configuration, tokenizer and prompt. For a checkpoint, only the manifest is read, so the
     * weights must not be used.
     */
    public static ModelFolder openMetadata(Path path) throws IOException {
        Path folder = path.toAbsolutePath().normalize();
        if (!Files.isDirectory(folder) || ModelKind.of(folder).hasConfiguration()) {
            return open(path);
        }
        CheckpointLocation.SearchResult found = CheckpointLocation.findUnverified(folder);
        return of(found, new CheckpointWeights(found.checkpoint()), tokenizerCandidates(folder));
    }

    /** Whether a path is a PEFT adapter, a LoRA checkpoint or a LoRA run. */
    public static boolean isAdapter(Path path) throws IOException {
        return switch (ModelKind.of(path)) {
            case ADAPTER -> true;
            case CONFIGURED -> false;
            case BARE_WEIGHTS, CHECKPOINTS -> hasLora(CheckpointLocation.find(path));
        };
    }

    private static ModelFolder find(Path path, Path base) throws IOException {
        if (!Files.exists(path)) {
            throw new NoSuchFileException(
                    path + ": there is no such folder; specify a Hugging Face model folder, a checkpoint"
                            + " or a run's folder");
        }
        if (!Files.isDirectory(path)) {
            throw new NoSuchFileException(path + ": is a file; give the folder that holds the model");
        }
        Path folder = path.toAbsolutePath().normalize();
        return switch (ModelKind.of(folder)) {
            case ADAPTER -> ofPeft(folder, nameOf(folder, path.toString()), base);
            case CONFIGURED -> ofHuggingFace(folder, nameOf(folder, path.toString()));
            case BARE_WEIGHTS, CHECKPOINTS -> ofCheckpoints(folder, base);
        };
    }

    private static ModelFolder ofHuggingFace(Path folder, String name) throws IOException {
        ModelImport model = ModelImport.open(folder);
        String provenance = "weights of " + nameOf(folder, String.valueOf(folder.getFileName()));
        ModelFolder opened = new ModelFolder(name, provenance, null, model.spec(), model, List.of(folder), List.of());
        opened.huggingFaceDir = folder;
        opened.noteRopeConflict(folder);
        return opened;
    }

    private static ModelFolder ofCheckpoints(Path folder, Path base) throws IOException {
        CheckpointLocation.SearchResult found = CheckpointLocation.find(folder);
        return hasLora(found)
                ? of(found, AdaptedModel.of(found.checkpoint(), base), tokenizerCandidates(folder))
                : of(found, new CheckpointWeights(found.checkpoint()), tokenizerCandidates(folder));
    }

    private static boolean hasLora(CheckpointLocation.SearchResult found) {
        return found.checkpoint().manifest().facts().model().hasLora();
    }

    /** Opens a PEFT adapter. Its tokenizer and generation settings default to those of the base model. */
    private static ModelFolder ofPeft(Path folder, String name, Path baseOverride) throws IOException {
        AdaptedModel model = AdaptedModel.ofPeft(folder, baseOverride);
        Path base = model.base().folder();
        String provenance = "adapter " + nameOf(folder, String.valueOf(folder.getFileName())) + " on "
                + nameOf(base, String.valueOf(base.getFileName()));
        ModelFolder opened =
                new ModelFolder(name, provenance, null, model.base().spec(), model, List.of(folder, base), List.of());
        opened.huggingFaceDir = InferenceDefaults.hasGenerationConfig(folder) ? folder : base;
        opened.noteRopeConflict(base);
        return opened;
    }

    private void noteRopeConflict(Path folder) throws IOException {
        ModelConfigReader.ropeConflict(folder.resolve("config.json"))
                .ifPresent(conflict -> notes.add("warning: " + conflict));
    }

    /**
     * Opens a checkpoint whose checksums are verified as the weights are read. It stays readable even if its run
     * deletes it.
     */
    public static ModelFolder openVerifying(CheckpointLocation.SearchResult found) throws IOException {
        return hasLora(found)
                ? of(found, AdaptedModel.of(found.checkpoint()), List.of())
                : of(found, CheckpointWeights.verifying(found.checkpoint()), List.of());
    }

    private static <S extends WeightSource & Closeable> ModelFolder of(
            CheckpointLocation.SearchResult found, S weights, List<Path> tokenizerPaths) {
        CheckpointFolder checkpoint = found.checkpoint();
        CheckpointMetadata facts = checkpoint.manifest().facts();
        return new ModelFolder(
                checkpoint.name(),
                "step " + facts.step() + " of recipe " + facts.recipeDigest(),
                facts.tokenizerDigest(),
                weights instanceof AdaptedModel adapted
                        ? adapted.base().spec().withTokenIdsOf(facts.model())
                        : facts.model().base(),
                weights,
                tokenizerPaths,
                found.skipMessages());
    }

    /** {@code owner/name@commit} for the folder of a hub model, and {@code fallback} for any other. */
    public static String nameOf(Path folder, String fallback) {
        return HubName.ofSnapshot(folder).map(HubName::toString).orElse(fallback);
    }

    /**
     * Returns the possible locations of the run's {@code tokenizer} folder. The given path may be the run folder, its
     * checkpoints folder or a single checkpoint.
     */
    private static List<Path> tokenizerCandidates(Path folder) {
        return Stream.iterate(folder, f -> f != null, Path::getParent)
                .limit(3)
                .map(f -> f.resolve(TOKENIZER))
                .toList();
    }

    /**
     * Returns a model with this one's name and folders, and with other weights. It reads through this model, and
     * closing it has no effect.
     */
    public ModelFolder derive(ModelSpec newSpec, WeightSource weights, String newProvenance) {
        ModelFolder derived = new ModelFolder(
                name, newProvenance, tokenizerDigest, newSpec, new Borrowed(weights), tokenizerPaths, notes);
        derived.huggingFaceDir = huggingFaceDir;
        return derived;
    }

    private record Borrowed(WeightSource weights) implements WeightSource, Closeable {
        @Override
        public void read(Parameter parameter, long first, ByteBuffer out) throws IOException {
            weights.read(parameter, first, out);
        }

        @Override
        public Optional<MergedAdapter> mergedAdapter(Parameter matrix) throws IOException {
            return weights.mergedAdapter(matrix);
        }

        @Override
        public void close() {}
    }

    /** The name shown to users. */
    public String name() {
        return name;
    }

    /** Describes the provenance of the weights, for an export's model card. */
    public String provenance() {
        if (!(source instanceof AdaptedModel adapted)) {
            return provenance;
        }
        return provenance
                + (adapted.hasDifferentBase() ? ", with another base than in training" : "")
                + (adapted.hasNf4Base() ? ", on the base's values after quantization to NF4 (QLoRA)" : "");
    }

    /**
     * Checks that a tokenizer matches the one used in training, as far as that is recorded.
     *
     * @throws IOException if it does not match
     */
    public void checkTokenizer(Path tokenizer) throws IOException {
        try (Tokenizer tokenizerToCheck = Tokenizer.open(tokenizer)) {
            checkTokenizer(tokenizerToCheck);
        }
    }

    void checkTokenizer(Tokenizer tokenizerToCheck) throws IOException {
        if (tokenizerToCheck.largestTextId() >= spec.vocabSize()) {
            throw new IOException(
                    tokenizerToCheck + " has ids up to " + tokenizerToCheck.largestId() + ", but the model " + name
                            + " has vocab_size " + spec.vocabSize()
                            + ": they do not match. If tokens were added, resize the model's embeddings, as resize_token_embeddings"
                            + " of transformers does. Otherwise use the model's own tokenizer");
        }
        if (tokenizerDigest != null && !tokenizerToCheck.hasDigest(tokenizerDigest)) {
            throw new IOException(tokenizerToCheck + " has digest " + tokenizerToCheck.digest() + ", the model " + name
                    + " was trained with " + tokenizerDigest + ": give that tokenizer with --tokenizer");
        }
    }

    /** The digest of the tokenizer that a checkpoint was trained with, if it records one. */
    public Optional<String> tokenizerDigest() {
        return Optional.ofNullable(tokenizerDigest);
    }

    public WeightSource source() {
        return source;
    }

    public ModelSpec spec() {
        return spec;
    }

    /** Notes for the user, one sentence each, for example about newer checkpoints that were skipped. */
    public List<String> notes() {
        return List.copyOf(notes);
    }

    /**
     * The folder of a Hugging Face model, or the folder with a PEFT adapter's generation settings. Empty for a
     * checkpoint.
     */
    public Optional<Path> huggingFaceDir() {
        return Optional.ofNullable(huggingFaceDir);
    }

    /** The folder of the tokenizer stored with the model, if any. */
    public Optional<Path> tokenizer() {
        return tokenizerPaths.stream().filter(ModelFolder::hasTokenizer).findFirst();
    }

    static boolean hasTokenizer(Path folder) {
        return TOKENIZER_FILES.stream().anyMatch(file -> Files.isRegularFile(folder.resolve(file)));
    }

    /** Reads all weights, as fp32. */
    public FlatVectors weights() throws IOException {
        FlatVectors weights = FlatVectors.zeros(ParameterTable.of(spec));
        for (ParameterPiece piece : weights.table().pieces()) {
            source.read(piece.parameter(), piece.first(), weights.bytes(piece));
        }
        return weights;
    }

    @Override
    public void close() throws IOException {
        resource.close();
    }
}
