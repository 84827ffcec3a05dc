package org.steelworks.ops.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.steelworks.checkpoint.gguf.GgufType;
import org.steelworks.checkpoint.huggingface.ModelCard;
import org.steelworks.checkpoint.huggingface.ModelExport;
import org.steelworks.checkpoint.huggingface.ModelLicence;
import org.steelworks.core.io.Resources;
import org.steelworks.core.model.ParameterInit;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.tensor.DType;
import org.steelworks.eval.inference.ModelConventions;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.ops.run.export.GgufFiles;

/** Exports a randomly initialised model that baselines can also load. Speed does not depend on the weights. */
final class RandomModelExport {
    static final long SEED = 1;
    /** The EOS tokens of the bundled tokenizer. */
    static final List<Integer> EOS_TOKEN_IDS = List.of(4093, 4095);

    private RandomModelExport() {}

    /** Writes {@code folder/model} with the quickstart's tokenizer. */
    static Path write(ModelSpec spec, Path folder) throws IOException {
        Path tokenizer = Files.createDirectories(folder.resolve("tokenizer"));
        for (String file : List.of("tokenizer.json", "tokenizer_config.json")) {
            Files.write(
                    tokenizer.resolve(file), Resources.bytes(RandomModelExport.class, "/quickstart/tokenizer/" + file));
        }
        ModelCard card = new ModelCard("A model to measure with", List.of("no text at all"), List.of());
        ModelExport.Settings settings =
                new ModelExport.Settings(DType.F32, ModelExport.DEFAULT_SHARD_BYTES, tokenizer, card);
        return new ModelExport(settings)
                .export(
                        spec,
                        (parameter, first, out) -> {
                            ParameterInit.fill(parameter, SEED, first, out.asFloatBuffer());
                            out.position(out.limit());
                        },
                        folder.resolve("model"))
                .folder();
    }

    /** Returns the f32 GGUF export of a model folder. The first call writes it next to the folder. */
    static Path gguf(Path model) throws IOException {
        Path file = model.resolveSibling("model.gguf");
        if (!Files.exists(file)) {
            try (ModelFolder opened = ModelFolder.open(model)) {
                GgufFiles.export(
                        "model",
                        ModelLicence.NONE,
                        Optional.empty(),
                        opened,
                        opened.source(),
                        ModelConventions.of(opened, null),
                        GgufType.F32,
                        file);
            }
        }
        return file;
    }
}
