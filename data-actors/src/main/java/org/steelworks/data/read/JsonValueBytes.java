package org.steelworks.data.read;

import java.util.Arrays;

/** Buffers one JSON value up to a size limit, and tracks its nesting depth and string state. */
final class JsonValueBytes {
    private final int maxBytes;
    private byte[] buffer = new byte[1024];
    private long length;
    private int depth;
    private int last;
    private boolean inString;
    private boolean escaped;

    JsonValueBytes(int maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Whether the byte terminates this value as an array element. */
    boolean isEndedBy(int c) {
        return !inString && depth == 0 && (c == ',' || c == ']');
    }

    void add(int c) {
        if (length < maxBytes) {
            if (length == buffer.length) {
                buffer = Arrays.copyOf(buffer, (int) Math.min(maxBytes, 2L * buffer.length));
            }
            buffer[(int) length] = (byte) c;
        }
        length++;
        last = c;
        if (inString) {
            inString = escaped || c != '"';
            escaped = !escaped && c == '\\';
        } else if (c == '"') {
            inString = true;
        } else if (c == '[' || c == '{') {
            depth++;
        } else if ((c == ']' || c == '}') && depth > 0) {
            depth--;
        }
    }

    /** Whether the last byte closed the outermost bracket. */
    boolean isClosed() {
        return length > 0 && depth == 0 && !inString && (last == '}' || last == ']');
    }

    long length() {
        return length;
    }

    byte[] bytes() {
        return Arrays.copyOf(buffer, (int) Math.min(length, maxBytes));
    }

    String problem() {
        if (length > maxBytes) {
            return "the element has " + length + " bytes, more than " + maxBytes;
        }
        return length == 0 ? "the element is empty: two commas, or one before the end of the array" : "";
    }
}
