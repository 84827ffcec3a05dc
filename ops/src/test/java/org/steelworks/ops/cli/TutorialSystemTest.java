package org.steelworks.ops.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the tutorial by running its {@code sh} blocks in a shell. Each line of a {@code text} block must match an
 * output line of the preceding {@code sh} block, with "…" as a wildcard. {@link OwnTextSystemTest} is the fast
 * counterpart.
 */
@Tag("long")
@Timeout(900)
class TutorialSystemTest {
    private static final Path HOME = Path.of("..").toAbsolutePath().normalize();
    private static final Pattern BLOCK = Pattern.compile("(?ms)^```(sh|text)\n(.*?)^```");

    @TempDir
    private Path folder;

    @Test
    void shouldPrintWhatTheTutorialShows() throws Exception {
        installLauncher();
        for (String name : List.of("LICENSE", "docs")) {
            Files.createSymbolicLink(folder.resolve(name), HOME.resolve(name));
        }
        String tutorial = Files.readString(HOME.resolve("docs/guides/tutorial.md"));

        List<String> all = new ArrayList<>();
        List<String> printed = List.of();
        for (MatchResult block : BLOCK.matcher(tutorial).results().toList()) {
            if (block.group(1).equals("sh")) {
                printed = run(block.group(2));
                all.addAll(printed);
            } else {
                for (String expected : block.group(2).lines().toList()) {
                    assertThat(printed).as(expected).anyMatch(pattern(expected).asMatchPredicate());
                }
            }
        }

        List<String> hashes =
                all.stream().filter(line -> line.startsWith("sha256 ")).toList();
        assertThat(hashes).as("both runs end with the same weights").hasSize(2).containsOnly(hashes.get(0));
    }

    private static Pattern pattern(String expected) {
        return Pattern.compile(
                Stream.of(expected.split("…", -1)).map(Pattern::quote).collect(Collectors.joining(".*")));
    }

    /** A {@code ./steel} that runs the classes under test without building them again. */
    private void installLauncher() throws IOException {
        String command = SteelProcess.builder(List.of("-XX:TieredStopAtLevel=1"), List.of()).command().stream()
                .map(word -> "'" + word.replace("'", "'\\''") + "'")
                .collect(Collectors.joining(" "));
        Path launcher = Files.writeString(folder.resolve("steel"), "#!/bin/sh\nexec " + command + " \"$@\"\n");
        Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwx------"));
    }

    private List<String> run(String commands) throws IOException, InterruptedException {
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
