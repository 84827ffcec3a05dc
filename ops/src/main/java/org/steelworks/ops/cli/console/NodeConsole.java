package org.steelworks.ops.cli.console;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.encoder.Encoder;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Model.CommandSpec;

/**
 * A node's messages on standard error. With the JSON log format, each is a JSON line like those of the log. They do not
 * depend on the log's level or file. Thread-safe.
 */
public final class NodeConsole {
    /** The start of a line in the text format of {@link LogSettings}. */
    private static final Pattern TEXT_LINE = Pattern.compile("[0-9:.]{12} (TRACE|DEBUG|INFO|WARN|ERROR) ");

    private final PrintWriter err;
    private final boolean quiet;
    /** Null for the text format. */
    private final Encoder<ILoggingEvent> json;

    NodeConsole(PrintWriter err, boolean quiet, boolean json) {
        this.err = err;
        this.quiet = quiet;
        this.json = json ? LogSettings.jsonLines() : null;
    }

    /** Creates the command's console, and sends the message of its failure there too. */
    public static NodeConsole install(CommandSpec spec) {
        Invocation invocation = Invocation.of(spec);
        NodeConsole console = new NodeConsole(invocation.streams().err(), invocation.quiet(), LogSettings.isJson());
        if (console.json != null) {
            spec.commandLine().setErr(console.errors());
        }
        return console;
    }

    /** Prints progress, except in quiet mode. */
    public void note(String message) {
        if (!quiet) {
            info(message);
        }
    }

    public void info(String message) {
        print(Level.INFO, "steel", Map.of(), message);
    }

    public void warn(String message) {
        print(Level.WARN, "steel", Map.of(), message);
    }

    public void error(String message) {
        print(Level.ERROR, "steel", Map.of(), message);
    }

    /** Prints a line of a worker's log. Text that no logger wrote, such as a stack trace, counts as a warning. */
    public void workerLine(String worker, String line) {
        Matcher start = TEXT_LINE.matcher(line);
        Level level = start.lookingAt() ? Level.toLevel(start.group(1)) : Level.WARN;
        print(level, "worker", Map.of("worker", worker), json == null ? "[" + worker + "] " + line : line);
    }

    private synchronized void print(Level level, String logger, Map<String, String> fields, String message) {
        if (json == null) {
            err.println(message);
        } else {
            LoggingEvent event = new LoggingEvent();
            event.setInstant(Instant.now());
            event.setLevel(level);
            event.setLoggerName(logger);
            event.setMDCPropertyMap(fields);
            event.setMessage(message);
            err.print(new String(json.encode(event), StandardCharsets.UTF_8));
        }
        err.flush();
    }

    /** A writer whose text becomes one error at each {@code println}. */
    private PrintWriter errors() {
        return new PrintWriter(
                new StringWriter() {
                    @Override
                    public void flush() {
                        String text = toString().strip();
                        getBuffer().setLength(0);
                        if (!text.isEmpty()) {
                            error(text);
                        }
                    }
                },
                true);
    }
}
