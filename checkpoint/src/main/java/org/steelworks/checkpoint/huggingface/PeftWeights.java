package org.steelworks.checkpoint.huggingface;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.checkpoint.format.ElementType;
import org.steelworks.checkpoint.format.FloatConversion;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.format.SafetensorsHeader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.checkpoint.store.SafetensorsReader;
import org.steelworks.core.model.LoraAdapter;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;

/**
 * Reads and writes the {@code adapter_model.safetensors} of a PEFT folder. Tensor names and shapes are validated
 * against the base model before any weights are read.
 */
final class PeftWeights {
    /** The prefix of PEFT's tensor names. */
    static final String PREFIX = "base_model.model.";

    private static final int CHUNK_BYTES = 1 << 20;

    private PeftWeights() {}

    static LoraAdapter read(PeftConfig config, ModelImport base) throws IOException {
        Path file = config.folder().resolve(PeftConfig.WEIGHTS);
        if (!Files.isRegularFile(file)) {
            throw new FormatException(
                    file
                            + " is missing: save the adapter with safe_serialization; pickled weights (.bin) are not supported");
        }
        Path target = file.toRealPath();
        try (SafetensorsReader reader = SafetensorsReader.open(
                new DirectoryStore(target.getParent()), target.getFileName().toString())) {
            Map<String, SafetensorsHeader.Entry> tensors = new TreeMap<>();
            for (SafetensorsHeader.Entry tensor : reader.header().entries()) {
                String name = tensor.name().startsWith(PREFIX) ? tensor.name().substring(PREFIX.length()) : "";
                if (TensorNames.isBesideTextModel(name)) {
                    requireNoEffect(config, reader, tensor);
                } else if (!TensorNames.isUnused(base.spec(), name)) {
                    tensors.put(
                            name.isEmpty() ? tensor.name() : PREFIX + TensorNames.inTable(base.spec(), name), tensor);
                }
            }
            List<String> modules = modules(config, base.spec(), tensors);
            ParameterTable table = ParameterTable.of(base.spec().withLora(new LoraSpec(config.rank(), 1, modules)));
            validateTensors(config, base, table, tensors);
            LoraAdapter values = LoraAdapter.read(table, (parameter, first, out) -> {
                SafetensorsHeader.Entry tensor = tensors.get(PREFIX + parameter.name());
                ByteBuffer stored =
                        ByteBuffer.allocate(Math.toIntExact(tensor.bytes())).order(ByteOrder.LITTLE_ENDIAN);
                reader.read(tensor, 0, stored);
                FloatConversion.widen(tensor.type(), stored.flip(), out);
            });
            return new LoraAdapter(config.rank(), config.scale(), values.modules());
        }
    }

    /** Training on text leaves B of the modules for images at zero. Any other value would be lost. */
    private static void requireNoEffect(PeftConfig config, SafetensorsReader reader, SafetensorsHeader.Entry tensor)
            throws IOException {
        boolean same =
                tensor.name().endsWith(LoraAdapter.A_SUFFIX) || tensor.name().endsWith(LoraAdapter.B_SUFFIX);
        long bytes = tensor.name().endsWith(LoraAdapter.B_SUFFIX) ? tensor.bytes() : 0;
        for (long offset = 0; same && offset < bytes; offset += CHUNK_BYTES) {
            ByteBuffer stored = ByteBuffer.allocate((int) Math.min(CHUNK_BYTES, bytes - offset));
            reader.read(tensor, offset, stored);
            same = stored.flip().equals(ByteBuffer.allocate(stored.limit()));
        }
        if (!same) {
            throw new FormatException("the adapter " + config.folder() + " has the trained tensor " + tensor.name()
                    + ", and only the text model can have an adapter: merge it with merge_and_unload() of peft, and"
                    + " name the merged model");
        }
    }

    /** @param table the parameter table of the model with this adapter */
    static ExportFile write(ParameterTable table, TensorNames names, LoraAdapter adapter, ElementType type) {
        SafetensorsHeader header = SafetensorsHeader.sorted(table.parameters().stream()
                .map(parameter -> new SafetensorsHeader.TensorSpec(
                        PREFIX + names.stored(parameter.name()), type, parameter.shape()))
                .toList());
        return new ExportFile(
                PeftConfig.WEIGHTS,
                header.fileBytes(),
                new ShardContent(
                        header,
                        name -> table.find(TensorNames.inTable(table.spec(), name.substring(PREFIX.length()))),
                        adapter::read,
                        Map.of()));
    }

    /**
     * Returns the base model's linear layers that are listed in {@code target_modules} or have LoRA weights in the
     * file.
     */
    private static List<String> modules(
            PeftConfig config, ModelSpec model, Map<String, SafetensorsHeader.Entry> tensors) {
        return LoraSpec.supportedModules(model, 0, model.layers()).stream()
                .filter(module -> config.requiresWeightsFor(module)
                        || tensors.containsKey(PREFIX + module + LoraAdapter.A_SUFFIX))
                .toList();
    }

    private static void validateTensors(
            PeftConfig config, ModelImport base, ParameterTable table, Map<String, SafetensorsHeader.Entry> tensors) {
        for (String name : tensors.keySet()) {
            if (name.startsWith(PREFIX) && table.find(name.substring(PREFIX.length())) != null) {
                continue;
            }
            boolean inMoeLayer =
                    name.contains(".mlp.") && !base.spec().feedForward().isSwiGlu();
            if (inMoeLayer || name.contains("embed_tokens") || name.contains("lm_head")) {
                throw new FormatException("the adapter " + config.folder() + " has the tensor " + name
                        + ", and embeddings, the head and Steel-LLM's mixtures cannot have an adapter: merge it with"
                        + " merge_and_unload() of peft, and name the merged model");
            }
            if (name.startsWith(PREFIX + ParameterTable.CONTEXT_PROJECTION.replace(".weight", "."))) {
                throw new FormatException("the adapter " + config.folder() + " has the tensor " + name
                        + ", and only the modules inside layers can have an adapter: merge it with"
                        + " merge_and_unload() of peft, and name the merged model");
            }
            throw baseMismatch(config, base, "that model has no place for " + name);
        }
        for (Parameter parameter : table.parameters()) {
            SafetensorsHeader.Entry tensor = tensors.get(PREFIX + parameter.name());
            if (tensor == null) {
                throw baseMismatch(config, base, "it lacks " + parameter.name());
            }
            if (!tensor.shape().equals(parameter.shape())) {
                throw baseMismatch(
                        config, base, parameter.name() + " has shape " + tensor.shape() + ", not " + parameter.shape());
            }
        }
        if (tensors.isEmpty()) {
            throw baseMismatch(config, base, "it adapts no layer");
        }
    }

    private static FormatException baseMismatch(PeftConfig config, ModelImport base, String reason) {
        return new FormatException("the adapter " + config.folder() + " is for another base model than " + base.folder()
                + " (" + reason + "): give the model that it was trained on " + PeftConfig.BASE_OVERRIDE_HINT);
    }
}
