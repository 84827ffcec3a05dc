package org.steelworks.ops.cli.console;

import java.io.PrintWriter;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.steelworks.ops.platform.text.DisplayWidth;
import org.steelworks.ops.workflow.text.FittedLine;

/**
 * Shows progress on standard error. On a terminal, it redraws one line that fits the width. Otherwise it prints a new
 * line every 30 s. Thread-safe.
 */
public final class StatusLine implements AutoCloseable {
    private static final long TERMINAL_INTERVAL_NS = 200_000_000L;
    private static final long LOG_INTERVAL_NS = 30_000_000_000L;
    private static final int DEFAULT_COLUMNS = 80;
    private static final String CLEAR = "\r\033[K";

    private final PrintWriter err;
    private final boolean terminal;
    private final boolean quiet;
    private final int columns;
    private final DisplayWidth width;
    private final LongSupplier nanoClock;
    private long lastUpdateNs;
    private boolean lineVisible;

    /** Uses the terminal width that the launcher detected. */
    public StatusLine(Streams streams, boolean quiet, LongSupplier nanoClock) {
        this(streams, quiet, Integer.getInteger("steel.columns", 0), DisplayWidth.ofLocale(locale()), nanoClock);
    }

    /** @param columns the terminal's width, or 0 if unknown */
    StatusLine(Streams streams, boolean quiet, int columns, DisplayWidth width, LongSupplier nanoClock) {
        this.err = streams.err();
        this.terminal = streams.terminal();
        this.quiet = quiet;
        this.columns = columns > 0 ? columns : DEFAULT_COLUMNS;
        this.width = width;
        this.nanoClock = nanoClock;
        this.lastUpdateNs = nanoClock.getAsLong();
    }

    private static String locale() {
        for (String name : new String[] {"LC_ALL", "LC_CTYPE", "LANG"}) {
            String value = System.getenv(name);
            if (value != null && !value.isEmpty()) {
                return value;
            }
        }
        return "";
    }

    /** Shows progress, unless the last update was too recent. */
    public synchronized void show(Supplier<FittedLine> line) {
        long now = nanoClock.getAsLong();
        if (!quiet && now - lastUpdateNs >= (terminal ? TERMINAL_INTERVAL_NS : LOG_INTERVAL_NS)) {
            lastUpdateNs = now;
            write(line.get());
        }
    }

    /** Shows progress immediately, for example for the last step. */
    public synchronized void showNow(FittedLine line) {
        if (!quiet) {
            write(line);
        }
    }

    private void write(FittedLine line) {
        if (terminal) {
            // a character in the last column makes some terminals wrap
            err.print(CLEAR + line.fit(columns - 1, width));
            lineVisible = true;
        } else {
            err.println(line.fit(Integer.MAX_VALUE, width));
        }
        err.flush();
    }

    /** Prints a permanent line. */
    public synchronized void println(String line) {
        clear();
        err.println(line);
        err.flush();
    }

    /** Leaves the current progress line on the screen, and moves to the next line. */
    public synchronized void keep() {
        if (lineVisible) {
            err.println();
            err.flush();
            lineVisible = false;
        }
    }

    private void clear() {
        if (lineVisible) {
            err.print(CLEAR);
            lineVisible = false;
        }
    }

    @Override
    public synchronized void close() {
        clear();
        err.flush();
    }
}
