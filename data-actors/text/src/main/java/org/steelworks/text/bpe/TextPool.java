package org.steelworks.text.bpe;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** An indexed list of short strings, stored as UTF-8 in one array. It needs far less memory than String objects. */
public final class TextPool {
    private byte[] bytes = new byte[1 << 10];
    private int[] ends = new int[1 << 7];
    private int size;

    /** Appends a string and returns its index. */
    public int add(String text) {
        return add(text.getBytes(StandardCharsets.UTF_8));
    }

    int add(byte[] utf8) {
        int start = end(size - 1);
        if (bytes.length - start < utf8.length) {
            bytes = Arrays.copyOf(bytes, Math.max(Math.addExact(start, utf8.length), start + (start >> 1)));
        }
        if (size == ends.length) {
            ends = Arrays.copyOf(ends, size + (size >> 1));
        }
        System.arraycopy(utf8, 0, bytes, start, utf8.length);
        ends[size] = start + utf8.length;
        return size++;
    }

    /** The number of strings. */
    public int size() {
        return size;
    }

    /** The string at this index. */
    public String text(int index) {
        int start = start(index);
        return new String(bytes, start, ends[index] - start, StandardCharsets.UTF_8);
    }

    byte[] bytes() {
        return bytes;
    }

    int start(int index) {
        return end(index - 1);
    }

    int end(int index) {
        return index < 0 ? 0 : ends[index];
    }

    /** Releases unused capacity. */
    void trim() {
        bytes = Arrays.copyOf(bytes, end(size - 1));
        ends = Arrays.copyOf(ends, size);
    }
}
