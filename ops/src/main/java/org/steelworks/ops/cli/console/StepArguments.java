package org.steelworks.ops.cli.console;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.io.Disk;
import org.steelworks.ops.run.history.StepFiles;
import picocli.CommandLine.Model.CommandSpec;

/** Arguments of the form {@code RUN@STEP}. */
public final class StepArguments {

    private StepArguments() {}

    /** The path itself, or a folder with the model of the step that it names. A replayed model is deleted when the process ends. */
    public static Path local(CommandSpec command, Path given) {
        Optional<StepName> name = StepName.of(given);
        if (name.isEmpty()) {
            return given;
        }
        try (ReplayProgress progress = new ReplayProgress(command, "replaying")) {
            return StepFiles.model(name.get(), false, () -> scratch(given), progress);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** It has the argument's name, from which commands take the name of a model. */
    private static Path scratch(Path given) throws IOException {
        Path folder = Files.createTempDirectory("steel-step");
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            try {
                Disk.delete(folder);
            } catch (IOException e) {
                System.err.println(
                        "steel: " + folder + " is no longer needed, but cannot be deleted: " + e.getMessage());
            }
        }));
        return Files.createDirectory(folder.resolve(given.getFileName().toString()));
    }
}
