package org.steelworks.checkpoint.huggingface;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.format.ElementType;
import org.steelworks.checkpoint.format.FloatConversion;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.format.SafetensorsHeader;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.checkpoint.store.Store;
import org.steelworks.core.family.ModelFamilies;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.io.Resources;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.tensor.DType;

/**
 * Writes a Hugging Face folder that loads in transformers: configuration, weights, tokenizer, card and licence. It is
 * written under a temporary name, read back, compared byte for byte with the source, and only then renamed. Streams the
 * weights in pieces of 1 MiB.
 */
public final class ModelExport {
    /** The default maximum size of a weight file. */
    public static final long DEFAULT_SHARD_BYTES = 2L << 30;

    private static final int CHUNK_ELEMENTS = 1 << 18;

    /**
     * Export options.
     *
     * @param dtype F32 or BF16 (rounded to nearest, ties to even)
     * @param shardBytes the size above which weights are split over several files
     * @param tokenizer the folder whose tokenizer files are copied, or null for none
     * @param card the content of {@code README.md}
     * @param doSample whether the model samples by default instead of decoding greedily
     */
    public record Settings(DType dtype, long shardBytes, Path tokenizer, ModelCard card, boolean doSample) {
        /** Creates settings with sampling enabled. */
        public Settings(DType dtype, long shardBytes, Path tokenizer, ModelCard card) {
            this(dtype, shardBytes, tokenizer, card, true);
        }

        public Settings {
            if (dtype != DType.F32 && dtype != DType.BF16) {
                throw new IllegalArgumentException("a model is exported as float32 or bfloat16, not as " + dtype);
            }
            if (shardBytes < 1) {
                throw new IllegalArgumentException("a shard of " + shardBytes + " bytes holds nothing");
            }
        }
    }

    /** The result of an export. {@code bytes} counts only the weights. */
    public record Report(Path folder, List<String> files, long parameters, long bytes) {
        public Report {
            files = List.copyOf(files);
        }
    }

    private final Settings settings;
    private final InferenceDefaults usage;
    private final Optional<SourceFolder> source;

    /** Creates an exporter for a model that Steelworks pretrained. */
    public ModelExport(Settings settings) {
        this(settings, InferenceDefaults.PRETRAINED);
    }

    public ModelExport(Settings settings, InferenceDefaults usage) {
        this(settings, usage, Optional.empty());
    }

    /** @param source the folder that the model came from, whose keys, names and files the export keeps */
    public ModelExport(Settings settings, InferenceDefaults usage, Optional<SourceFolder> source) {
        this.source = source;
        this.settings = settings;
        this.usage = usage;
    }

    /**
     * Verifies a checkpoint's checksums and exports it. The caller must check that the tokenizer is the one used in
     * training.
     *
     * @param target the folder to create, which must not exist
     * @throws FormatException if the checkpoint is damaged
     */
    public Report export(CheckpointFolder checkpoint, Path target) throws IOException {
        checkpoint.verify();
        CheckpointMetadata facts = checkpoint.manifest().facts();
        if (facts.model().hasLora()) {
            try (AdaptedModel merged = AdaptedModel.of(checkpoint)) {
                return export(facts.model().base(), merged, target);
            }
        }
        try (CheckpointWeights weights = new CheckpointWeights(checkpoint)) {
            return export(facts.model(), weights, target);
        }
    }

    /** Exports the weights of any {@link WeightSource}. */
    public Report export(ModelSpec spec, WeightSource weights, Path target) throws IOException {
        List<ExportFile> files = files(spec, weights);
        return publish(files, ParameterTable.of(spec), target, written -> {
            for (ExportFile file : files) {
                if (file.name().equals(MergedAdapterFile.FILE)) {
                    compare(file, written);
                }
            }
            compare(spec, weights, written);
            compareCopies(copied(spec), written);
        });
    }

    /** Exports the adapter of a LoRA run as a PEFT folder, with the tokenizer and the generation settings. */
    public Report exportAdapter(AdaptedModel model, Path target) throws IOException {
        List<ExportFile> files = adapterFiles(model);
        return publish(files, adapterTable(model), target, written -> compare(files.get(0), written));
    }

    private static ParameterTable adapterTable(AdaptedModel model) {
        return ParameterTable.of(model.base().spec().withLora(model.lora().orElseThrow()));
    }

    /** The files of {@link #exportAdapter}, weights first. Reads the base model to check it. */
    public List<ExportFile> adapterFiles(AdaptedModel model) throws IOException {
        LoraSpec lora = model.lora().orElseThrow();
        model.checkBase();
        ModelSpec spec = model.base().spec();
        Path base = model.exportedBase();
        boolean wrapped = SourceFolder.isWrapper(base);
        Map<String, byte[]> smallFiles = new LinkedHashMap<>();
        smallFiles.put(PeftConfig.FILE, json(PeftConfig.toJson(wrapped ? inWrapper(lora, spec) : lora, base)));
        smallFiles.put(PeftConfig.BASE_FILE, json(PeftConfig.baseJson(model.baseDigest(), lora.base())));
        smallFiles.put(
                "generation_config.json",
                json(usage.generationConfigOrDefault(HuggingFaceConfig.generationConfig(spec, settings.doSample()))));
        if (settings.tokenizer() != null) {
            smallFiles.putAll(TokenizerFiles.forAdapter(settings.tokenizer(), sourcePath(), spec, usage.chat()));
        }
        String baseName = HubName.ofSnapshot(base).map(HubName::toString).orElse(base.toString());
        smallFiles.put(
                "README.md",
                settings.card()
                        .adapterText(spec, lora, baseName, wrapped, model.base().hasMergedAdapters())
                        .getBytes(StandardCharsets.UTF_8));
        smallFiles.putAll(settings.card().licenceFor(spec).files());
        List<ExportFile> files = new ArrayList<>(List.of(PeftWeights.write(
                adapterTable(model),
                // vLLM knows only the published names of modules, and peft renames them when it loads the tensors.
                (wrapped ? TensorNames.IN_WRAPPER : TensorNames.PLAIN).published(spec),
                model.adapter(),
                ElementType.of(settings.dtype()))));
        smallFiles.forEach((name, bytes) -> files.add(ExportFile.of(name, bytes)));
        return files;
    }

    /** Names each target in full, because the modules for images have the same short names. */
    private static LoraSpec inWrapper(LoraSpec lora, ModelSpec spec) {
        return lora.withTargets(LoraSpec.supportedModules(spec, 0, spec.layers()).stream()
                .filter(lora::adapts)
                .map(TensorNames.IN_WRAPPER::stored)
                .toList());
    }

    /** Verifies the written folder before it is renamed to its final name. */
    private interface Verifier {
        void verify(Path written) throws IOException;
    }

    private Report publish(List<ExportFile> content, ParameterTable table, Path target, Verifier verifier)
            throws IOException {
        Path folder = target.toAbsolutePath().normalize();
        Store store = new DirectoryStore(folder.getParent());
        store.makeFolder("");
        String name = folder.getFileName().toString();
        String temporary = name + ".tmp";
        if (store.exists(name)) {
            throw new FileAlreadyExistsException(
                    folder + ": already exists; specify a folder that does not exist, or remove it");
        }
        store.delete(temporary);
        store.makeFolder(temporary);
        try {
            List<String> files = write(content, store, temporary);
            verifier.verify(folder.resolveSibling(temporary));
            new AtomicPublish(store).folder("", temporary, name);
            return new Report(
                    folder,
                    files,
                    table.elements(),
                    table.elements() * settings.dtype().bytes());
        } catch (IOException | RuntimeException e) {
            try {
                store.delete(temporary);
            } catch (IOException deleteFailure) {
                e.addSuppressed(deleteFailure);
            }
            throw e;
        }
    }

    /** The files of the export, weights first. Weights are read from the source only when a file is read. */
    public List<ExportFile> files(ModelSpec spec, WeightSource weights) throws IOException {
        Map<String, byte[]> smallFiles = new LinkedHashMap<>();
        smallFiles.put(
                "config.json",
                json(source.map(outer -> outer.config(spec, settings.dtype()))
                        .orElseGet(() -> HuggingFaceConfig.config(spec, settings.dtype()))));
        if (source.isPresent()) {
            smallFiles.putAll(source.get().processorFiles());
        }
        smallFiles.put(
                "generation_config.json",
                json(usage.generationConfigOrDefault(HuggingFaceConfig.generationConfig(spec, settings.doSample()))));
        if (ModelFamilies.of(spec).needsModellingFile()) {
            smallFiles.put(
                    HuggingFaceConfig.MODELLING_FILE,
                    Resources.bytes(ModelExport.class, "/export/" + HuggingFaceConfig.MODELLING_FILE));
        }
        if (settings.tokenizer() != null) {
            smallFiles.putAll(TokenizerFiles.forModel(settings.tokenizer(), sourcePath(), spec, usage.chat()));
        }
        String card = settings.card()
                .text(
                        spec,
                        source.filter(SourceFolder::isMultimodal).isPresent(),
                        settings.dtype(),
                        settings.tokenizer() == null ? null : TokenizerFiles.autoTokenizer(settings.tokenizer()));
        smallFiles.put("README.md", card.getBytes(StandardCharsets.UTF_8));
        smallFiles.putAll(settings.card().licenceFor(spec).files());

        TensorNames names =
                source.map(SourceFolder::names).orElse(TensorNames.PLAIN).published(spec);
        Map<String, Parameter> parameters = new LinkedHashMap<>();
        JoinedEmbeddings joined = new JoinedEmbeddings(ParameterTable.of(spec));
        joined.parameters().forEach(each -> parameters.put(names.stored(each.name()), each));
        Map<String, SourceFolder.StoredTensor> copied = copied(spec);
        ShardPlan plan = plan(parameters, copied);
        List<ExportFile> files = new ArrayList<>();
        for (int shard = 0; shard < plan.shards().size(); shard++) {
            SafetensorsHeader header = SafetensorsHeader.sorted(plan.shards().get(shard));
            files.add(new ExportFile(
                    plan.fileName(shard),
                    header.fileBytes(),
                    new ShardContent(header, parameters::get, joined.joining(weights), copied)));
        }
        MergedAdapterFile.of(ParameterTable.of(spec), weights).ifPresent(files::add);
        if (plan.shards().size() > 1) {
            smallFiles.put(ShardPlan.INDEX_FILE, json(index(plan)));
        }
        smallFiles.forEach((name, bytes) -> files.add(ExportFile.of(name, bytes)));
        return files;
    }

    private static List<String> write(List<ExportFile> files, Store store, String folder) throws IOException {
        ByteBuffer chunk = ByteBuffer.allocateDirect(CHUNK_ELEMENTS * Float.BYTES);
        for (ExportFile file : files) {
            try (Store.Output out = store.create(AtomicPublish.join(folder, file.name()))) {
                while (out.size() < file.size()) {
                    chunk.clear().limit((int) Math.min(chunk.capacity(), file.size() - out.size()));
                    file.content().read(out.size(), chunk);
                    out.write(chunk.flip());
                }
                out.sync();
            }
        }
        return files.stream().map(ExportFile::name).toList();
    }

    private Optional<Path> sourcePath() {
        return source.map(SourceFolder::folder);
    }

    private Map<String, SourceFolder.StoredTensor> copied(ModelSpec spec) {
        return source.map(folder -> folder.tensors(spec)).orElse(Map.of());
    }

    private static void compareCopies(Map<String, SourceFolder.StoredTensor> copied, Path folder) throws IOException {
        if (copied.isEmpty()) {
            return;
        }
        ByteBuffer expected = ByteBuffer.allocate(CHUNK_ELEMENTS);
        ByteBuffer stored = ByteBuffer.allocate(CHUNK_ELEMENTS);
        try (ModelImport model = ModelImport.open(folder)) {
            for (SourceFolder.StoredTensor copy : model.otherTensors().values()) {
                for (long offset = 0; offset < copy.spec().bytes(); offset += CHUNK_ELEMENTS) {
                    int count = (int) Math.min(CHUNK_ELEMENTS, copy.spec().bytes() - offset);
                    copied.get(copy.spec().name()).read(offset, expected.clear().limit(count));
                    copy.read(offset, stored.clear().limit(count));
                    if (!stored.flip().equals(expected.flip())) {
                        throw new FormatException(
                                folder + ": tensor " + copy.spec().name()
                                        + " differs from what was written: the disk is faulty; export again");
                    }
                }
            }
        }
    }

    /** @param parameters the parameters by their names in the files */
    private ShardPlan plan(Map<String, Parameter> parameters, Map<String, SourceFolder.StoredTensor> copied) {
        ElementType type = ElementType.of(settings.dtype());
        List<SafetensorsHeader.TensorSpec> tensors = new ArrayList<>();
        parameters.forEach(
                (name, parameter) -> tensors.add(new SafetensorsHeader.TensorSpec(name, type, parameter.shape())));
        copied.values().forEach(tensor -> tensors.add(tensor.spec()));
        return ShardPlan.of(tensors, settings.shardBytes());
    }

    private static void compare(ExportFile file, Path folder) throws IOException {
        try (InputStream stored = Files.newInputStream(folder.resolve(file.name()))) {
            for (long offset = 0; offset < file.size(); offset += CHUNK_ELEMENTS) {
                ByteBuffer expected = ByteBuffer.allocate((int) Math.min(CHUNK_ELEMENTS, file.size() - offset));
                file.content().read(offset, expected);
                if (!Arrays.equals(expected.array(), stored.readNBytes(expected.capacity()))) {
                    throw new FormatException(folder.resolve(file.name())
                            + " differs from what was written: the disk is faulty; export again");
                }
            }
        }
    }

    /** Reads the folder as an import would and compares every stored byte with the source. */
    private void compare(ModelSpec spec, WeightSource weights, Path folder) throws IOException {
        ModelSpec actualSpec = ModelImport.readSpec(folder);
        ModelSpec expectedSpec = ModelFamilies.of(spec).exportedSpec(spec).toBuilder()
                .recordedIds(-1, List.of())
                .build();
        if (!actualSpec.equals(expectedSpec)) {
            throw new FormatException(
                    folder + ": config.json reads back as " + actualSpec + ", but it was written as " + expectedSpec);
        }
        ElementType type = ElementType.of(settings.dtype());
        Chunks chunks = new Chunks(type);
        ByteBuffer stored = ByteBuffer.allocateDirect(CHUNK_ELEMENTS * type.bytes());
        try (ModelImport model = ModelImport.open(folder)) {
            JoinedEmbeddings joined = new JoinedEmbeddings(model.table());
            for (Parameter parameter : joined.parameters()) {
                chunks.forEach(parameter, joined.joining(weights), (first, bytes) -> {
                    stored.clear().limit(bytes.remaining());
                    model.readRaw(parameter, first * type.bytes(), stored);
                    if (!stored.flip().equals(bytes)) {
                        throw new FormatException(folder + ": tensor " + parameter.name()
                                + " differs from what was written, starting at element " + first
                                + ": the disk is faulty; export again");
                    }
                });
            }
        }
    }

    /** Iterates over a parameter in chunks converted to the export type. */
    private static final class Chunks {
        private interface ChunkConsumer {
            void accept(long firstElement, ByteBuffer bytes) throws IOException;
        }

        private final ElementType type;
        private final ByteBuffer fp32Chunk = buffer(Float.BYTES);
        private final ByteBuffer convertedChunk;

        Chunks(ElementType type) {
            this.type = type;
            this.convertedChunk = buffer(type.bytes());
        }

        void forEach(Parameter parameter, WeightSource weights, ChunkConsumer consumer) throws IOException {
            for (long first = 0; first < parameter.length(); first += CHUNK_ELEMENTS) {
                int count = (int) Math.min(CHUNK_ELEMENTS, parameter.length() - first);
                fp32Chunk.clear().limit(count * Float.BYTES);
                weights.read(parameter, first, fp32Chunk);
                FloatConversion.narrow(type, fp32Chunk.flip(), convertedChunk.clear());
                consumer.accept(first, convertedChunk.flip());
            }
        }

        private static ByteBuffer buffer(int elementBytes) {
            return ByteBuffer.allocateDirect(CHUNK_ELEMENTS * elementBytes).order(ByteOrder.LITTLE_ENDIAN);
        }
    }

    private static ObjectNode index(ShardPlan plan) {
        ObjectNode index = JsonNodeFactory.instance.objectNode();
        index.putObject("metadata").put("total_size", plan.totalBytes());
        ObjectNode map = index.putObject("weight_map");
        for (int shard = 0; shard < plan.shards().size(); shard++) {
            for (SafetensorsHeader.TensorSpec tensor : plan.shards().get(shard)) {
                map.put(tensor.name(), plan.fileName(shard));
            }
        }
        return index;
    }

    /** Writes NaN and Infinity without quotes, as Python does in a source's configuration. */
    private static byte[] json(ObjectNode value) throws IOException {
        String text = JSON.writerWithDefaultPrettyPrinter()
                .without(JsonWriteFeature.WRITE_NAN_AS_STRINGS)
                .writeValueAsString(value);
        return (text + "\n").getBytes(StandardCharsets.UTF_8);
    }
}
