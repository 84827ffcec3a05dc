package org.steelworks.ops.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** A folder for the files of one command, which goes with it. */
public record TemporaryFolder(Path path) implements AutoCloseable {
    /** A new folder where the system keeps temporary files; Ctrl-C, which closes nothing, removes it too. */
    public static TemporaryFolder create() throws IOException {
        Path folder = Files.createTempDirectory("steel-bench");
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            try {
                delete(folder);
            } catch (IOException e) {
                System.err.println(folder + " cannot be removed: " + e.getMessage());
            }
        }));
        return new TemporaryFolder(folder);
    }

    /** Removes a file or folder with all that is in it; what is not there is no error. */
    static void delete(Path root) throws IOException {
        if (!Files.exists(root)) {
            return;
        }
        List<Path> all;
        try (Stream<Path> walk = Files.walk(root)) {
            all = walk.sorted(Comparator.reverseOrder()).toList();
        }
        for (Path each : all) {
            Files.deleteIfExists(each);
        }
    }

    @Override
    public void close() throws IOException {
        delete(path);
    }
}
