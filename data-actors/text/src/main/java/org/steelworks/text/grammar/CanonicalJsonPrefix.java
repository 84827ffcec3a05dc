package org.steelworks.text.grammar;

import java.nio.charset.StandardCharsets;

/**
 * A prefix of a JSON value in a canonical form that ignores whitespace, escapes and trailing zeros. Numbers have no
 * exponent.
 *
 * @param text one character per byte. Later bytes only append to it
 * @param pending an unfinished escape, or a point and zeros that count only if another digit follows
 */
record CanonicalJsonPrefix(String text, String pending, LexerState lexerState) {
    static final CanonicalJsonPrefix EMPTY = new CanonicalJsonPrefix("", "", LexerState.STRUCTURE);

    private static final int UNICODE_ESCAPE_LENGTH = 6;

    enum LexerState {
        STRUCTURE,
        STRING,
        FRACTION
    }

    /** Whether a byte is white space between tokens. */
    boolean isIgnoredWhitespace(int value) {
        return lexerState != LexerState.STRING && value <= ' ';
    }

    /** Returns the canonical form after appending a byte, which must be valid JSON at this point. */
    CanonicalJsonPrefix append(int value) {
        char next = (char) value;
        if (lexerState == LexerState.STRING) {
            return next == '\\' || !pending.isEmpty()
                    ? afterEscape(pending + next)
                    : new CanonicalJsonPrefix(text + next, "", next == '"' ? LexerState.STRUCTURE : lexerState);
        }
        if (next == '.' || (lexerState == LexerState.FRACTION && next == '0')) {
            return new CanonicalJsonPrefix(text, pending + next, LexerState.FRACTION);
        }
        if (lexerState == LexerState.FRACTION && Character.isDigit(next)) {
            return new CanonicalJsonPrefix(text + pending + next, "", lexerState);
        }
        return new CanonicalJsonPrefix(
                isIgnoredWhitespace(value) ? text : text + next,
                "",
                next == '"' ? LexerState.STRING : LexerState.STRUCTURE);
    }

    private CanonicalJsonPrefix afterEscape(String escape) {
        if (escape.length() == 1 || (escape.charAt(1) == 'u' && escape.length() < UNICODE_ESCAPE_LENGTH)) {
            return new CanonicalJsonPrefix(text, escape, lexerState);
        }
        int code = escape.charAt(1) == 'u'
                ? Integer.parseInt(escape.substring(2), 16)
                : "\"\\/\b\f\n\r\t".charAt("\"\\/bfnrt".indexOf(escape.charAt(1)));
        String bytes =
                new String(Character.toString(code).getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
        return new CanonicalJsonPrefix(text + (code == '"' || code == '\\' ? "\\" : "") + bytes, "", lexerState);
    }
}
