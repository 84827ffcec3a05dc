package org.steelworks.data.read;

import java.io.ByteArrayOutputStream;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.steelworks.text.StrictUtf8;

/**
 * A document with its invalid UTF-8 lines removed, so that one bad byte loses a line instead of the whole document.
 *
 * @param text the remaining text
 * @param lines the removed lines
 */
record DamagedLines(byte[] text, List<Line> lines) {
    /** If more than one in this many lines is invalid, the document has another encoding or is not text. */
    private static final int MIN_LINES_PER_INVALID_LINE = 10;

    /** @param offset the zero-based line index in the document */
    record Line(long offset, byte[] bytes) {}

    /** Removes the invalid lines. Returns the document unchanged if there are none, or too many. */
    static DamagedLines of(byte[] document) {
        if (isUtf8(document)) {
            return new DamagedLines(document, List.of());
        }
        ByteArrayOutputStream valid = new ByteArrayOutputStream(document.length);
        List<Line> damaged = new ArrayList<>();
        long count = 0;
        for (int from = 0; from < document.length; count++) {
            int to = from;
            while (to < document.length && document[to] != '\n') {
                to++;
            }
            byte[] line = Arrays.copyOfRange(document, from, Math.min(document.length, to + 1));
            if (isUtf8(line)) {
                valid.writeBytes(line);
            } else {
                damaged.add(new Line(count, line));
            }
            from = to + 1;
        }
        return (long) damaged.size() * MIN_LINES_PER_INVALID_LINE > count
                ? new DamagedLines(document, List.of())
                : new DamagedLines(valid.toByteArray(), damaged);
    }

    private static boolean isUtf8(byte[] bytes) {
        try {
            StrictUtf8.decode(bytes);
            return true;
        } catch (CharacterCodingException e) {
            return false;
        }
    }
}
