package org.steelworks.text.grammar;

import java.nio.charset.StandardCharsets;

/**
 * A prefix of a JSON value in a canonical form that ignores whitespace, escapes and trailing zeros. Numbers have no
 * exponent.
 *
 * @param text one character per byte. Later bytes only append to it
 * @param pending an unfinished escape, or a point and zeros that count only if another digit follows
 */
record NormalText(String text, String pending, Within within) {
    static final NormalText EMPTY = new NormalText("", "", Within.STRUCTURE);

    private static final int UNICODE_ESCAPE_LENGTH = 6;

    enum Within {
        STRUCTURE,
        STRING,
        FRACTION
    }

    /** Whether a byte is white space between tokens. */
    boolean isIgnoredWhitespace(int value) {
        return within != Within.STRING && value <= ' ';
    }

    /** Returns the canonical form after appending a byte, which must be valid JSON at this point. */
    NormalText append(int value) {
        char next = (char) value;
        if (within == Within.STRING) {
            return next == '\\' || !pending.isEmpty()
                    ? afterEscape(pending + next)
                    : new NormalText(text + next, "", next == '"' ? Within.STRUCTURE : within);
        }
        if (next == '.' || (within == Within.FRACTION && next == '0')) {
            return new NormalText(text, pending + next, Within.FRACTION);
        }
        if (within == Within.FRACTION && Character.isDigit(next)) {
            return new NormalText(text + pending + next, "", within);
        }
        return new NormalText(isIgnoredWhitespace(value) ? text : text + next, "", next == '"' ? Within.STRING : Within.STRUCTURE);
    }

    private NormalText afterEscape(String escape) {
        if (escape.length() == 1 || (escape.charAt(1) == 'u' && escape.length() < UNICODE_ESCAPE_LENGTH)) {
            return new NormalText(text, escape, within);
        }
        int code = escape.charAt(1) == 'u'
                ? Integer.parseInt(escape.substring(2), 16)
                : "\"\\/\b\f\n\r\t".charAt("\"\\/bfnrt".indexOf(escape.charAt(1)));
        String bytes =
                new String(Character.toString(code).getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
        return new NormalText(text + (code == '"' || code == '\\' ? "\\" : "") + bytes, "", within);
    }
}
