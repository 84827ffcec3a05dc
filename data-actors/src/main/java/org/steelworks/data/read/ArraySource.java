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
    private static final int REST = 1 << 16;

    private final ByteCursor in;
    private final int longest;
    private boolean begun;
    private boolean closed;
    private boolean ended;
    private long elements;

    /** @param longest the maximum size of an element, in bytes */
    ArraySource(InputStream in, int longest) {
        this.in = new ByteCursor(in);
        this.longest = longest;
    }

    @Override
    public RawLine next() throws IOException {
        if (ended) {
            return null;
        }
        JsonValueBytes element = new JsonValueBytes(longest);
        try {
            if (!begun && !begins()) {
                return broken(element, "the file is not a JSON array; name the format that it has");
            }
            return closed ? behindArray(element) : read(element);
        } catch (DamagedInput e) {
            return broken(element, e.getMessage());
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
    private boolean begins() throws IOException {
        begun = true;
        int first = skipBlanks();
        if (first == 0xEF) {
            // A byte order mark, which is three bytes.
            boolean marked = in.peekBehind() == 0xBB && in.peekBehind() == 0xBF;
            in.read();
            first = marked ? skipBlanks() : ByteCursor.END;
        }
        if (first != '[') {
            return false;
        }
        in.read();
        if (skipBlanks() == ']') {
            in.read();
            closed = true;
        }
        return true;
    }

    private RawLine read(JsonValueBytes element) throws IOException {
        for (int c = skipBlanks(); c != ByteCursor.END; c = in.peekBehind()) {
            if (element.isEndedBy(c)) {
                in.read();
                closed = c == ']';
                return finished(element);
            }
            element.add(c);
        }
        return broken(element, "the file ends in the middle of an array");
    }

    private RawLine behindArray(JsonValueBytes element) throws IOException {
        int c = skipBlanks();
        if (c == ByteCursor.END) {
            ended = true;
            return null;
        }
        for (int i = 0; i < REST && c != ByteCursor.END; i++) {
            element.add(c);
            c = in.peekBehind();
        }
        return broken(element, "something follows the end of the array");
    }

    private RawLine finished(JsonValueBytes element) {
        elements++;
        String problem = element.problem();
        byte[] bytes = problem.isEmpty() ? element.bytes() : RawLine.excerpt(element.bytes());
        return new RawLine(elements, elements - 1, bytes, problem, false);
    }

    private RawLine broken(JsonValueBytes element, String problem) {
        ended = true;
        elements++;
        return new RawLine(
                elements, elements - 1, RawLine.excerpt(element.bytes()), problem + "; the rest was not read", true);
    }

    private int skipBlanks() throws IOException {
        int c = in.peek();
        while (isBlank(c)) {
            c = in.peekBehind();
        }
        return c;
    }

    private static boolean isBlank(int c) {
        return c == ' ' || c == '\n' || c == '\r' || c == '\t';
    }
}
