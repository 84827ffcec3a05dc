package org.steelworks.ops.cli.console;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.io.Disk;
import org.steelworks.ops.run.history.LocalReplay;
import org.steelworks.ops.run.history.StepFiles;
import org.steelworks.ops.run.replay.Replay;
import picocli.CommandLine.Model.CommandSpec;

/** Arguments of the form {@code RUN@STEP}. */
public final class StepArguments {

    private StepArguments() {}

    /**
     * Resolves {@code RUN@STEP} to a folder with that step's model, and returns other paths unchanged. A replayed model
     * is deleted when the process exits.
     */
    public static Path resolveToLocal(CommandSpec command, Path argument) {
        Optional<StepName> name = StepName.of(argument);
        if (name.isEmpty()) {
            return argument;
        }
        try (ReplayProgress progress = new ReplayProgress(command, "replaying")) {
            return new WriteModel(name.get(), createTempFolder(argument)).replayBeforeWorkers(progress);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private record WriteModel(StepName name, Path folder) implements LocalReplay<Path> {
        @Override
        public String activity() {
            return "replaying " + name.run() + " to step " + name.step();
        }

        @Override
        public Path replay(Replay.Listener listener) throws IOException {
            return StepFiles.model(name, false, () -> folder, listener);
        }
    }

    /** Creates a temporary folder named like the argument, because commands derive the model's name from it. */
    private static Path createTempFolder(Path argument) throws IOException {
        Path folder = Files.createTempDirectory("steel-step");
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            try {
                Disk.delete(folder);
            } catch (IOException e) {
                System.err.println(
                        "steel: " + folder + " is no longer needed, but cannot be deleted: " + e.getMessage());
            }
        }));
        return Files.createDirectory(folder.resolve(argument.getFileName().toString()));
    }
}
