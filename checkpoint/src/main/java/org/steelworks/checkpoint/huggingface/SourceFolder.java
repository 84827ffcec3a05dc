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
import org.steelworks.core.family.ConfigEditRule;
import org.steelworks.core.family.ModelFamilies;
import org.steelworks.core.family.WrapperFamily;
import org.steelworks.core.hub.NativeVocabularies;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.tensor.DType;

/**
 * What an export keeps of the Hugging Face folder that its model came from: the configuration, the tensor names, the
 * tensors that are no parameters, the preprocessor's files and the {@link NativeVocabularies}. Immutable. It holds no
 * open file.
 */
public final class SourceFolder {
    /** The files in which transformers stores how images, videos and audio are prepared. */
    public static final List<String> PROCESSOR_FILES =
            List.of("preprocessor_config.json", "processor_config.json", "video_preprocessor_config.json");

    /** A tensor whose bytes start at {@code position} of a file. */
    record StoredTensor(SafetensorsHeader.TensorSpec spec, Path file, long position) {
        StoredTensor named(String name) {
            return new StoredTensor(new SafetensorsHeader.TensorSpec(name, spec.type(), spec.shape()), file, position);
        }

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

    /** Empty if no layer was removed. */
    private final List<Integer> keptLayers;

    private SourceFolder(
            Path folder,
            ObjectNode config,
            TensorNames names,
            Map<String, StoredTensor> tensors,
            List<Integer> keptLayers) {
        this.folder = folder;
        this.config = config;
        this.names = names;
        this.tensors = tensors;
        this.keptLayers = List.copyOf(keptLayers);
    }

    /** Reads the folder of an opened model. Returns empty if it has no configuration that Steelworks can read. */
    public static Optional<SourceFolder> of(ModelImport model) throws IOException {
        boolean keepsNames = ModelFamilies.of(model.spec()).keepsWrappedNames();
        return supportedConfig(model.folder())
                .map(config -> new SourceFolder(
                        model.folder(),
                        config,
                        keepsNames || WrapperFamily.of(config).isPresent() ? model.names() : TensorNames.PLAIN,
                        model.otherTensors(),
                        List.of()));
    }

    /** Like {@link #of}, for a folder that has only a text model. It needs no weights. */
    public static Optional<SourceFolder> ofTextModel(Path folder) throws IOException {
        return supportedConfig(folder)
                .filter(config -> WrapperFamily.of(config).isEmpty())
                .map(config -> new SourceFolder(folder, config, TensorNames.PLAIN, Map.of(), List.of()));
    }

    private static Optional<ObjectNode> supportedConfig(Path folder) throws IOException {
        try {
            ObjectNode config = readConfig(folder);
            ModelFamilies.read(config);
            return Optional.of(config);
        } catch (IllegalArgumentException unsupported) {
            // A recipe's model.config can replace the configuration of its starting weights.
            return Optional.empty();
        }
    }

    /** Returns this source for an export that has only these of its layers. */
    public SourceFolder withLayers(List<Integer> kept) {
        return new SourceFolder(folder, config, names, tensors, kept);
    }

    public Path folder() {
        return folder;
    }

    /** Whether a folder's {@code config.json} is that of a wrapper. */
    public static boolean isWrapper(Path folder) throws IOException {
        return WrapperFamily.of(readConfig(folder)).isPresent();
    }

    /** Whether a folder's {@code config.json} announces tensors beside the text model. */
    public static boolean announcesOtherTensors(Path folder) throws IOException {
        return isWrapper(folder)
                || readConfig(folder).path("mtp_num_hidden_layers").asInt() > 0;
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

    /** The tensors that an export with this text model copies, by their names there. */
    Map<String, StoredTensor> tensors(ModelSpec spec) {
        Map<String, StoredTensor> copied = new TreeMap<>();
        tensors.forEach(
                (stored, tensor) -> exportedName(spec, stored).ifPresent(name -> copied.put(name, tensor.named(name))));
        return copied;
    }

    /** The unused tensors of a layer follow that layer, as long as it does not use them. */
    private Optional<String> exportedName(ModelSpec spec, String stored) {
        if (TensorNames.isBesideTextModel(stored)) {
            return Optional.of(stored);
        }
        return TensorNames.InLayer.of(spec, stored)
                .filter(at -> keptLayers.isEmpty() || keptLayers.contains(at.layer()))
                .map(at -> names.stored(
                        LoraSpec.module(keptLayers.isEmpty() ? at.layer() : keptLayers.indexOf(at.layer()), at.name())))
                .filter(name -> TensorNames.isUnused(spec, name));
    }

    /** The {@code config.json} of an export with this text model. */
    ObjectNode config(ModelSpec spec, DType dtype) {
        ObjectNode exported = ConfigEditRule.apply(config, spec, keptLayers);
        if (isMultimodal()) {
            HuggingFaceConfig.putDtype(exported.withObjectProperty(WrapperFamily.TEXT), dtype);
        }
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
