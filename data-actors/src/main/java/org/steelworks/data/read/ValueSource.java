package org.steelworks.data.read;

import java.io.IOException;
import java.io.InputStream;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RecordSource;

/**
 * Reads concatenated JSON values, each of which may span several lines. Value boundaries are found from quotes and
 * brackets alone. Not thread-safe.
 */
final class ValueSource implements RecordSource {
    private static final int END = ByteCursor.END;

    private final ByteCursor in;
    private final int maxBytes;
    private long line = 1;
    private long values;
    private boolean ended;

    /** @param maxBytes the maximum size of a value, in bytes */
    ValueSource(InputStream in, int maxBytes) {
        this.in = new ByteCursor(in);
        this.maxBytes = maxBytes;
    }

    @Override
    public RawLine next() throws IOException {
        if (ended) {
            return null;
        }
        JsonValueBytes value = new JsonValueBytes(maxBytes);
        try {
            int c = read();
            // Skip whitespace, commas and byte order marks between values.
            while (c != END && (c <= ' ' || c == ',' || c == 0xEF || c == 0xBB || c == 0xBF)) {
                c = read();
            }
            long startLine = line;
            while (c != END) {
                value.add(c);
                if (value.isClosed()) {
                    return record(startLine, value, value.problem(), false);
                }
                c = read();
            }
            ended = true;
            return value.length() == 0
                    ? null
                    : record(startLine, value, "the file ends in the middle of a JSON value", true);
        } catch (DamagedInput e) {
            ended = true;
            return record(line, value, e.getMessage(), true);
        }
    }

    private RawLine record(long startLine, JsonValueBytes value, String problem, boolean last) {
        byte[] bytes = problem.isEmpty() ? value.bytes() : RawLine.excerpt(value.bytes());
        return new RawLine(startLine, values++, bytes, problem, last);
    }

    private int read() throws IOException {
        int c = in.read();
        line += c == '\n' ? 1 : 0;
        return c;
    }

    @Override
    public long lines() {
        return values;
    }

    @Override
    public long blankLines() {
        return 0;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
