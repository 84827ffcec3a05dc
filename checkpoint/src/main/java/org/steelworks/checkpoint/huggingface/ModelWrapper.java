package org.steelworks.checkpoint.huggingface;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.format.SafetensorsHeader;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.core.family.WrapperFamily;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.tensor.DType;

/**
 * What a multimodal folder has around its text model: its configuration, its other tensors and its preprocessor's files.
 * The folder of a text model may have such tensors too. An export copies them unchanged. It holds no open file.
 */
public final class ModelWrapper {
    /** The files in which transformers stores how images and videos are prepared. */
    public static final List<String> PROCESSOR_FILES =
            List.of("preprocessor_config.json", "processor_config.json", "video_preprocessor_config.json");

    /** The start of the keys that describe the layers which predict further tokens. */
    private static final String MTP = "mtp_";

    /** A tensor whose bytes start at {@code position} of a file. */
    record StoredTensor(SafetensorsHeader.TensorSpec spec, Path file, long position) {
        void read(long offset, ByteBuffer out) throws IOException {
            try (FileChannel in = FileChannel.open(file).position(position + offset)) {
                while (out.hasRemaining()) {
                    if (in.read(out) < 0) {
                        throw new FormatException(file + " ends inside tensor " + spec.name() + ": copy it again");
                    }
                }
            }
        }
    }

    private final Path folder;
    private final ObjectNode config;
    private final TensorNames names;
    private final Map<String, StoredTensor> tensors;

    private ModelWrapper(ModelImport model, ObjectNode config) {
        this.folder = model.folder();
        this.config = config;
        this.names = isMultimodal() ? model.names() : TensorNames.PLAIN;
        this.tensors = model.otherTensors();
    }

    /** Returns the wrapper of a model, or empty if its folder has only a text model. */
    public static Optional<ModelWrapper> of(ModelImport model) throws IOException {
        ObjectNode config = readConfig(model.folder());
        return WrapperFamily.of(config).isPresent() || !model.otherTensors().isEmpty()
                ? Optional.of(new ModelWrapper(model, config))
                : Optional.empty();
    }

    /** Whether a folder's {@code config.json} is that of a wrapper. */
    public static boolean isIn(Path folder) throws IOException {
        return WrapperFamily.of(readConfig(folder)).isPresent();
    }

    /** Whether a folder's {@code config.json} announces tensors beside the text model. */
    public static boolean isAnnouncedIn(Path folder) throws IOException {
        return isIn(folder)
                || readConfig(folder).path(MTP + "num_hidden_layers").asInt() > 0;
    }

    /** Returns an empty object if the folder has no configuration. */
    private static ObjectNode readConfig(Path folder) throws IOException {
        Path file = folder.resolve("config.json");
        return Files.isRegularFile(file)
                        && CanonicalJson.readLeniently(ModelConfigReader.readText(file), file.toString())
                                instanceof ObjectNode config
                ? config
                : JsonNodeFactory.instance.objectNode();
    }

    /** Whether the configuration is that of a wrapper, instead of a text model. */
    boolean isMultimodal() {
        return WrapperFamily.of(config).isPresent();
    }

    TensorNames names() {
        return names;
    }

    /** The tensors beside the text model, by name. */
    Map<String, StoredTensor> tensors() {
        return tensors;
    }

    /** The {@code config.json} of an export with this text model. */
    ObjectNode config(ModelSpec spec, DType dtype) {
        if (!isMultimodal()) {
            ObjectNode text = HuggingFaceConfig.config(spec, dtype);
            config.properties().stream()
                    .filter(field -> field.getKey().startsWith(MTP))
                    .forEach(field -> text.set(field.getKey(), field.getValue()));
            return text;
        }
        ObjectNode exported = WrapperFamily.withTextModel(config, spec);
        HuggingFaceConfig.putDtype(exported.withObjectProperty(WrapperFamily.TEXT), dtype);
        return HuggingFaceConfig.putDtype(exported, dtype);
    }

    Map<String, byte[]> processorFiles() throws IOException {
        Map<String, byte[]> files = new TreeMap<>();
        for (String name : PROCESSOR_FILES) {
            Path file = folder.resolve(name);
            if (Files.isRegularFile(file)) {
                if (Files.size(file) > 16 << 20) {
                    throw new FormatException(file + " is larger than 16 MiB: save the preprocessor again");
                }
                files.put(name, Files.readAllBytes(file));
            }
        }
        return files;
    }
}
