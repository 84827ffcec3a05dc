package org.steelworks.ops.admin.cuda;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.gpu.bridge.InstalledTorch;
import org.steelworks.gpu.bridge.TorchBuild;

/** Asks a Python for its PyTorch. */
final class PythonTorch {
    private static final String MARK = "steel-torch:";

    /** A file in the working folder must not stand in for a module. */
    private static final String PREAMBLE = "import sys; sys.path = [entry for entry in sys.path if entry]\n";

    /** The first import reads several gigabytes, perhaps from a network file system. */
    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    private record Description(TorchBuild build, String python, String folder, List<String> libraries) {}

    private PythonTorch() {}

    /**
     * Returns the PyTorch that a program imports, or empty if it has none.
     *
     * @throws IOException if the program is no Python, or the import fails
     */
    static Optional<InstalledTorch> of(String python) throws IOException {
        try (ChildProcess child = start(python)) {
            child.stdin().close();
            Optional<String> answer = new String(child.stdout().readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> line.startsWith(MARK))
                    .findFirst();
            if (answer.isEmpty()) {
                throw new IOException(python + " cannot import PyTorch (" + failure(child) + ")");
            }
            return Optional.ofNullable(
                            new ObjectMapper().readValue(answer.get().substring(MARK.length()), Description.class))
                    .map(found -> new InstalledTorch(
                            found.build,
                            found.python,
                            Path.of(found.folder),
                            found.libraries.stream().map(Path::of).toList()));
        }
    }

    private static ChildProcess start(String python) throws IOException {
        try (InputStream script = PythonTorch.class.getResourceAsStream("describe_torch.py")) {
            String code = PREAMBLE + new String(script.readAllBytes(), StandardCharsets.UTF_8);
            return ChildProcess.start(new ProcessBuilder(python, "-c", code)).withDeadline(TIMEOUT);
        } catch (IOException e) {
            throw new IOException(python + " is not a program that can be run", e);
        }
    }

    private static String failure(ChildProcess child) throws IOException {
        int exitCode = child.waitFor();
        if (child.timedOut()) {
            return "it did not answer within " + TIMEOUT.toMinutes() + " minutes";
        }
        String errors = child.stderrTail();
        return errors.isEmpty() ? "it ended with exit code " + exitCode : errors.replaceFirst(".* \\| ", "");
    }
}
