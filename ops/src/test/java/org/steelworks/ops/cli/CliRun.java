package org.steelworks.ops.cli;

import java.io.ByteArrayInputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.steelworks.ops.cli.console.Streams;
import picocli.CommandLine;

/** The exit code and output of a {@code steel} command that ran in this process. */
public record CliRun(int exitCode, String out, String err) {

    public static CliRun of(Object... arguments) {
        return withInput(new byte[0], arguments);
    }

    /** Returns the command line for these arguments without running it. Without arguments, it has all commands. */
    static CommandLine parser(String... arguments) {
        PrintWriter unused = new PrintWriter(new StringWriter());
        return SteelMain.commandLine(
                new Streams(new ByteArrayInputStream(new byte[0]), unused, unused, false), arguments);
    }

    public static CliRun withInput(String input, Object... arguments) {
        return withInput(input.getBytes(StandardCharsets.UTF_8), arguments);
    }

    public static CliRun withInput(byte[] input, Object... arguments) {
        return run(input, new StringWriter(), arguments);
    }

    /** Another thread may read {@code err} while the command runs. */
    public static CliRun watched(StringWriter err, Object... arguments) {
        return run(new byte[0], err, arguments);
    }

    private static CliRun run(byte[] input, StringWriter err, Object... arguments) {
        StringWriter out = new StringWriter();
        Streams streams =
                new Streams(new ByteArrayInputStream(input), new PrintWriter(out), new PrintWriter(err, true), false);
        int exitCode = SteelMain.execute(
                streams, Arrays.stream(arguments).map(String::valueOf).toArray(String[]::new));
        return new CliRun(exitCode, out.toString(), err.toString());
    }
}
