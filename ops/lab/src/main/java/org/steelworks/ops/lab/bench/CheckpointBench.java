package org.steelworks.ops.lab.bench;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.steelworks.checkpoint.bucket.BucketGroup;
import org.steelworks.checkpoint.bucket.BucketGroupWriter;
import org.steelworks.checkpoint.catalog.CheckpointPublisher;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.gpu.tensor.FlatVectors;

/**
 * Benchmarks saving a checkpoint against {@code torch.save} with fsync. As in a one-worker run, it writes and syncs the
 * weights, moments and checksums, then publishes them with a manifest and a rename.
 *
 * @param baseline null for none
 */
public record CheckpointBench(BenchModel model, TorchBaseline baseline, int pairs, Consumer<String> progress) {
    private static final long SEED = 1;
    private static final String MEMBER = "bench/w0";

    /** Runs the benchmark on the disk that holds {@code folder}. */
    public ObjectNode run(Path folder) throws IOException {
        ParameterTable table = ParameterTable.of(model.spec());
        FlatVectors weights = FlatVectors.initial(table, SEED);
        List<Long> sizes = new ArrayList<>();
        PairedRuns<Double> runs = new PairedRuns<>("%.2f s"::formatted);
        List<Double> steelSeconds = runs.add("steel", () -> {
            long startNs = System.nanoTime();
            sizes.add(write(weights, folder.resolve("checkpoints"), sizes.size() + 1L));
            return (System.nanoTime() - startNs) / 1e9;
        });
        List<Double> torchSeconds = runs.addIf(baseline != null, "torch.save", () -> {
            List<String> arguments = new ArrayList<>(List.of("--case", "save"));
            arguments.addAll(model.arguments());
            return baseline.run(arguments, Map.of("TMPDIR", folder.toString()), folder)
                    .path("seconds")
                    .asDouble();
        });
        runs.run(pairs, progress);
        ObjectNode report = JsonNodeFactory.instance.objectNode();
        report.put("bench", "checkpoint").put("parameters", table.elements()).put("pairs", pairs);
        ObjectNode steel = report.putObject("steel").put("bytes", sizes.get(pairs - 1));
        ReportMetrics.put(steel, "seconds", Median.of(steelSeconds));
        if (baseline != null) {
            ObjectNode save = report.putObject("baselines").putObject("torch.save");
            ReportMetrics.put(save, "seconds", Median.of(torchSeconds));
            ReportMetrics.put(save, "ratio", Median.ofRatios(torchSeconds, steelSeconds, Double::doubleValue));
        }
        return report;
    }

    /**
     * Writes a checkpoint and returns its size. The weights double as both moments, because content does not affect
     * disk speed.
     */
    private long write(FlatVectors weights, Path folder, long step) throws IOException {
        DirectoryStore store = new DirectoryStore(folder);
        List<Bucket> buckets = BucketPlan.of(weights.table()).buckets();
        BucketGroup group = new BucketGroupWriter(store).write(step, MEMBER, buckets, (bucket, use) -> {
            ByteBuffer bytes = weights.bytes(bucket);
            use.accept(
                    bytes,
                    bytes.duplicate().order(bytes.order()),
                    bytes.duplicate().order(bytes.order()));
        });
        CheckpointMetadata facts = new CheckpointMetadata(
                "bench", new Fingerprint(Map.of()), step, step, "{\"segments\":[]}", 0, model.spec(), null);
        new CheckpointPublisher(store, 1).publish(facts, List.of(group));
        return group.fileBytes();
    }
}
