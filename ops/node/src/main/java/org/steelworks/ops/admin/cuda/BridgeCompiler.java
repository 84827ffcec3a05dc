package org.steelworks.ops.admin.cuda;

import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.core.io.Disk;
import org.steelworks.gpu.bridge.BridgeSource;
import org.steelworks.gpu.bridge.CudaInstallation;
import org.steelworks.gpu.bridge.InstalledTorch;

/**
 * Compiles the bridge for a PyTorch. It needs no CUDA toolkit and no GPU.
 *
 * @param command the compiler, with the option for its newest usable standard
 * @param javaHeaders the folder with {@code jni.h}
 */
public record BridgeCompiler(List<String> command, Path javaHeaders) {
    private static final List<String> COMPILERS = List.of("g++", "c++", "clang++");
    private static final List<String> STANDARDS = List.of("-std=c++23", "-std=c++20");

    /** The compilation takes under a minute on one slow core. */
    private static final Duration TIMEOUT = Duration.ofMinutes(30);

    /**
     * Finds the compiler that {@code CXX} names, or else a usual one.
     *
     * @throws IOException if there is none, or if Java has no headers. The message says what to install.
     */
    public static BridgeCompiler find(Map<String, String> environment, Path javaHome) throws IOException {
        String named = environment.getOrDefault("CXX", "").strip();
        Optional<List<String>> command = (named.isEmpty() ? COMPILERS : List.of(named))
                .stream()
                        .flatMap(compiler ->
                                STANDARDS.stream().map(standard -> List.of((compiler + " " + standard).split("\\s+"))))
                        .filter(BridgeCompiler::works)
                        .findFirst();
        Path headers = javaHome.resolve("include");
        List<String> missing = new ArrayList<>();
        List<String> packages = new ArrayList<>();
        if (command.isEmpty()) {
            missing.add("a compiler for C++20 or newer (tried: "
                    + (named.isEmpty() ? String.join(", ", COMPILERS) : "CXX=" + named) + ")");
            packages.add("g++");
        }
        if (!Files.isRegularFile(headers.resolve("jni.h"))) {
            missing.add("a JDK (the Java in " + javaHome + " has no include/jni.h)");
            packages.add("openjdk-25-jdk-headless");
        }
        if (!missing.isEmpty()) {
            throw new IOException(
                    "steel gpu install compiles a small library, and needs " + String.join(" and ", missing)
                            + "; on Debian or Ubuntu, run apt-get install " + String.join(" ", packages));
        }
        return new BridgeCompiler(command.orElseThrow(), headers);
    }

    private static boolean works(List<String> compiler) {
        List<String> probe = new ArrayList<>(compiler);
        probe.addAll(List.of("-fsyntax-only", "-x", "c++", "/dev/null"));
        try {
            return run(probe, Redirect.DISCARD);
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Writes a bridge that DJL can load.
     *
     * @param folder an empty folder in the installation's root. It may be renamed.
     */
    void compile(CudaInstallation installation, Path folder) throws IOException {
        InstalledTorch torch = installation.torch();
        Path source = Files.writeString(folder.resolve("bridge.cpp"), BridgeSource.text());
        Path library = folder.resolve(CudaInstallation.BRIDGE_FILE);
        List<String> arguments = new ArrayList<>(command);
        // NDEBUG changes the layout of libtorch's classes.
        arguments.addAll(List.of("-O2", "-DNDEBUG", "-shared", "-fPIC", "-fvisibility=hidden"));
        for (Path headers : List.of(torch.folder().resolve("include"), javaHeaders, javaHeaders.resolve("linux"))) {
            arguments.addAll(List.of("-isystem", headers.toString()));
        }
        arguments.addAll(List.of(source.toString(), "-o", library.toString()));
        arguments.addAll(linkOptions(installation));
        Path log = installation.root().resolve("compiler.log");
        if (!run(arguments, Redirect.to(log.toFile()))) {
            throw new IOException(command.getFirst() + " cannot compile the bridge for "
                    + torch.build().name() + " ("
                    + firstError(log) + "; see " + log
                    + "); set CXX to a newer compiler, or run steel gpu install --download for a tested PyTorch");
        }
        Disk.sync(library);
        // DJL looks for this name. The bridge loads the real one.
        Files.createSymbolicLink(folder.resolve("libtorch.so"), library.getFileName());
    }

    private static List<String> linkOptions(CudaInstallation installation) throws IOException {
        InstalledTorch torch = installation.torch();
        List<String> options = new ArrayList<>(List.of("-Wl,-z,defs", "-Wl,--no-as-needed"));
        torch.libraryFolders().forEach(libraries -> options.add("-L" + libraries));
        options.addAll(List.of("-ltorch", "-ltorch_cpu", "-lc10"));
        // These load with the bridge. Otherwise cuSPARSE could take an older nvJitLink from a CUDA toolkit in
        // LD_LIBRARY_PATH, and NVRTC 13.0 would not find its own second file.
        Pattern preloaded = Pattern.compile(
                "lib(nvJitLink|nvrtc-builtins)\\.so\\." + torch.build().cudaMajor() + "(\\.\\d+)?");
        for (Path libraries : torch.libraryFolders()) {
            if (libraries.toString().contains(File.pathSeparator)) {
                throw new IOException(
                        "no library can be loaded from " + libraries + "; move it to a path without a colon");
            }
            Disk.list(
                            libraries,
                            file -> preloaded
                                    .matcher(file.getFileName().toString())
                                    .matches())
                    .forEach(file -> options.add("-l:" + file.getFileName()));
        }
        String searchPath = torch.libraryFolders().stream()
                .map(installation::stored)
                .map(libraries -> libraries.isAbsolute() ? libraries.toString() : "$ORIGIN/../" + libraries)
                .collect(Collectors.joining(File.pathSeparator));
        // Unlike the newer RUNPATH, an RPATH comes before LD_LIBRARY_PATH, and serves libtorch's own needs too.
        options.addAll(List.of("-Wl,--disable-new-dtags", "-Xlinker", "-rpath", "-Xlinker", searchPath));
        return options;
    }

    private static boolean run(List<String> command, Redirect output) throws IOException {
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output);
        try (ChildProcess compiler = ChildProcess.start(builder).withDeadline(TIMEOUT)) {
            return compiler.waitFor() == 0;
        }
    }

    private static String firstError(Path log) throws IOException {
        Stream<String> lines = new String(Files.readAllBytes(log), StandardCharsets.UTF_8).lines();
        return lines.filter(line -> line.contains("error") || line.contains("cannot"))
                .map(ChildProcess::truncate)
                .findFirst()
                .orElse("it ended without a message");
    }
}
