package org.steelworks.data.read;

import java.util.Arrays;

/** Buffers one JSON value up to a size limit, and tracks its nesting depth and string state. */
final class JsonValueBytes {
    private final int longest;
    private byte[] kept = new byte[1024];
    private long length;
    private int depth;
    private int last;
    private boolean inString;
    private boolean escaped;

    JsonValueBytes(int longest) {
        this.longest = longest;
    }

    /** Whether the byte terminates this value as an array element. */
    boolean isEndedBy(int c) {
        return !inString && depth == 0 && (c == ',' || c == ']');
    }

    void add(int c) {
        if (length < longest) {
            if (length == kept.length) {
                kept = Arrays.copyOf(kept, (int) Math.min(longest, 2L * kept.length));
            }
            kept[(int) length] = (byte) c;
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
        return Arrays.copyOf(kept, (int) Math.min(length, longest));
    }

    String problem() {
        if (length > longest) {
            return "the element has " + length + " bytes, more than " + longest;
        }
        return length == 0 ? "the element is empty: two commas, or one before the end of the array" : "";
    }
}
