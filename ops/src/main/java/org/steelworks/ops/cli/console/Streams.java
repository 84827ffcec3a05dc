package org.steelworks.ops.cli.console;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.InputStream;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;

/**
 * A command's standard streams. Text is UTF-8 regardless of the locale.
 *
 * @param in input data
 * @param out output data
 * @param err progress and errors
 * @param terminal whether {@code err} is a terminal, on which a line can be redrawn
 */
public record Streams(InputStream in, PrintWriter out, PrintWriter err, boolean terminal) {
    /** Returns this process's streams. The launcher detects whether standard error is a terminal. */
    public static Streams ofProcess() {
        return new Streams(
                System.in,
                writer(FileDescriptor.out, false),
                writer(FileDescriptor.err, true),
                Boolean.getBoolean("steel.terminal"));
    }

    private static PrintWriter writer(FileDescriptor descriptor, boolean flushLines) {
        return new PrintWriter(
                new OutputStreamWriter(new FileOutputStream(descriptor), StandardCharsets.UTF_8), flushLines);
    }
}
