package org.steelworks.data.read.record;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Builds the JSON object for a table row. Strings are copied without decoding, so that invalid UTF-8 can still be
 * detected later.
 */
public final class RowBytes {
    private static final byte[] HEX = "0123456789abcdef".getBytes(StandardCharsets.US_ASCII);
    /** The maximum length of one byte after JSON escaping: a backslash, u and four hex digits. */
    private static final int MAX_ESCAPE_BYTES = 6;

    private final int maxBytes;
    private byte[] bytes = new byte[1 << 12];
    private int size;
    private long length;

    /**
     * @param maxBytes the maximum total size of a row's strings, in bytes. Further strings are counted but not stored
     */
    public RowBytes(int maxBytes) {
        this.maxBytes = maxBytes;
    }

    public void begin() {
        size = 0;
        length = 0;
        if (bytes.length > 1 << 20) {
            bytes = new byte[1 << 12];
        }
        put('{');
    }

    public void key(String name) {
        if (size > 1) {
            put(',');
        }
        nestedKey(name);
    }

    /** Writes a key, without a preceding comma, as nested objects need. */
    public void nestedKey(String name) {
        writeEscaped(name.getBytes(StandardCharsets.UTF_8));
        put(':');
    }

    /** Writes a structural character, such as a bracket or comma. */
    public void punctuation(char c) {
        put(c);
    }

    /** Writes a number, a boolean or null. */
    public void literal(String text) {
        append(text.getBytes(StandardCharsets.US_ASCII));
    }

    public void string(byte[] value) {
        length += escapedLength(value);
        writeEscaped(length <= maxBytes ? value : new byte[0]);
    }

    /** Writes the value of a JSON column. Invalid JSON is written as a string. */
    public void json(byte[] value) {
        if (length + value.length <= maxBytes && isJson(value)) {
            length += value.length;
            append(value);
        } else {
            string(value);
        }
    }

    private static boolean isJson(byte[] value) {
        try {
            return !RecordParser.json().readTree(value).isMissingNode();
        } catch (IOException e) {
            return false;
        }
    }

    /** Whether the row is too long, so that adding more is pointless. */
    public boolean isFull() {
        return length > maxBytes || size / 2 > maxBytes;
    }

    /** The finished object. */
    public byte[] end() {
        put('}');
        return Arrays.copyOf(bytes, size);
    }

    /** The size of the row's JSON-escaped strings in bytes, including those that were not stored. */
    public long length() {
        return length;
    }

    private static long escapedLength(byte[] value) {
        long length = value.length;
        for (byte c : value) {
            if (c == '"' || c == '\\') {
                length++;
            } else if (c >= 0 && c < ' ') {
                length += MAX_ESCAPE_BYTES - 1;
            }
        }
        return length;
    }

    private void writeEscaped(byte[] value) {
        put('"');
        int from = 0;
        for (int i = 0; i < value.length; i++) {
            int c = value[i];
            if (c == '"' || c == '\\' || (c >= 0 && c < ' ')) {
                append(value, from, i);
                escape(c);
                from = i + 1;
            }
        }
        append(value, from, value.length);
        put('"');
    }

    private void escape(int c) {
        ensureCapacity(MAX_ESCAPE_BYTES);
        bytes[size++] = '\\';
        if (c >= ' ') {
            bytes[size++] = (byte) c;
            return;
        }
        bytes[size++] = 'u';
        bytes[size++] = '0';
        bytes[size++] = '0';
        bytes[size++] = HEX[c >> 4];
        bytes[size++] = HEX[c & 15];
    }

    private void append(byte[] from) {
        append(from, 0, from.length);
    }

    private void append(byte[] from, int start, int end) {
        ensureCapacity(end - start);
        System.arraycopy(from, start, bytes, size, end - start);
        size += end - start;
    }

    private void put(char c) {
        ensureCapacity(1);
        bytes[size++] = (byte) c;
    }

    private void ensureCapacity(int extraBytes) {
        if (bytes.length - size < extraBytes) {
            bytes = Arrays.copyOf(bytes, Math.toIntExact(Math.max(2L * bytes.length, (long) size + extraBytes)));
        }
    }
}
