package org.steelworks.data.read.record;

import java.nio.charset.StandardCharsets;

/** The line that separates the documents of a plain-text file, as in TinyStories and GPT-2's corpora. */
public final class DocumentSeparator {
    public static final String TEXT = "<|endoftext|>";

    /** Leaves room for a byte order mark and for spaces around the text. */
    private static final int MAX_LINE_BYTES = 64;

    private DocumentSeparator() {}

    /** Whether a line of UTF-8 is only the separator. */
    public static boolean matches(byte[] line) {
        return matches(line, 0, line.length);
    }

    /** Whether the line in this range of bytes is only the separator. */
    public static boolean matches(byte[] bytes, int from, int to) {
        return to - from >= TEXT.length()
                && to - from <= MAX_LINE_BYTES
                && new String(bytes, from, to - from, StandardCharsets.UTF_8)
                        .replace("\uFEFF", "")
                        .strip()
                        .equals(TEXT);
    }
}
