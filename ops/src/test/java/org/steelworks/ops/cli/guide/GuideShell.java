package org.steelworks.ops.cli.guide;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Collectors;
import org.steelworks.ops.cli.SteelProcess;

/** Runs a guide's commands in a shell. Its {@code ./steel} runs the classes under test without building them again. */
final class GuideShell {
    private final Path folder;

    GuideShell(Path folder) throws IOException {
        this.folder = folder;
        String command = SteelProcess.builder(List.of("-XX:TieredStopAtLevel=1"), List.of()).command().stream()
                .map(word -> "'" + word.replace("'", "'\\''") + "'")
                .collect(Collectors.joining(" "));
        Path launcher = Files.writeString(folder.resolve("steel"), "#!/bin/sh\nexec " + command + " \"$@\"\n");
        Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwx------"));
    }

    /** Asserts that every command succeeds, and returns the lines of both output streams. */
    List<String> run(String commands) throws IOException, InterruptedException {
        Path log = folder.resolve("output.log");
        Process shell = new ProcessBuilder("sh", "-ec", commands)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            int exitCode = shell.waitFor();
            assertThat(exitCode).as("%s%s", commands, Files.readString(log)).isZero();
        } finally {
            shell.descendants().forEach(ProcessHandle::destroyForcibly);
            shell.destroyForcibly();
        }
        return Files.readAllLines(log);
    }
}
