package org.steelworks.ops.run.recipe;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.spec.RunSpec;

/**
 * The {@link Arithmetic} version with which a pretraining run began. The run's fingerprint has it too, but reaches the
 * folder only with a checkpoint. A run without this file began with version 1. Blocks on disk I/O.
 */
public final class FirstArithmetic {
    public static final String FILE = "start.arithmetic";

    private FirstArithmetic() {}

    /** Records the version of a new run. A run that has started, and a fork, keep what they have. */
    public static void record(RunSpec.Training spec, Path dir, Arithmetic newest) throws IOException {
        if (spec.fork() != null || RunInputCopies.hasStarted(dir)) {
            return;
        }
        write(newest.forNewRun(spec), dir);
    }

    public static void write(Arithmetic version, Path dir) throws IOException {
        if (!version.equals(read(dir))) {
            new AtomicPublish(new DirectoryStore(Files.createDirectories(dir)))
                    .file("", FILE, (version + "\n").getBytes(StandardCharsets.UTF_8));
        }
    }

    public static Arithmetic read(Path dir) throws IOException {
        Path file = dir.resolve(FILE);
        try {
            return Files.isRegularFile(file)
                    ? Arithmetic.valueOf(Files.readString(file).strip())
                    : Arithmetic.V1;
        } catch (IllegalArgumentException e) {
            throw new IOException(
                    file
                            + " names no version that this release knows: use the release that began the run, or copy the file back",
                    e);
        }
    }
}
