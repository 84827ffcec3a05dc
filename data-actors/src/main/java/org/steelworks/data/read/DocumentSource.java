package org.steelworks.data.read;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RecordSource;

/**
 * Reads a whole plain-text file as one document. A document above the size limit is split, preferably after a blank
 * line, then after a line, then after a sentence. Such a boundary is only used if it lies in the second half of the
 * chunk. Line breaks are normalized to LF. Not thread-safe.
 */
final class DocumentSource implements RecordSource {
    private static final String SENTENCE_ENDS = "。！？!?";

    private static final String LEFT_OUT = "the line is not UTF-8 and was left out of its document";

    private record Damaged(long number, byte[] bytes, String problem) {}

    private final Queue<Damaged> damaged = new ArrayDeque<>();
    private final ByteCursor in;
    private final int longest;
    private final int characters;
    private final Borders borders = new Borders();
    private byte[] text = new byte[1 << 12];
    private int size;
    private int count;
    private boolean afterReturn;
    private boolean ended;
    private String damage = "";
    private long begunAt = 1;
    private long lines;
    private long documents;

    /**
     * @param longest the maximum document size in bytes
     * @param characters the maximum document size in characters
     */
    DocumentSource(InputStream in, int longest, int characters) {
        this.in = new ByteCursor(in);
        this.longest = longest;
        this.characters = characters;
    }

    /** Also reports these pages or chapters, which are missing from the text. */
    DocumentSource losing(List<String> losses) {
        losses.forEach(loss -> damaged.add(new Damaged(0, new byte[0], loss)));
        return this;
    }

    @Override
    public RawLine next() throws IOException {
        if (!damaged.isEmpty()) {
            Damaged line = damaged.remove();
            return new RawLine(line.number(), documents++, RawLine.excerpt(line.bytes()), line.problem(), false);
        }
        while (!ended || size > 0) {
            boolean full = !ended && !fill();
            int end = full ? borders.best(size) : size;
            byte[] all = Arrays.copyOf(text, end);
            DamagedLines parts = DamagedLines.of(all);
            byte[] document = parts.text();
            RawLine record = new RawLine(begunAt, documents, document, "", false);
            parts.lines().forEach(line -> damaged.add(new Damaged(begunAt + line.offset(), line.bytes(), LEFT_OUT)));
            dropFirst(end, all);
            if (!isBlank(document)) {
                documents++;
                return record;
            }
        }
        if (!damaged.isEmpty()) {
            return next();
        }
        if (damage.isEmpty()) {
            return null;
        }
        RawLine told = new RawLine(lines, documents++, new byte[0], damage, true);
        damage = "";
        return told;
    }

    @Override
    public long lines() {
        return lines;
    }

    @Override
    public long blankLines() {
        return 0;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }

    /** Buffers bytes. Returns true at the end of the input, and false when the size limit is reached. */
    private boolean fill() throws IOException {
        while (true) {
            int b = peek();
            if (b < 0) {
                ended = true;
                return true;
            }
            if (b == '\n' && afterReturn) {
                in.read();
                afterReturn = false;
                continue;
            }
            afterReturn = b == '\r';
            boolean begins = (b & 0xC0) != 0x80;
            if (size >= longest || (begins && (count == characters || size >= longest - 4))) {
                afterReturn = false;
                return false;
            }
            in.read();
            add(b == '\r' ? '\n' : b, begins);
        }
    }

    private void add(int b, boolean begins) {
        if (size == text.length) {
            text = Arrays.copyOf(text, (int) Math.min(longest, 2L * size));
        }
        text[size++] = (byte) b;
        count += begins ? 1 : 0;
        lines += b == '\n' ? 1 : 0;
        borders.seen(text, size);
    }

    /** Treats corrupt input as the end of the text. The error is reported after the text. */
    private int peek() throws IOException {
        try {
            return in.peek();
        } catch (DamagedInput e) {
            damage = e.getMessage();
            return ByteCursor.END;
        }
    }

    private void dropFirst(int bytes, byte[] dropped) {
        for (byte b : dropped) {
            begunAt += b == '\n' ? 1 : 0;
        }
        System.arraycopy(text, bytes, text, 0, size - bytes);
        size -= bytes;
        count = 0;
        borders.clear();
        for (int i = 0; i < size; i++) {
            count += (text[i] & 0xC0) != 0x80 ? 1 : 0;
            borders.seen(text, i + 1);
        }
    }

    private static boolean isBlank(byte[] text) {
        for (byte b : text) {
            if (b != ' ' && b != '\t' && b != '\n') {
                return false;
            }
        }
        return true;
    }

    /** The byte offsets of the latest boundaries at which the text can be split. */
    private static final class Borders {
        private int blankLine;
        private int line;
        private int sentence;

        void clear() {
            blankLine = 0;
            line = 0;
            sentence = 0;
        }

        void seen(byte[] text, int size) {
            byte last = text[size - 1];
            if (last == '\n') {
                blankLine = size > 1 && text[size - 2] == '\n' ? size : blankLine;
                line = size;
            } else if ((last == ' ' && size > 1 && text[size - 2] == '.') || endsSentence(text, size)) {
                sentence = size;
            }
        }

        private static boolean endsSentence(byte[] text, int size) {
            byte last = text[size - 1];
            if (last == '!' || last == '?') {
                return true;
            }
            // All Chinese sentence-ending punctuation takes three bytes in UTF-8.
            return size > 2
                    && last < 0
                    && (text[size - 3] == (byte) 0xE3 || text[size - 3] == (byte) 0xEF)
                    && SENTENCE_ENDS.indexOf(character(text, size - 3)) >= 0;
        }

        private static char character(byte[] text, int at) {
            return (char) ((text[at] & 0x0F) << 12 | (text[at + 1] & 0x3F) << 6 | (text[at + 2] & 0x3F));
        }

        int best(int size) {
            for (int border : new int[] {blankLine, line, sentence}) {
                if (border > size / 2) {
                    return border;
                }
            }
            return size;
        }
    }
}
