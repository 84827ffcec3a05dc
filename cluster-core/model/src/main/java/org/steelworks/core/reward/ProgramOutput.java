package org.steelworks.core.reward;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;

/** Reads the lines on a scoring program's standard output in bounded memory. One thread at a time may use it. */
final class ProgramOutput {
    /** Longer than any reply needs to be, so that a program that never ends its line cannot fill the heap. */
    private static final int MAX_LINE_CHARS = 1 << 16;

    private final BufferedReader reader;

    ProgramOutput(InputStream stdout) {
        this.reader = new BufferedReader(new InputStreamReader(stdout, StandardCharsets.UTF_8));
    }

    /** Waits for the next line. Returns null at the end of the output. */
    String nextLine() {
        try {
            StringBuilder line = new StringBuilder();
            int c = reader.read();
            // A line feed may be left over from the CR LF of the previous reply.
            c = c == '\n' ? reader.read() : c;
            for (; c >= 0 && !endsLine(c) && line.length() < MAX_LINE_CHARS; c = reader.read()) {
                line.append((char) c);
            }
            return c < 0 && line.isEmpty() ? null : line.toString();
        } catch (IOException e) {
            return null;
        }
    }

    boolean hasPending() throws IOException {
        return reader.ready();
    }

    /**
     * Returns what has arrived of the next line that is not blank, without waiting, or null if there is none. A flood of
     * white space counts as an empty line.
     */
    String pendingLine() throws IOException {
        StringBuilder line = new StringBuilder();
        int count = 0;
        for (; count < MAX_LINE_CHARS && reader.ready(); count++) {
            int c = reader.read();
            if (c < 0 || (endsLine(c) && !line.isEmpty())) {
                break;
            }
            if (!line.isEmpty() || !Character.isWhitespace(c)) {
                line.append((char) c);
            }
        }
        return line.isEmpty() && count < MAX_LINE_CHARS ? null : line.toString();
    }

    private static boolean endsLine(int c) {
        return c == '\n' || c == '\r';
    }
}
