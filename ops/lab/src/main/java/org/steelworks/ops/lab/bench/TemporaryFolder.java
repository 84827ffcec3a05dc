package org.steelworks.ops.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.steelworks.core.io.Disk;

/** A temporary folder that is deleted when the command ends. */
public record TemporaryFolder(Path path) implements AutoCloseable {
    /** Creates a folder in the system's temporary directory. A shutdown hook also removes it on Ctrl-C. */
    public static TemporaryFolder create() throws IOException {
        Path folder = Files.createTempDirectory("steel-bench");
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            try {
                Disk.delete(folder);
            } catch (IOException e) {
                System.err.println(folder + " cannot be removed: " + e.getMessage());
            }
        }));
        return new TemporaryFolder(folder);
    }

    @Override
    public void close() throws IOException {
        Disk.delete(path);
    }
}
