package org.steelworks.ops.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.steelworks.checkpoint.bucket.BucketGroup;
import org.steelworks.checkpoint.bucket.BucketGroupWriter;
import org.steelworks.checkpoint.catalog.CheckpointPublisher;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.checkpoint.ledger.StepLedgerFile;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.OptimizerName;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.ops.run.start.RunTokenizer;
import org.steelworks.ops.testkit.TinyModel;

/** Writes LoRA run folders and adapters with random weights for {@link TinyModel}. */
public final class TinyLora {
    private TinyLora() {}

    /** Writes a run's folder with one checkpoint of rank 4 and alpha 8 on all linear layers. */
    public static Path writeRun(Path run, Path base, long seed) throws IOException {
        return writeRun(run, base, seed, LoraSpec.BaseFormat.UNQUANTIZED);
    }

    public static Path writeRun(Path run, Path base, long seed, LoraSpec.BaseFormat format) throws IOException {
        ModelSpec baseSpec = ModelImport.readSpec(base);
        ModelSpec model = baseSpec.withLora(LoraSpec.allLinear(baseSpec, 4, 8).withBase(format));
        DirectoryStore store = new DirectoryStore(run.resolve("checkpoints"));
        Random random = new Random(seed);
        BucketGroup group = new BucketGroupWriter(store)
                .write(1, "node/w0", BucketPlan.of(ParameterTable.of(model)).buckets(), (bucket, consumer) -> {
                    ByteBuffer values = AlignedBuffers.allocate(DType.F32, bucket.length());
                    while (values.hasRemaining()) {
                        values.putFloat((float) (0.1 * random.nextGaussian()));
                    }
                    values.flip();
                    consumer.accept(values.duplicate(), values.duplicate(), values.duplicate());
                });
        CheckpointMetadata metadata = new CheckpointMetadata(
                "recipe-a",
                new Fingerprint(Map.of("threads", "1")),
                1,
                1,
                "{\"segments\":[]}",
                8,
                model,
                null,
                AdaptedModel.identify(base, model),
                OptimizerName.ADAMW);
        new CheckpointPublisher(store, 1).publish(metadata, List.of(group));
        RunTokenizer.copy(base, run);
        Files.writeString(run.resolve(StepLedgerFile.FILE), "");
        return run;
    }

    /** Writes a run with {@link #writeRun}, and exports it as a PEFT adapter. */
    public static Path writeAdapter(Path folder, Path base, long seed) throws IOException {
        Path run = writeRun(folder.resolveSibling(folder.getFileName() + "-run"), base, seed);
        CliRun export = CliRun.of("export", run, "--adapter", "--out", folder);
        assertThat(export.exitCode()).as(export.err()).isZero();
        return folder;
    }
}
