package org.steelworks.ops.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Runs CLI commands in subprocesses, because environment variables select the S3 server.
 *
 * @param serverEnvironment the environment variables for the S3 server
 * @param dir the directory for command output and caches
 */
public record S3Commands(Map<String, String> serverEnvironment, Path dir) {
    public String runExpectingSuccess(Object... arguments) throws IOException, InterruptedException {
        return run(true, arguments);
    }

    public String runExpectingFailure(Object... arguments) throws IOException, InterruptedException {
        return run(false, arguments);
    }

    /** Starts a command that the caller ends. */
    public Process start(Path log, List<String> jvmFlags, Object... arguments) throws IOException {
        ProcessBuilder command = SteelProcess.builder(
                Stream.concat(LabRun.SMALL_JVM_FLAGS.stream(), jvmFlags.stream())
                        .toList(),
                List.of(arguments));
        command.environment().putAll(serverEnvironment);
        command.environment()
                .putAll(Map.of(
                        "AWS_MAX_ATTEMPTS",
                        "2",
                        "STEEL_S3_CACHE",
                        dir.resolve("cache").toString()));
        return command.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    }

    private String run(boolean expectSuccess, Object... arguments) throws IOException, InterruptedException {
        Path log = dir.resolve("command.log");
        Process process = start(log, List.of(), arguments);
        try {
            assertThat(process.waitFor() == 0).as("%s", Files.readString(log)).isEqualTo(expectSuccess);
        } finally {
            SteelProcess.kill(process);
        }
        return Files.readString(log);
    }
}
