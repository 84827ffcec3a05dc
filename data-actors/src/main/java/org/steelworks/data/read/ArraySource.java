package org.steelworks.data.read;

import java.io.IOException;
import java.io.InputStream;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RecordSource;

/**
 * Streams the elements of a file that contains one JSON array. Element boundaries are found from quotes and brackets
 * alone, so a malformed element does not affect the others. If the array itself is malformed, the rest of the file is
 * not read.
 */
final class ArraySource implements RecordSource {
    /** How many bytes after the end of the array are read for the error report. */
    private static final int MAX_TRAILING_BYTES = 1 << 16;

    private final ByteCursor in;
    private final int maxBytes;
    private boolean arrayOpened;
    private boolean arrayClosed;
    private boolean ended;
    private long elements;

    /** @param maxBytes the maximum size of an element, in bytes */
    ArraySource(InputStream in, int maxBytes) {
        this.in = new ByteCursor(in);
        this.maxBytes = maxBytes;
    }

    @Override
    public RawLine next() throws IOException {
        if (ended) {
            return null;
        }
        JsonValueBytes element = new JsonValueBytes(maxBytes);
        try {
            if (!arrayOpened && !readArrayStart()) {
                return fatalError(element, "the file is not a JSON array; name the format that it has");
            }
            return arrayClosed ? readTrailingData(element) : read(element);
        } catch (DamagedInput e) {
            return fatalError(element, e.getMessage());
        }
    }

    @Override
    public long lines() {
        return elements;
    }

    @Override
    public long blankLines() {
        return 0;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }

    /** Reads the opening bracket, and the closing bracket if the array is empty. Returns false if there is no array. */
    private boolean readArrayStart() throws IOException {
        arrayOpened = true;
        int first = skipWhitespace();
        if (first == 0xEF) {
            // A byte order mark, which is three bytes.
            boolean hasBom = in.advanceAndPeek() == 0xBB && in.advanceAndPeek() == 0xBF;
            in.read();
            first = hasBom ? skipWhitespace() : ByteCursor.END;
        }
        if (first != '[') {
            return false;
        }
        in.read();
        if (skipWhitespace() == ']') {
            in.read();
            arrayClosed = true;
        }
        return true;
    }

    private RawLine read(JsonValueBytes element) throws IOException {
        for (int c = skipWhitespace(); c != ByteCursor.END; c = in.advanceAndPeek()) {
            if (element.isEndedBy(c)) {
                in.read();
                arrayClosed = c == ']';
                return toRecord(element);
            }
            element.add(c);
        }
        return fatalError(element, "the file ends in the middle of an array");
    }

    private RawLine readTrailingData(JsonValueBytes element) throws IOException {
        int c = skipWhitespace();
        if (c == ByteCursor.END) {
            ended = true;
            return null;
        }
        for (int i = 0; i < MAX_TRAILING_BYTES && c != ByteCursor.END; i++) {
            element.add(c);
            c = in.advanceAndPeek();
        }
        return fatalError(element, "something follows the end of the array");
    }

    private RawLine toRecord(JsonValueBytes element) {
        elements++;
        String problem = element.problem();
        byte[] bytes = problem.isEmpty() ? element.bytes() : RawLine.excerpt(element.bytes());
        return new RawLine(elements, elements - 1, bytes, problem, false);
    }

    private RawLine fatalError(JsonValueBytes element, String problem) {
        ended = true;
        elements++;
        return new RawLine(
                elements, elements - 1, RawLine.excerpt(element.bytes()), problem + "; the rest was not read", true);
    }

    private int skipWhitespace() throws IOException {
        int c = in.peek();
        while (isBlank(c)) {
            c = in.advanceAndPeek();
        }
        return c;
    }

    private static boolean isBlank(int c) {
        return c == ' ' || c == '\n' || c == '\r' || c == '\t';
    }
}
