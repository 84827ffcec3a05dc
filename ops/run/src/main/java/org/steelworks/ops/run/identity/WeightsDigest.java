package org.steelworks.ops.run.identity;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.checkpoint.huggingface.ModelKind;
import org.steelworks.checkpoint.huggingface.PeftConfig;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.io.Disk;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.data.shard.DigestCache;
import org.steelworks.eval.inference.ModelFolder;

/**
 * Computes the digest of a model's weights, and caches it for as long as the model's files are unchanged.
 *
 * @param base the folder that replaces the base model of an adapter, or null
 */
record WeightsDigest(DigestCache cache, @Nullable Path base) {
    private static final String CACHE_NAME = "weights";

    /**
     * @param architecture describes a folder of weights without a usable {@code config.json}, or null
     * @throws IOException also for a {@code RUN@STEP} without a checkpoint, which would need a replay
     */
    String of(Path model, @Nullable ModelSpec architecture) throws IOException {
        return switch (ModelKind.of(model)) {
            case ADAPTER ->
                cached(model, modelFiles(model, PeftConfig.read(model, base).baseFolder()));
            case CONFIGURED, BARE_WEIGHTS -> ofWeights(model, architecture);
            case CHECKPOINTS -> ofCheckpoint(checkpoint(model));
        };
    }

    private String ofWeights(Path model, @Nullable ModelSpec architecture) throws IOException {
        if (!RunInputCopies.hasWeights(model)) {
            throw new IOException(model + " lacks a file of its weights");
        }
        ModelSpec spec = architecture == null
                ? ModelImport.readSpec(model)
                : ContentDigests.configuration(model.resolve("config.json").toString())
                        .orElse(architecture);
        return cache.derived(CACHE_NAME, modelFiles(model), () -> {
            try (ModelImport weights = ModelImport.open(model, spec)) {
                return weights.digest().hex();
            }
        });
    }

    private String ofCheckpoint(CheckpointFolder checkpoint) throws IOException {
        Path folder = Path.of(checkpoint.name());
        // The manifest has the checksums of the checkpoint's other files.
        List<Path> files = new ArrayList<>(List.of(folder.resolve(Manifest.FILE)));
        if (checkpoint.manifest().facts().base() != null) {
            files.addAll(modelFiles(base == null ? AdaptedModel.baseFolder(checkpoint) : base));
        }
        return cached(folder, files);
    }

    private String cached(Path model, List<Path> files) throws IOException {
        return cache.derived(CACHE_NAME, files, () -> {
            try (ModelFolder folder = ModelFolder.open(model, base)) {
                return WeightSource.digest(ParameterTable.of(folder.spec()), folder.source())
                        .hex();
            }
        });
    }

    private static List<Path> modelFiles(Path... folders) throws IOException {
        List<Path> files = new ArrayList<>();
        for (Path folder : folders) {
            files.addAll(Disk.list(
                    folder,
                    file -> file.toString().matches("(?s).*\\.(safetensors|json)") && Files.isRegularFile(file)));
        }
        return files;
    }

    private static CheckpointFolder checkpoint(Path model) throws IOException {
        Optional<StepName> name = StepName.of(model);
        if (name.isPresent()) {
            long step = name.get().step();
            return CheckpointLocation.newest(
                            name.get().run(),
                            candidate -> candidate.manifest().facts().step() == step ? null : "it is another step")
                    .checkpoint();
        }
        return CheckpointLocation.findUnverified(model).checkpoint();
    }
}
