package org.steelworks.text.ngram;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Reads an ARPA file line by line and field by field. As in KenLM, only tabs, spaces and carriage returns separate
 * fields. Other whitespace is part of a word.
 */
final class ArpaFile implements Closeable {
    private static final int MAX_LINE_BYTES = 1 << 20;

    private final InputStream in;
    private final byte[] buffer = new byte[1 << 16];
    private int buffered;
    private int consumed;
    private byte[] line = new byte[256];
    private int length;
    private long lineNumber;
    private int fieldStart;
    private int fieldEnd;

    ArpaFile(Path file) throws IOException {
        in = Files.newInputStream(file);
    }

    /** Advances to the next non-blank line. */
    void nextLine() throws IOException {
        do {
            if (!read()) {
                throw error("the file ends here, so it is cut off; copy it again");
            }
        } while (isBlank());
        fieldEnd = 0;
    }

    /** Advances by one line. Returns false if that line is blank or the file has ended. */
    boolean nextLineInBlock() throws IOException {
        fieldEnd = 0;
        return read() && !isBlank();
    }

    private boolean read() throws IOException {
        length = 0;
        lineNumber++;
        int c = readByte();
        if (c < 0) {
            return false;
        }
        for (; c >= 0 && c != '\n'; c = readByte()) {
            if (length == MAX_LINE_BYTES) {
                throw error("the line is longer than " + MAX_LINE_BYTES + " bytes, so this is not an ARPA file");
            }
            if (length == line.length) {
                line = Arrays.copyOf(line, 2 * length);
            }
            line[length++] = (byte) c;
        }
        if (length > 0 && line[length - 1] == '\r') {
            length--;
        }
        return true;
    }

    /** The next byte, or -1 at the end of the file. */
    private int readByte() throws IOException {
        if (consumed == buffered) {
            buffered = in.read(buffer);
            consumed = 0;
            if (buffered < 1) {
                buffered = 0;
                return -1;
            }
        }
        return buffer[consumed++] & 0xFF;
    }

    private boolean isBlank() {
        for (int i = 0; i < length; i++) {
            if (line[i] != ' ' && (line[i] < '\t' || line[i] > '\r')) {
                return false;
            }
        }
        return true;
    }

    String text() {
        return new String(line, 0, length, StandardCharsets.UTF_8);
    }

    /** Advances to the next field of the line, and returns whether there is one. */
    boolean nextField() {
        fieldStart = fieldEnd;
        while (fieldStart < length && isSeparator(line[fieldStart])) {
            fieldStart++;
        }
        fieldEnd = fieldStart;
        while (fieldEnd < length && !isSeparator(line[fieldEnd])) {
            fieldEnd++;
        }
        return fieldStart < fieldEnd;
    }

    private static boolean isSeparator(byte b) {
        return b == '\t' || b == ' ' || b == '\r';
    }

    /** The hash of the next field, a word. */
    long nextWordHash() throws InvalidLanguageModel {
        if (!nextField()) {
            throw error("a word is missing in \"" + text() + "\"");
        }
        return WordHash.of(line, fieldStart, fieldEnd);
    }

    String field() {
        return new String(line, fieldStart, fieldEnd - fieldStart, StandardCharsets.UTF_8);
    }

    /** The current field as a number, rounded once to 32 bits. */
    float number() throws InvalidLanguageModel {
        String field = field();
        boolean numeric = !field.isEmpty();
        for (int i = 0; i < field.length(); i++) {
            char c = field.charAt(i);
            numeric &= (c >= '0' && c <= '9') || c == '-' || c == '+' || c == '.' || c == 'e' || c == 'E';
        }
        try {
            if (numeric) {
                return Float.parseFloat(field);
            }
        } catch (NumberFormatException e) {
            // Reported below, like any other non-numeric field.
        }
        if (field.equals("-inf")) {
            return Float.NEGATIVE_INFINITY;
        }
        throw error("expected a number, found \"" + field + "\"");
    }

    InvalidLanguageModel error(String reason) {
        return new InvalidLanguageModel("line " + lineNumber + ": " + reason);
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
