package org.steelworks.gpu.bridge;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.steelworks.core.digest.Sha256;

/**
 * A PyTorch on this machine's disk.
 *
 * @param python the program that imports it, or empty if {@code steel gpu install} has downloaded it
 * @param folder the package {@code torch}
 * @param libraryFolders the folders with its libraries and NVIDIA's
 */
public record InstalledTorch(TorchBuild build, String python, Path folder, List<Path> libraryFolders) {
    /** Finds a library, such as {@code libnvrtc.so.13}. Empty if it is missing, or lies in the system's folders. */
    public Optional<Path> library(String name) {
        return libraryFolders.stream()
                .map(libraries -> libraries.resolve(name))
                .filter(Files::isRegularFile)
                .findFirst();
    }

    /** The command that installs this PyTorch again. */
    public String installCommand() {
        return "steel gpu install " + (python.isEmpty() ? "--download" : "--python " + python);
    }

    /** A digest that changes when PyTorch is replaced or removed. It ignores the files' times, which a copy may lose. */
    String stamp() {
        try {
            return Sha256.of(Files.readString(folder.resolve("version.py"))
                    + Stream.of("libc10.so", "libtorch_cpu.so", "libtorch_cuda.so")
                            .map(name -> library(name).map(file -> file.toFile().length()))
                            .toList());
        } catch (IOException e) {
            return "";
        }
    }
}
