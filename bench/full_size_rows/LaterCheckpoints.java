import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.checkpoint.format.ManifestCodec;
import org.steelworks.checkpoint.store.DirectoryStore;

/** For resume.py: repeats the newest checkpoint of a folder at later steps. Arguments: FOLDER STEP... */
public final class LaterCheckpoints {
    private LaterCheckpoints() {}

    public static void main(String[] arguments) throws IOException {
        Path folder = Path.of(arguments[0]);
        CheckpointCatalog catalog = new CheckpointCatalog(new DirectoryStore(folder));
        Manifest real = catalog.open(catalog.newestStep()).manifest();
        CheckpointMetadata old = real.facts();
        for (int i = 1; i < arguments.length; i++) {
            long step = Long.parseLong(arguments[i]);
            CheckpointMetadata facts = new CheckpointMetadata(
                    old.recipeDigest(),
                    old.fingerprint(),
                    step,
                    step,
                    old.dataLedger(),
                    old.nextSample() / old.step() * step,
                    old.model(),
                    old.tokenizerDigest());
            Path copy = Files.createDirectory(folder.resolve(facts.folder()));
            for (String file : real.files().keySet()) {
                Files.createLink(copy.resolve(file), folder.resolve(old.folder()).resolve(file));
            }
            Files.write(copy.resolve(Manifest.FILE), ManifestCodec.write(Manifest.of(facts, real.buckets())));
        }
    }
}
