import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.steelworks.checkpoint.bucket.BucketGroup;
import org.steelworks.checkpoint.bucket.BucketGroupWriter;
import org.steelworks.checkpoint.catalog.CheckpointPublisher;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;

/** Writes a checkpoint of random bytes for download.py. Arguments: a folder with config.json, and the run's folder. */
final class RandomCheckpoint {
    private RandomCheckpoint() {}

    public static void main(String[] arguments) throws Exception {
        ModelSpec model = ModelImport.readSpec(Path.of(arguments[0]));
        DirectoryStore store = new DirectoryStore(Path.of(arguments[1], "checkpoints"));
        SplittableRandom random = new SplittableRandom(1);
        BucketGroup group = new BucketGroupWriter(store)
                .write(1, "node/w0", BucketPlan.of(ParameterTable.of(model)).buckets(), (bucket, use) -> {
                    byte[] bytes = new byte[Math.toIntExact(bucket.length() * Float.BYTES)];
                    random.nextBytes(bytes);
                    use.accept(ByteBuffer.wrap(bytes), ByteBuffer.wrap(bytes), ByteBuffer.wrap(bytes));
                });
        Fingerprint fingerprint = new Fingerprint(Map.of("threads", "1"));
        CheckpointMetadata facts = new CheckpointMetadata("random", fingerprint, 1, 1, "{\"segments\":[]}", 1, model, null);
        new CheckpointPublisher(store, 1).publish(facts, List.of(group));
    }
}
