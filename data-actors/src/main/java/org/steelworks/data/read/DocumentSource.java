package org.steelworks.data.read;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.DocumentSeparator;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RecordSource;

/**
 * Reads a whole plain-text file as one document. A document above the size limit is split, preferably after a blank
 * line, then after a line, then after a sentence. Such a boundary is only used if it lies in the second half of the
 * chunk. Line breaks are normalized to LF. Not thread-safe.
 */
final class DocumentSource implements RecordSource {
    private static final String SENTENCE_ENDS = "。！？!?";

    private static final String INVALID_LINE_MESSAGE = "the line is not UTF-8 and was left out of its document";

    private record Damaged(long number, byte[] bytes, String problem) {}

    private final Queue<Damaged> damaged = new ArrayDeque<>();
    private final ByteCursor in;
    private final int maxBytes;
    private final int maxChars;
    private final Boundaries boundaries = new Boundaries();
    private byte[] text = new byte[1 << 12];
    private int size;
    private int charCount;
    private boolean afterCarriageReturn;
    private boolean ended;
    private boolean usesSeparators;
    /** Whether the buffered text ends at a separator line, which is not in the buffer. */
    private boolean atSeparator;

    private String corruptionMessage = "";
    private long startLine = 1;
    private long lines;
    private long documents;

    /**
     * @param maxBytes the maximum document size in bytes
     * @param maxChars the maximum document size in characters
     */
    DocumentSource(InputStream in, int maxBytes, int maxChars) {
        this.in = new ByteCursor(in);
        this.maxBytes = maxBytes;
        this.maxChars = maxChars;
    }

    /** Makes each {@link DocumentSeparator} end a document. Returns this source. */
    DocumentSource withSeparators() {
        usesSeparators = true;
        return this;
    }

    /** Adds error records for pages or chapters whose text could not be extracted. Returns this source. */
    DocumentSource withExtractionErrors(List<String> errors) {
        errors.forEach(error -> damaged.add(new Damaged(0, new byte[0], error)));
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
            int end = full ? boundaries.best(size) : size;
            byte[] chunk = Arrays.copyOf(text, end);
            DamagedLines parts = DamagedLines.of(chunk);
            byte[] document = parts.text();
            RawLine record = new RawLine(startLine, documents, document, "", false);
            parts.lines()
                    .forEach(line ->
                            damaged.add(new Damaged(startLine + line.offset(), line.bytes(), INVALID_LINE_MESSAGE)));
            dropFirst(end, chunk);
            startLine += atSeparator ? 1 : 0;
            atSeparator = false;
            if (!isBlank(document)) {
                documents++;
                return record;
            }
        }
        if (!damaged.isEmpty()) {
            return next();
        }
        if (corruptionMessage.isEmpty()) {
            return null;
        }
        RawLine errorRecord = new RawLine(lines, documents++, new byte[0], corruptionMessage, true);
        corruptionMessage = "";
        return errorRecord;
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

    /** Buffers bytes. Returns true at the end of a document, and false when the size limit is reached. */
    private boolean fill() throws IOException {
        while (true) {
            int b = peek();
            if (b < 0) {
                ended = true;
                dropSeparator();
                return true;
            }
            if (b == '\n' && afterCarriageReturn) {
                in.read();
                afterCarriageReturn = false;
                continue;
            }
            afterCarriageReturn = b == '\r';
            if ((b == '\n' || b == '\r') && dropSeparator()) {
                in.read();
                lines++;
                return true;
            }
            boolean startsChar = (b & 0xC0) != 0x80;
            if (size >= maxBytes || (startsChar && (charCount == maxChars || size >= maxBytes - 4))) {
                afterCarriageReturn = false;
                return false;
            }
            in.read();
            add(b == '\r' ? '\n' : b, startsChar);
        }
    }

    /** Removes the buffer's last line if it is a separator, and returns whether it was. */
    private boolean dropSeparator() {
        atSeparator = usesSeparators && DocumentSeparator.matches(text, boundaries.line, size);
        size = atSeparator ? boundaries.line : size;
        return atSeparator;
    }

    private void add(int b, boolean startsChar) {
        if (size == text.length) {
            text = Arrays.copyOf(text, (int) Math.min(maxBytes, 2L * size));
        }
        text[size++] = (byte) b;
        charCount += startsChar ? 1 : 0;
        lines += b == '\n' ? 1 : 0;
        boundaries.update(text, size);
    }

    /** Treats corrupt input as the end of the text. The error is reported after the text. */
    private int peek() throws IOException {
        try {
            return in.peek();
        } catch (DamagedInput e) {
            corruptionMessage = e.getMessage();
            return ByteCursor.END;
        }
    }

    private void dropFirst(int bytes, byte[] dropped) {
        for (byte b : dropped) {
            startLine += b == '\n' ? 1 : 0;
        }
        System.arraycopy(text, bytes, text, 0, size - bytes);
        size -= bytes;
        charCount = 0;
        boundaries.clear();
        for (int i = 0; i < size; i++) {
            charCount += (text[i] & 0xC0) != 0x80 ? 1 : 0;
            boundaries.update(text, i + 1);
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
    private static final class Boundaries {
        private int blankLine;
        private int line;
        private int sentence;

        void clear() {
            blankLine = 0;
            line = 0;
            sentence = 0;
        }

        void update(byte[] text, int size) {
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
            for (int boundary : new int[] {blankLine, line, sentence}) {
                if (boundary > size / 2) {
                    return boundary;
                }
            }
            return size;
        }
    }
}
