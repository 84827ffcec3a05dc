package org.steelworks.ops.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;

/** Calls the functions of a shell script in {@code .ci}. */
final class CiScript {
    private CiScript() {}

    /** Reads the script, runs the commands in the folder, and returns their stripped output lines. */
    static List<String> run(String script, Path folder, String commands) throws IOException, InterruptedException {
        String path = Path.of("../.ci", script).toAbsolutePath().toString();
        Process shell = new ProcessBuilder("sh", "-uc", "home=${0%/.ci/*}; . \"$0\"; " + commands, path)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(shell.waitFor()).as(output).isZero();
        return output.lines().map(String::strip).toList();
    }
}
