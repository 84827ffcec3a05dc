package org.steelworks.ops.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.steelworks.core.io.ChildProcess;

/** Runs the programs of a test of the Helm chart. */
public final class Programs {
    static final String PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
    static final Duration TIMEOUT = Duration.ofMinutes(10);

    /** How a program ended. The output includes standard error. */
    public record Result(int exitCode, String output) {
        /** Returns the output of a program that must have succeeded. */
        public String ok() {
            assertThat(exitCode).as(output).isZero();
            return output;
        }
    }

    private Programs() {}

    /** Replaces the environment, which may name a proxy or a real Kubernetes cluster. */
    static ProcessBuilder withOnly(Map<String, String> variables, ProcessBuilder builder) {
        builder.environment().clear();
        builder.environment().put("PATH", PATH);
        builder.environment().putAll(variables);
        return builder;
    }

    /** An interrupt kills the program. */
    static Result run(ProcessBuilder builder) throws IOException {
        Path output = Files.createTempFile("steel-output", "");
        builder.redirectErrorStream(true).redirectOutput(output.toFile());
        try (ChildProcess process = ChildProcess.start(builder).withDeadline(TIMEOUT)) {
            process.stdin().close();
            return new Result(process.waitFor(), Files.readString(output).strip());
        } finally {
            Files.delete(output);
        }
    }

    /** Quotes a word for the shell. */
    public static String quote(Object word) {
        return "'" + word.toString().replace("'", "'\\''") + "'";
    }
}
