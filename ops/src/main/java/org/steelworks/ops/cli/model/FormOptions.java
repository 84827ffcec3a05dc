package org.steelworks.ops.cli.model;

import java.nio.file.Path;
import org.steelworks.checkpoint.gguf.GgufType;
import org.steelworks.core.tensor.DType;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.run.export.ExportDetails;
import org.steelworks.ops.run.export.GgufFiles;
import picocli.CommandLine.Option;

/** The options of {@code export} and {@code download} that choose the form of a model. */
public final class FormOptions {
    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            description = "safetensors, or gguf for one file with an Ollama Modelfile beside it"
                    + " (default: ${DEFAULT-VALUE}).")
    private String format = "safetensors";

    @Option(
            names = "--dtype",
            paramLabel = "TYPE",
            description = "Data type of the weights: float32 or bfloat16; for GGUF f32, f16, bf16, q8_0 or q4_k_m"
                    + " (default: ${DEFAULT-VALUE}).")
    private String dtype = "float32";

    @Option(
            names = "--adapter",
            description =
                    "Write only the adapter of a LoRA run, in PEFT's format. Without this, it is merged into the model.")
    private boolean adapter;

    @Option(
            names = "--name",
            paramLabel = "TEXT",
            description = "Model name in the model card or GGUF file (default: the name of --out).")
    private String name;

    @Option(names = "--allow-doubtful", description = "Write the model even if a faulty device may have trained it.")
    private boolean allowsDoubtful;

    /** Refuses unknown values, and options that contradict each other. */
    public void check() {
        if (!isGguf() && !format.equals("safetensors")) {
            throw new CommandFailure(
                    CommandFailure.USAGE, "--format " + format + ": the formats are safetensors and gguf");
        }
        if (!isGguf()) {
            dtype();
            return;
        }
        ggufType();
        if (adapter) {
            throw new CommandFailure(CommandFailure.USAGE, "a GGUF file holds the merged model: leave out --adapter");
        }
    }

    public boolean allowsDoubtful() {
        return allowsDoubtful;
    }

    public boolean isGguf() {
        return format.equals("gguf");
    }

    public boolean isAdapter() {
        return adapter;
    }

    /** The type as it was typed. */
    public String typeName() {
        return dtype;
    }

    DType dtype() {
        return ExportDetails.dtype(dtype)
                .orElseThrow(() -> new CommandFailure(
                        CommandFailure.USAGE, "--dtype " + dtype + ": a model is exported as float32 or bfloat16"));
    }

    GgufType ggufType() {
        return GgufType.of(dtype)
                .orElseThrow(() -> new CommandFailure(
                        CommandFailure.USAGE,
                        "--dtype " + dtype + ": a GGUF file is exported as f32, f16, bf16, q8_0 or q4_k_m"));
    }

    /** The name of the model that is written to {@code out}. */
    public String title(Path out) {
        if (name != null) {
            return name;
        }
        String file = String.valueOf(out.toAbsolutePath().getFileName());
        return isGguf() ? GgufFiles.defaultTitle(file) : file;
    }
}
