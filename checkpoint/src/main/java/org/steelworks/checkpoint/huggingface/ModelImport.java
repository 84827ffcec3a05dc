package org.steelworks.checkpoint.huggingface;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.steelworks.checkpoint.format.ElementType;
import org.steelworks.checkpoint.format.FloatConversion;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.format.SafetensorsHeader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.checkpoint.store.SafetensorsReader;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.family.WrapperFamily;
import org.steelworks.core.model.MergedAdapter;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.ModelSpec;

/**
 * Reads the safetensors weights of a Hugging Face folder as fp32. Supports single and sharded files in F32, BF16 or
 * F16, but never reads pickled weights. Opening checks every tensor name and shape against the architecture before any
 * weight is read. Not thread-safe.
 */
public final class ModelImport implements WeightSource, Closeable {
    private static final int CHUNK_BYTES = 1 << 20;
    private static final String EMBEDDING = "model.embed_tokens.weight";
    private static final String HEAD = "lm_head.weight";

    private record TensorLocation(SafetensorsReader file, SafetensorsHeader.Entry tensor) {}

    private final Path folder;
    private final ModelSpec spec;
    private final ParameterTable table;
    private final JoinedEmbeddings joined;
    private final List<SafetensorsReader> files = new ArrayList<>();
    private final Map<String, TensorLocation> locations = new TreeMap<>();
    private TensorNames names = TensorNames.PLAIN;

    /** Null until it is needed, because most uses of a model do not read it. */
    private MergedAdapterFile mergedAdapters;

    /** Null until a layer's embedding is read. */
    private ColumnReader layerEmbeddings;

    private final ByteBuffer chunk = ByteBuffer.allocateDirect(CHUNK_BYTES).order(ByteOrder.LITTLE_ENDIAN);

    private ModelImport(Path folder, ModelSpec spec) {
        this.folder = folder;
        this.spec = spec;
        this.table = ParameterTable.of(spec);
        this.joined = new JoinedEmbeddings(table);
    }

    /** Opens a folder with the architecture in its {@code config.json}. */
    public static ModelImport open(Path folder) throws IOException {
        return open(folder, readSpec(folder));
    }

    /**
     * Opens a folder as the given model: every parameter must be there with its shape.
     *
     * @throws FormatException naming all missing, unknown and wrongly shaped tensors
     */
    public static ModelImport open(Path folder, ModelSpec spec) throws IOException {
        ModelImport model = new ModelImport(folder, spec);
        try {
            model.openFiles();
            model.names = TensorNames.of(spec, model.locations.keySet());
            model.validateTensors();
            model.checkTiedHead();
            return model;
        } catch (IOException | RuntimeException e) {
            try (model) {
                throw e;
            }
        }
    }

    /** The architecture that a folder's {@code config.json} states. */
    public static ModelSpec readSpec(Path folder) throws IOException {
        Path config = folder.resolve("config.json");
        if (!Files.isRegularFile(config)) {
            throw new FormatException(config + " is missing: give a Hugging Face model folder");
        }
        return ModelConfigReader.read(config);
    }

    public ModelSpec spec() {
        return spec;
    }

    public ParameterTable table() {
        return table;
    }

    public Path folder() {
        return folder;
    }

    /** The name that the model's files have for a parameter of the table. */
    public String storedName(String parameter) {
        return names.stored(parameter);
    }

    TensorNames names() {
        return names;
    }

    /** The tensors beside the text model and those that it does not use, by name. */
    Map<String, SourceFolder.StoredTensor> otherTensors() {
        Map<String, SourceFolder.StoredTensor> others = new TreeMap<>();
        locations.forEach((name, at) -> {
            if (TensorNames.isBesideTextModel(name) || TensorNames.isUnused(spec, name)) {
                others.put(
                        name,
                        new SourceFolder.StoredTensor(
                                new SafetensorsHeader.TensorSpec(
                                        name, at.tensor().type(), at.tensor().shape()),
                                Path.of(at.file().name()),
                                at.file().header().dataStart() + at.tensor().begin()));
            }
        });
        return others;
    }

    /** Reads all weights and returns their digest, computed over fp32 values in parameter-table order. */
    public Digest128 digest() throws IOException {
        return WeightSource.digest(table, this);
    }

    /**
     * Returns a key that identifies the model. Two imports have equal keys only if they have the same spec and read the
     * same unmodified weight files, or a run's copy of those files.
     */
    public String identity() throws IOException {
        String stamp = stamp();
        return spec
                + InitialModelOrigin.of(folder)
                        .filter(origin -> origin.copyStamp().equals(stamp))
                        .map(InitialModelOrigin::sourceStamp)
                        .orElse(stamp);
    }

    /**
     * Returns a fingerprint of the weight files' inodes, sizes and modification times, without reading any weights.
     * Hard links have the same fingerprint.
     */
    public String stamp() throws IOException {
        StringBuilder stamp = new StringBuilder();
        for (SafetensorsReader file : files) {
            BasicFileAttributes attributes = Files.readAttributes(Path.of(file.name()), BasicFileAttributes.class);
            stamp.append(List.of(
                    Objects.toString(attributes.fileKey(), file.name()),
                    attributes.size(),
                    attributes.lastModifiedTime()));
        }
        return stamp.toString();
    }

    /** Returns the dtype in which a parameter is stored. */
    public ElementType type(Parameter parameter) {
        return location(parameter).tensor().type();
    }

    @Override
    public void read(Parameter parameter, long first, ByteBuffer out) throws IOException {
        out.order(ByteOrder.LITTLE_ENDIAN);
        ElementType type = type(parameter);
        int elementBytes = type.bytes();
        for (long offset = first; out.hasRemaining(); ) {
            int count = Math.min(CHUNK_BYTES / elementBytes, out.remaining() / Float.BYTES);
            chunk.clear().limit(count * elementBytes);
            readRaw(parameter, offset * elementBytes, chunk);
            FloatConversion.widen(type, chunk.flip(), out);
            offset += count;
        }
    }

    @Override
    public void readBf16(Parameter parameter, long first, ByteBuffer out) throws IOException {
        if (type(parameter) == ElementType.BF16) {
            readRaw(parameter, first * Short.BYTES, out);
        } else {
            WeightSource.super.readBf16(parameter, first, out);
        }
    }

    @Override
    public Optional<MergedAdapter> mergedAdapter(Parameter matrix) throws IOException {
        return hasMergedAdapters() ? mergedAdapters().mergedAdapter(matrix) : Optional.empty();
    }

    /** Whether the matrices are NF4 values with {@link MergedAdapter}s. */
    boolean hasMergedAdapters() {
        return mergedAdapters != null || MergedAdapterFile.isIn(folder);
    }

    /** Returns the digest that identifies this model as a base in NF4, given its {@link #digest}. */
    Digest128 digestInNf4(Digest128 weights) throws IOException {
        return hasMergedAdapters() ? mergedAdapters().digestWith(weights) : weights;
    }

    private MergedAdapterFile mergedAdapters() throws IOException {
        if (mergedAdapters == null) {
            mergedAdapters = MergedAdapterFile.open(folder, table);
        }
        return mergedAdapters;
    }

    /** Fills {@code out} with the stored bytes, without converting them to fp32. */
    void readRaw(Parameter parameter, long firstByte, ByteBuffer out) throws IOException {
        TensorLocation location = location(parameter);
        OptionalInt layer = joined.layerOf(parameter);
        if (layer.isEmpty()) {
            location.file().read(location.tensor(), firstByte, out);
            return;
        }
        if (layerEmbeddings == null) {
            layerEmbeddings = new ColumnReader(
                    (offset, bytes) -> location.file().read(location.tensor(), offset, bytes),
                    parameter.shape().extent(0),
                    spec.layers(),
                    Math.toIntExact(
                            parameter.shape().extent(1) * type(parameter).bytes()));
        }
        layerEmbeddings.read(layer.getAsInt(), firstByte, out);
    }

    /** The tensor that is the parameter, or has it among its columns. */
    private TensorLocation location(Parameter wanted) {
        Parameter parameter = joined.stored(wanted);
        TensorLocation location = locations.get(storedName(parameter.name()));
        if (location == null || !location.tensor().shape().equals(parameter.shape())) {
            throw new FormatException(
                    folder + ": tensor " + parameter.name() + " of shape " + parameter.shape() + " is missing");
        }
        return location;
    }

    private void openFiles() throws IOException {
        if (Files.exists(folder.resolve(ShardPlan.INDEX_FILE))) {
            for (Map.Entry<String, Set<String>> file : weightMap().entrySet()) {
                add(openFile(file.getKey()), file.getValue());
            }
        } else if (Files.exists(folder.resolve(ShardPlan.SINGLE_FILE), LinkOption.NOFOLLOW_LINKS)) {
            add(openFile(ShardPlan.SINGLE_FILE), null);
        } else {
            throw new FormatException(
                    folder + " holds neither " + ShardPlan.SINGLE_FILE + " nor " + ShardPlan.INDEX_FILE
                            + ": save the model with safe_serialization; pickled weights (.bin, .pth) are not supported");
        }
    }

    /** Follows a symbolic link, because the snapshots of the Hugging Face cache consist of links. */
    private SafetensorsReader openFile(String name) throws IOException {
        Path file = folder.resolve(name);
        if (!Files.isRegularFile(file)) {
            throw new FormatException(
                    file + (Files.isSymbolicLink(file) ? " is a link to a missing file" : " is missing")
                            + ": download or copy the model again");
        }
        Path target = file.toRealPath();
        return SafetensorsReader.open(
                new DirectoryStore(target.getParent()), target.getFileName().toString());
    }

    /** Reads the shard index as a map from file name to tensor names. */
    private Map<String, Set<String>> weightMap() throws IOException {
        Path file = folder.resolve(ShardPlan.INDEX_FILE);
        JsonNode map = CanonicalJson.read(Files.readString(file, StandardCharsets.UTF_8), file.toString())
                .path("weight_map");
        if (!map.isObject() || map.isEmpty()) {
            throw new FormatException(file + ": key weight_map is missing or empty");
        }
        Map<String, Set<String>> byFile = new TreeMap<>();
        for (Iterator<Map.Entry<String, JsonNode>> entries = map.fields(); entries.hasNext(); ) {
            Map.Entry<String, JsonNode> entry = entries.next();
            String shard = entry.getValue().asText();
            if (!shard.matches("[\\w.-]+\\.safetensors")) {
                throw new FormatException(file + ": tensor " + entry.getKey() + " is listed in '" + shard
                        + "', but a file name in the same folder is expected");
            }
            byFile.computeIfAbsent(shard, name -> new TreeSet<>()).add(entry.getKey());
        }
        return byFile;
    }

    private void add(SafetensorsReader file, Set<String> indexedNames) {
        files.add(file);
        TreeSet<String> tensorNames = new TreeSet<>();
        for (SafetensorsHeader.Entry tensor : file.header().entries()) {
            tensorNames.add(tensor.name());
            if (locations.put(tensor.name(), new TensorLocation(file, tensor)) != null) {
                throw new FormatException(file.name() + ": tensor " + tensor.name() + " is in another file too");
            }
        }
        if (indexedNames != null && !indexedNames.equals(tensorNames)) {
            throw new FormatException(file.name() + ": does not hold the tensors that " + ShardPlan.INDEX_FILE
                    + " lists: it has " + tensorNames + ", the index names " + indexedNames);
        }
    }

    private void validateTensors() {
        List<String> errors = new ArrayList<>();
        Set<String> unknown = new TreeSet<>(locations.keySet());
        for (Parameter parameter : joined.parameters()) {
            unknown.remove(storedName(parameter.name()));
            TensorLocation location = locations.get(storedName(parameter.name()));
            if (location == null) {
                errors.add("missing " + parameter.name() + " of shape " + parameter.shape());
            } else if (!location.tensor().shape().equals(parameter.shape())) {
                errors.add(parameter.name() + " has shape " + location.tensor().shape() + ", the model needs "
                        + parameter.shape());
            } else if (!isSupportedDtype(location.tensor().type())) {
                errors.add(parameter.name() + " is " + location.tensor().type()
                        + ", but only F32, BF16 and F16 are supported");
            }
        }
        for (String name : unknown) {
            if (!isIgnored(name)) {
                errors.add("unknown " + name);
            }
        }
        if (!errors.isEmpty()) {
            int shown = Math.min(20, errors.size());
            throw new FormatException(folder + " does not hold the model of its configuration: "
                    + String.join("; ", errors.subList(0, shown))
                    + (shown < errors.size() ? "; and " + (errors.size() - shown) + " more" : ""));
        }
    }

    private static boolean isSupportedDtype(ElementType type) {
        return type == ElementType.F32 || type == ElementType.BF16 || type == ElementType.F16;
    }

    /**
     * Returns whether an extra tensor can be ignored. RoPE frequencies are recomputed from the config, and a tied LM
     * head is checked separately. Unused tensors and the parts beside the text model have no effect on text, and an
     * export copies them.
     */
    private boolean isIgnored(String name) {
        return name.endsWith(".rotary_emb.inv_freq")
                || (spec.tied() && name.equals(storedName(HEAD)))
                || TensorNames.isUnused(spec, name)
                || (WrapperFamily.canHold(spec) && TensorNames.isBesideTextModel(name));
    }

    private void checkTiedHead() throws IOException {
        TensorLocation head = locations.get(storedName(HEAD));
        if (!spec.tied() || head == null) {
            return;
        }
        TensorLocation embedding = locations.get(storedName(EMBEDDING));
        boolean same = head.tensor().bytes() == embedding.tensor().bytes();
        ByteBuffer embeddingChunk = ByteBuffer.allocateDirect(CHUNK_BYTES);
        for (long offset = 0; same && offset < head.tensor().bytes(); offset += chunk.limit()) {
            int count = (int) Math.min(CHUNK_BYTES, head.tensor().bytes() - offset);
            head.file().read(head.tensor(), offset, chunk.clear().limit(count));
            embedding
                    .file()
                    .read(embedding.tensor(), offset, embeddingChunk.clear().limit(count));
            same = chunk.flip().equals(embeddingChunk.flip());
        }
        if (!same) {
            throw new FormatException(folder + ": tie_word_embeddings is true, but " + HEAD + " differs from "
                    + EMBEDDING + ": set tie_word_embeddings to false");
        }
    }

    @Override
    public void close() throws IOException {
        IOException firstFailure = null;
        List<Closeable> opened = new ArrayList<>(files);
        Optional.ofNullable(mergedAdapters).ifPresent(opened::add);
        for (Closeable file : opened) {
            try {
                file.close();
            } catch (IOException e) {
                firstFailure = firstFailure == null ? e : firstFailure;
            }
        }
        if (firstFailure != null) {
            throw firstFailure;
        }
    }
}
