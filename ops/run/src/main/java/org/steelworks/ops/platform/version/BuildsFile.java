package org.steelworks.ops.platform.version;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.json.Mappers;

/** Records which builds have run in a run's folder. No result depends on this file. Blocks on disk I/O. */
public final class BuildsFile {
    public static final String FILE = "builds.jsonl";

    private BuildsFile() {}

    /** Adds a line for this build, unless the last line names it. The caller holds the folder's lock. */
    public static void record(Path dir, long afterStep) throws IOException {
        ProductVersion version = ProductVersion.read();
        ObjectNode line = Mappers.JSON
                .createObjectNode()
                .put("steel", version.product())
                .put("commit", version.commit())
                .put("build", version.build());
        Path file = dir.resolve(FILE);
        String earlier = Files.exists(file) ? new String(Files.readAllBytes(file), StandardCharsets.UTF_8).strip() : "";
        if (!earlier.startsWith(line.toString().replaceFirst("}$", ","), earlier.lastIndexOf('\n') + 1)) {
            String text = (earlier + "\n" + line.put("after_step", afterStep) + "\n").stripLeading();
            new AtomicPublish(new DirectoryStore(dir)).file("", FILE, text.getBytes(StandardCharsets.UTF_8));
        }
    }
}
