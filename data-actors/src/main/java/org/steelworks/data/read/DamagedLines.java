package org.steelworks.data.read;

import java.io.ByteArrayOutputStream;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.steelworks.text.StrictUtf8;

/**
 * A document without the few of its lines that are not UTF-8: a broken byte costs its line, and not a novel.
 *
 * @param text without them
 * @param lines those that were cut out
 */
record DamagedLines(byte[] text, List<Line> lines) {
    /** Where more of them are damaged the document is in another encoding, or no text. */
    private static final int ONE_OF = 10;

    /** @param offset how many lines of the document stand before it */
    record Line(long offset, byte[] bytes) {}

    /** The document as it is where all of it is UTF-8, or too much is not. */
    static DamagedLines of(byte[] document) {
        if (isUtf8(document)) {
            return new DamagedLines(document, List.of());
        }
        ByteArrayOutputStream sound = new ByteArrayOutputStream(document.length);
        List<Line> damaged = new ArrayList<>();
        long count = 0;
        for (int from = 0; from < document.length; count++) {
            int to = from;
            while (to < document.length && document[to] != '\n') {
                to++;
            }
            byte[] line = Arrays.copyOfRange(document, from, Math.min(document.length, to + 1));
            if (isUtf8(line)) {
                sound.writeBytes(line);
            } else {
                damaged.add(new Line(count, line));
            }
            from = to + 1;
        }
        return (long) damaged.size() * ONE_OF > count
                ? new DamagedLines(document, List.of())
                : new DamagedLines(sound.toByteArray(), damaged);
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
