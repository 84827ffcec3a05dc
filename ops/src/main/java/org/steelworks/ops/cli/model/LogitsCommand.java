package org.steelworks.ops.cli.model;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.JoinedEmbeddings;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.HostTensor;
import org.steelworks.core.tensor.Shape;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.logits.ModelProbe;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.ops.cli.console.CommandFailure;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code steel logits}: computes a model's logits, loss and gradients for given tokens. */
@Command(
        name = "logits",
        description = "Compute a model's logits, loss and gradients for given token IDs.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "Reads input_ids [B,S] and, optionally, targets [B,S] (already shifted) from a safetensors"
                    + " file. Writes logits. With targets it also writes loss, and with --grads a tensor grad.NAME"
                    + " for every parameter.",
            "",
            "With --objective: reads input_ids, attention_mask (1 for tokens, 0 for right padding) and"
                    + " labels [B,S] (not shifted; -100 is ignored in the loss). For dpo, the first half of the"
                    + " rows is chosen and the second half rejected. For grpo, it reads prompt_length,"
                    + " response_mask [B,R], advantages and, optionally, old_logp instead of labels. Writes loss,"
                    + " logps [B] (one sum per row) and, with --grads, the gradients."
        })
public final class LogitsCommand implements Callable<Integer> {
    private static final String IDS = "input_ids";
    private static final String TARGETS = "targets";

    @Spec
    private CommandSpec spec;

    @Mixin
    private ModelArgument model;

    @Option(names = "--in", required = true, paramLabel = "F", description = "Safetensors file with the input tensors.")
    private Path in;

    @Option(names = "--out", required = true, paramLabel = "F", description = "Safetensors file to write.")
    private Path out;

    @Option(names = "--grads", description = "Also write gradients. Needs targets.")
    private boolean grads;

    @Option(
            names = "--ignore-index",
            paramLabel = "ID",
            description = "Target value that the loss ignores (default: ${DEFAULT-VALUE}).")
    private int ignoreIndex = -100;

    @Option(
            names = "--dtype",
            paramLabel = "TYPE",
            description =
                    "Precision: float32, or bfloat16 as in train.precision bf16-mixed (default: ${DEFAULT-VALUE}).")
    private String dtype = "float32";

    @Option(
            names = "--unmerged",
            description =
                    "Compute a LoRA adapter beside its base, as training does. --grads then writes the gradients of"
                            + " the adapter instead of the merged weights.")
    private boolean unmerged;

    @Mixin
    private DeviceOptions device;

    @Mixin
    private ObjectiveOptions objective;

    @Override
    public Integer call() throws IOException {
        ModelDevice modelDevice = device.modelDevice(
                switch (dtype) {
                    case "float32" -> TrainSpec.Precision.FP32;
                    case "bfloat16" -> TrainSpec.Precision.BF16_MIXED;
                    default ->
                        throw new CommandFailure(
                                CommandFailure.USAGE, "--dtype " + dtype + ": give float32 or bfloat16");
                });
        if (objective.isRequested()) {
            return writeResults(objective.compute(model.path(), in, grads, unmerged, modelDevice));
        }
        HostTensor ids = required(IDS);
        HostTensor targets = TensorFile.read(in, TARGETS);
        if (grads && targets == null) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    in + ": --grads needs the tensor " + TARGETS + " [B,S], which the file does not have");
        }
        List<HostTensor> results = new ArrayList<>();
        try (ModelFolder folder = ModelFolder.open(model.path());
                DeviceThread thread =
                        DeviceThread.start(modelDevice.placement(), new DeviceSettings(modelDevice.threads(), 1))) {
            check(folder.spec(), ids);
            ModelProbe.Weights weights = weights(folder, unmerged);
            thread.call("logits", () -> {
                compute(modelDevice, folder, weights, ids, targets, results);
                return null;
            });
        }
        return writeResults(results);
    }

    private int writeResults(List<HostTensor> results) throws IOException {
        TensorFile.write(out, results);
        long count = results.stream().map(HostTensor::name).distinct().count();
        spec.commandLine().getErr().println("wrote " + count + " tensors to " + out);
        return 0;
    }

    private HostTensor required(String name) throws IOException {
        HostTensor tensor = TensorFile.read(in, name);
        if (tensor == null) {
            throw new FormatException(in + ": there is no tensor " + name + "; the file needs one of shape [B,S]");
        }
        return tensor;
    }

    private void check(ModelSpec model, HostTensor ids) {
        if (ids.shape().rank() != 2 || ids.shape().elements() == 0) {
            throw new FormatException(in + ": tensor " + IDS + " has shape " + ids.shape() + ", [B,S] is needed");
        }
        checkLength(in, model, ids.shape().extent(1));
    }

    static void checkLength(Path in, ModelSpec model, long length) {
        if (length > model.maxPositions()) {
            throw new FormatException(in + ": its sequences have " + length
                    + " tokens, the model reads at most " + model.maxPositions()
                    + ", its " + model.maxPositionsKey() + ": shorten them");
        }
    }

    private void compute(
            ModelDevice modelDevice,
            ModelFolder folder,
            ModelProbe.Weights weights,
            HostTensor ids,
            HostTensor targets,
            List<HostTensor> results) {
        try (KernelLibrary library = KernelLibrary.open(modelDevice.placement());
                ModelProbe probe = new ModelProbe(library, weights, modelDevice.precision())) {
            results.add(probe.logits(ids, () -> false));
            if (grads) {
                ModelProbe.Gradients gradients = probe.gradients(ids, targets, ignoreIndex, () -> false);
                results.add(scalar("loss", gradients.loss()));
                results.addAll(gradientTensors(folder, gradients.gradients()));
            } else if (targets != null) {
                results.add(scalar("loss", probe.loss(ids, targets, ignoreIndex, () -> false)));
            }
        }
    }

    /** Reads the merged weights, or an adapter and the values that it was trained on. */
    static ModelProbe.Weights weights(ModelFolder folder, boolean unmerged) throws IOException {
        if (!unmerged) {
            return new ModelProbe.Weights(folder.weights(), Optional.empty());
        }
        if (!(folder.source() instanceof AdaptedModel adapted)) {
            throw new CommandFailure(
                    CommandFailure.USAGE, "--unmerged: " + folder.name() + " has no LoRA adapter; omit the option");
        }
        adapted.checkBase();
        FlatVectors adapter = FlatVectors.zeros(
                ParameterTable.of(folder.spec().withLora(adapted.adapter().spec())));
        adapter.table().parameters().forEach(matrix -> adapted.adapter().read(matrix, 0, adapter.bytes(matrix)));
        FlatVectors base = folder.derive(folder.spec(), adapted.frozenWeights(), folder.provenance())
                .weights();
        return new ModelProbe.Weights(adapter, Optional.of(base));
    }

    /**
     * Names the gradients as the model's files name the parameters. Buffers have none. The embeddings of the layers all
     * get the name of their joined matrix, so {@link TensorFile#write} joins them.
     */
    static List<HostTensor> gradientTensors(ModelFolder folder, Map<String, HostTensor> gradients) {
        WeightSource source = folder.source() instanceof AdaptedModel adapted ? adapted.base() : folder.source();
        ParameterTable table = ParameterTable.of(folder.spec());
        JoinedEmbeddings joined = new JoinedEmbeddings(table);
        Map<String, String> names = new LinkedHashMap<>();
        for (Parameter parameter : table.parameters()) {
            names.put(parameter.name(), joined.stored(parameter).name());
        }
        gradients.keySet().forEach(ofAdapter -> names.putIfAbsent(ofAdapter, ofAdapter));
        names.keySet().retainAll(gradients.keySet());
        table.parameters().stream().filter(table::isBuffer).forEach(buffer -> names.remove(buffer.name()));
        List<HostTensor> tensors = new ArrayList<>();
        names.forEach((parameter, name) -> {
            HostTensor gradient = gradients.get(parameter);
            String stored = source instanceof ModelImport files ? files.storedName(name) : name;
            tensors.add(new HostTensor("grad." + stored, gradient.dtype(), gradient.shape(), gradient.bytes()));
        });
        return tensors;
    }

    static HostTensor scalar(String name, double value) {
        ByteBuffer bytes = AlignedBuffers.allocate(DType.F32, 1);
        bytes.putFloat((float) value);
        return new HostTensor(name, DType.F32, Shape.of(1), bytes.flip());
    }
}
