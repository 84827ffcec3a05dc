package org.steelworks.data.read.record;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import org.steelworks.text.EightBytes;
import org.steelworks.text.StrictUtf8;
import org.steelworks.text.bpe.Utf8;

/**
 * Copies the text of a JSON record as UTF-8, without building a tree or a string. It accepts only a valid JSON object
 * that has the field as a string at its top level, and then gives the same text as {@link RecordParser}. Every other
 * record is left to that parser, which alone rejects records. Not thread-safe.
 *
 * <p>Each private method reads one piece of JSON, and returns the offset after it, or {@link #DECLINED}.
 */
public final class TextFieldScanner {
    private static final int DECLINED = -1;

    /** These two limits are far below the parser's, so that the parser decides about every record near its own. */
    private static final int MAX_DEPTH = 32;

    private static final int MAX_KEY_BYTES = 1024;

    private static final String[] LITERALS = {"true", "false", "null"};

    /** The byte that a backslash and this character stand for, or 0. */
    private static final byte[] ESCAPES = escapes();

    /** The value of a hexadecimal digit, or -1. */
    private static final byte[] HEX_DIGITS = hexDigits();

    private final byte[] key;
    private byte[] record = new byte[0];

    /** The field's text once it is found, followed by the last other string. */
    private byte[] strings = new byte[0];

    private boolean found;
    private int textEnd;
    private int stringEnd;

    /** Looks for the key that takes precedence in {@link TextField#findIn}. */
    public TextFieldScanner(TextField field) {
        this.key = field.firstName().getBytes(StandardCharsets.UTF_8);
    }

    /** Returns whether the record is accepted. Its text is then valid until the next call. */
    public boolean scan(RawLine line) {
        record = line.bytes();
        if (!line.problem().isEmpty() || !StrictUtf8.isValid(record)) {
            return false;
        }
        // No string grows when it is unescaped.
        if (strings.length < record.length) {
            strings = new byte[record.length];
        }
        found = false;
        textEnd = 0;
        int start = skipSpace(0);
        int end = peek(start) == '{' ? container(start, 1) : DECLINED;
        return end != DECLINED && found && skipSpace(end) == record.length;
    }

    /** An array whose first {@link #length} bytes are the text, as valid UTF-8. */
    public byte[] text() {
        return strings;
    }

    /** The length of the text in bytes. */
    public int length() {
        return textEnd;
    }

    private int container(int start, int depth) {
        boolean isObject = record[start] == '{';
        char closing = isObject ? '}' : ']';
        int at = skipSpace(start + 1);
        if (peek(at) == closing) {
            return at + 1;
        }
        while (true) {
            int end = isObject ? member(at, depth) : value(at, depth);
            if (end == DECLINED) {
                return DECLINED;
            }
            at = skipSpace(end);
            if (peek(at) != ',') {
                return peek(at) == closing ? at + 1 : DECLINED;
            }
            at = skipSpace(at + 1);
        }
    }

    private int member(int start, int depth) {
        int keyEnd = string(start);
        if (keyEnd == DECLINED || keyEnd - start > MAX_KEY_BYTES) {
            return DECLINED;
        }
        int colon = skipSpace(keyEnd);
        if (peek(colon) != ':') {
            return DECLINED;
        }
        int valueStart = skipSpace(colon + 1);
        if (depth > 1 || !Arrays.equals(strings, textEnd, stringEnd, key, 0, key.length)) {
            return value(valueStart, depth);
        }
        // A repeated key replaces the earlier value.
        textEnd = 0;
        int end = string(valueStart);
        textEnd = stringEnd;
        found = true;
        return end;
    }

    private int value(int start, int depth) {
        return switch (peek(start)) {
            case '"' -> string(start);
            case '{', '[' -> depth < MAX_DEPTH ? container(start, depth + 1) : DECLINED;
            case 't', 'f', 'n' -> literal(start);
            default -> number(start);
        };
    }

    private int literal(int start) {
        for (String literal : LITERALS) {
            int matched = 0;
            while (matched < literal.length() && peek(start + matched) == literal.charAt(matched)) {
                matched++;
            }
            if (matched == literal.length()) {
                return start + matched;
            }
        }
        return DECLINED;
    }

    private int number(int start) {
        int first = peek(start) == '-' ? start + 1 : start;
        int at = peek(first) == '0' ? first + 1 : digits(first);
        if (at != DECLINED && peek(at) == '.') {
            at = digits(at + 1);
        }
        if (at != DECLINED && (peek(at) == 'e' || peek(at) == 'E')) {
            at = digits(peek(at + 1) == '+' || peek(at + 1) == '-' ? at + 2 : at + 1);
        }
        return at;
    }

    private int digits(int start) {
        int at = start;
        while (peek(at) >= '0' && peek(at) <= '9') {
            at++;
        }
        return at > start ? at : DECLINED;
    }

    /** Unescapes a string into {@code strings[textEnd, stringEnd)}. */
    private int string(int start) {
        stringEnd = textEnd;
        int at = peek(start) == '"' ? start + 1 : DECLINED;
        while (at != DECLINED) {
            at = copyPlainBytes(at);
            int next = peek(at);
            if (next == '"') {
                return at + 1;
            }
            at = next == '\\' ? escape(at + 1) : DECLINED;
        }
        return DECLINED;
    }

    /** Copies up to the next quote, backslash or control character. */
    private int copyPlainBytes(int start) {
        byte[] from = record;
        byte[] to = strings;
        int shift = stringEnd - start;
        int at = start;
        while (at <= from.length - Long.BYTES) {
            long eight = EightBytes.get(from, at);
            EightBytes.set(to, at + shift, eight);
            long marks =
                    EightBytes.equalTo(eight, '"') | EightBytes.equalTo(eight, '\\') | EightBytes.below(eight, ' ');
            if (marks != 0) {
                at += EightBytes.first(marks);
                stringEnd = at + shift;
                return at;
            }
            at += Long.BYTES;
        }
        for (int next = peek(at); next >= ' ' && next != '"' && next != '\\'; next = peek(++at)) {
            to[at + shift] = (byte) next;
        }
        stringEnd = at + shift;
        return at;
    }

    /** @param at the offset after the backslash */
    private int escape(int at) {
        int letter = peek(at);
        if (ESCAPES[letter] != 0) {
            strings[stringEnd++] = ESCAPES[letter];
            return at + 1;
        }
        return letter == 'u' ? unicodeEscape(at + 1) : DECLINED;
    }

    private int unicodeEscape(int at) {
        int unit = hexUnit(at);
        if (unit < 0) {
            return DECLINED;
        }
        if (!Character.isSurrogate((char) unit)) {
            stringEnd = Utf8.put(unit, strings, stringEnd);
            return at + 4;
        }
        int low = peek(at + 4) == '\\' && peek(at + 5) == 'u' ? hexUnit(at + 6) : DECLINED;
        if (low < 0 || !Character.isSurrogatePair((char) unit, (char) low)) {
            return DECLINED;
        }
        stringEnd = Utf8.put(Character.toCodePoint((char) unit, (char) low), strings, stringEnd);
        return at + 10;
    }

    /** Returns the value of four hexadecimal digits, or a negative number. */
    private int hexUnit(int at) {
        return (HEX_DIGITS[peek(at)] << 12)
                | (HEX_DIGITS[peek(at + 1)] << 8)
                | (HEX_DIGITS[peek(at + 2)] << 4)
                | HEX_DIGITS[peek(at + 3)];
    }

    private int skipSpace(int start) {
        int at = start;
        while (peek(at) == ' ' || peek(at) == '\t' || peek(at) == '\n' || peek(at) == '\r') {
            at++;
        }
        return at;
    }

    /** Returns the unsigned byte, or 0 after the record's end. Valid JSON has no byte 0. */
    private int peek(int at) {
        return at < record.length ? record[at] & 0xFF : 0;
    }

    private static byte[] escapes() {
        byte[] escapes = new byte[256];
        String letters = "\"\\/bfnrt";
        String meanings = "\"\\/\b\f\n\r\t";
        for (int i = 0; i < letters.length(); i++) {
            escapes[letters.charAt(i)] = (byte) meanings.charAt(i);
        }
        return escapes;
    }

    private static byte[] hexDigits() {
        byte[] values = new byte[256];
        for (int c = 0; c < values.length; c++) {
            values[c] = (byte) (HexFormat.isHexDigit(c) ? HexFormat.fromHexDigit(c) : -1);
        }
        return values;
    }
}
