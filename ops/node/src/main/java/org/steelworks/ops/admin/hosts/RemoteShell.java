package org.steelworks.ops.admin.hosts;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.steelworks.core.io.ChildProcess;

/** Runs shell scripts on a machine with the ssh client, using the current user's keys and settings. Blocking. */
public final class RemoteShell {
    private static final int TIMEOUT_MINUTES = 15;
    /** The exit code when ssh itself fails. */
    private static final int SSH_FAILED = 255;

    private final List<String> options;
    private final Inventory.Host host;

    /**
     * A script's exit code and standard output. If ssh failed, or the script failed without output, the text has the
     * last lines of standard error instead.
     */
    public record Result(int exitCode, String text) {
        public boolean succeeded() {
            return exitCode == 0;
        }

        public String lastLine() {
            String[] lines = text.strip().split("\n");
            return lines[lines.length - 1];
        }
    }

    public RemoteShell(Inventory inventory, Inventory.Host host) {
        this.options = inventory.ssh();
        this.host = host;
    }

    /**
     * Runs a script.
     *
     * @param variables the shell variables to define, with literal values
     */
    public Result run(String script, Map<String, String> variables) throws IOException {
        return run(script, variables, Duration.ZERO);
    }

    /** Runs a script with the time limit extended by {@code extraTime}. */
    Result run(String script, Map<String, String> variables, Duration extraTime) throws IOException {
        StringBuilder text = new StringBuilder("set -e\n");
        variables.forEach((name, value) ->
                text.append(name).append('=').append(quoted(value)).append('\n'));
        byte[] input = text.append(script).append('\n').toString().getBytes(StandardCharsets.UTF_8);
        return ssh("sh -s", TIMEOUT_MINUTES + extraTime.toMinutes(), stdin -> stdin.write(input));
    }

    private static String quoted(String value) {
        return "'" + value.replace("'", "'\\''") + "'";
    }

    /** Copies a local file to a remote path. */
    public Result copy(Path file, String target) throws IOException {
        return ssh("cat > " + quoted(target), TIMEOUT_MINUTES, stdin -> Files.copy(file, stdin));
    }

    /** Writes the standard input of a command. */
    private interface Input {
        void writeTo(OutputStream stdin) throws IOException;
    }

    private Result ssh(String command, long minutes, Input input) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("ssh", "-o", "BatchMode=yes", "-o", "ConnectTimeout=10"));
        arguments.addAll(options);
        arguments.addAll(List.of("--", host.address(), command));
        try (ChildProcess process =
                ChildProcess.start(new ProcessBuilder(arguments)).withDeadline(Duration.ofMinutes(minutes))) {
            try (OutputStream stdin = process.stdin()) {
                input.writeTo(stdin);
            } catch (IOException e) {
                // The exit code and output of ssh give the cause.
            }
            return awaitResult(process, minutes);
        }
    }

    private static Result awaitResult(ChildProcess process, long minutes) throws IOException {
        String text = new String(process.stdout().readAllBytes(), StandardCharsets.UTF_8);
        int code = process.waitFor();
        if (process.timedOut()) {
            throw new IOException("it was killed; the time limit is " + minutes + " min: " + text.strip());
        }
        // standard error also has the banners and warnings of ssh, so it is shown only for a failure
        if (code == SSH_FAILED || (code != 0 && text.isBlank())) {
            String stderrTail = process.stderrTail();
            return new Result(
                    code,
                    "ssh ended with code " + code + ": " + (stderrTail.isEmpty() ? "try it by hand" : stderrTail));
        }
        return new Result(code, text);
    }
}
