package org.steelworks.ops.admin.cuda;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.steelworks.gpu.bridge.InstalledTorch;
import org.steelworks.gpu.bridge.TorchBuild;

/**
 * Chooses among the PyTorch builds that Python has.
 *
 * @param whyNotHere why this machine cannot run a supported build, and what to do
 */
public record TorchChoice(Function<TorchBuild, Optional<String>> whyNotHere) {
    /**
     * Returns the PyTorch of a Python that the user has named.
     *
     * @param python the program, or the folder of its environment
     * @throws IOException if it has no usable one. The message says what to do.
     */
    public InstalledTorch named(String python) throws IOException {
        String program = Files.isDirectory(Path.of(python))
                ? Path.of(python, "bin/python").toString()
                : python;
        InstalledTorch torch;
        try {
            torch = supportedTorchOf(program);
        } catch (IOException e) {
            throw new IOException(
                    e.getMessage() + "; name a Python that has PyTorch " + TorchBuild.OLDEST_RELEASE
                            + " or newer for CUDA 12 or 13, or run steel gpu install --download",
                    e);
        }
        requireRunnable(torch.build());
        return torch;
    }

    /**
     * Returns the first usable PyTorch of these programs.
     *
     * @param notes receives the reason for each program that is skipped
     */
    public Optional<InstalledTorch> firstUsable(List<String> pythons, Consumer<String> notes) {
        for (String python : pythons) {
            try {
                InstalledTorch torch = supportedTorchOf(python);
                if (whyNotHere.apply(torch.build()).isPresent()) {
                    throw new IOException(describe(torch, python) + " does not run on this machine's GPU and driver");
                }
                return Optional.of(torch);
            } catch (IOException e) {
                notes.accept(e.getMessage() + ". To use another Python's PyTorch, add --python PATH.");
            }
        }
        return Optional.empty();
    }

    /** @throws IOException if this machine has a GPU that cannot run the build */
    public void requireRunnable(TorchBuild build) throws IOException {
        Optional<String> problem = whyNotHere.apply(build);
        if (problem.isPresent()) {
            throw new IOException(problem.get() + ". To install for another machine, add --force");
        }
    }

    private static InstalledTorch supportedTorchOf(String python) throws IOException {
        InstalledTorch torch = PythonTorch.of(python).orElseThrow(() -> new IOException(python + " has no PyTorch"));
        Optional<String> unsupported = torch.build().whyUnsupported();
        if (unsupported.isPresent()) {
            throw new IOException(describe(torch, python) + " " + unsupported.get());
        }
        return torch;
    }

    private static String describe(InstalledTorch torch, String python) {
        return torch.build().name() + ", which " + python + " has,";
    }
}
