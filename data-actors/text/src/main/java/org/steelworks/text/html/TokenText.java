package org.steelworks.text.html;

import java.util.Arrays;

/**
 * The decoded UTF-8 bytes of one text token. The Modest engine of selectolax stores them as a C string with a separate
 * length. As a result, stale bytes after {@link #end} appear in the output if a text node has only this token.
 */
final class TokenText {
    private final byte[] bytes;
    private int start;
    private int end;

    /** Takes ownership of the array. */
    TokenText(byte[] bytes) {
        this.bytes = bytes;
        end = bytes.length;
    }

    boolean isEmpty() {
        return start == end;
    }

    boolean startsWithNewline() {
        return start < end && bytes[start] == '\n';
    }

    void dropFirst() {
        start++;
    }

    /** Removes and returns the leading whitespace, or returns null if there is none. */
    TokenText splitLeadingSpace() {
        int textStart = start;
        while (textStart < end && AsciiBytes.isSpace(bytes[textStart])) {
            textStart++;
        }
        if (textStart == start) {
            return null;
        }
        TokenText space = new TokenText(Arrays.copyOfRange(bytes, start, textStart));
        start = textStart;
        return space;
    }

    /**
     * Removes NULs in place, reproducing a bug of the Modest engine. Its left shift counts each earlier run of NULs as
     * one byte, which is too little after a run of several NULs. Stale bytes remain after the new end.
     */
    void dropNuls() {
        int size = end - start;
        int nulRuns = 0;
        for (int i = 0; i < size; i++) {
            if (bytes[start + i] == 0) {
                int textStart = i;
                while (textStart < size && bytes[start + textStart] == 0) {
                    textStart++;
                }
                end -= textStart - i;
                int next = textStart;
                while (next < size && bytes[start + next] != 0) {
                    next++;
                }
                System.arraycopy(bytes, start + textStart, bytes, start + i - nulRuns, next - textStart);
                i = next - 1;
                nulRuns++;
            }
        }
    }

    /** The text with U+FFFD in the place of each NUL. */
    TokenText withReplacedNuls() {
        ByteBuilder out = new ByteBuilder(end - start);
        for (int i = start; i < end; i++) {
            if (bytes[i] == 0) {
                out.appendCodePoint(CharacterReferences.REPLACEMENT);
            } else {
                out.append(bytes[i]);
            }
        }
        return new TokenText(out.toArray());
    }

    /** Appends the text. If it is {@code isOnlyToken} in its node, the stale bytes after its end are appended too. */
    void appendTo(ByteBuilder out, boolean isOnlyToken) {
        out.append(bytes, start, isOnlyToken ? bytes.length : end);
    }
}
