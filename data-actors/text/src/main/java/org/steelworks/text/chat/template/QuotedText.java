package org.steelworks.text.chat.template;

import org.steelworks.text.chat.template.value.UnknownConstruct;

/** Decodes the Python escape sequences in a string literal. */
final class QuotedText {
    private static final String ESCAPE_LETTERS = "\\'\"abfnrtv";
    private static final String ESCAPE_VALUES = "\\'\"\u0007\b\f\n\r\t\u000B";

    private QuotedText() {}

    /** @param inner the text between the quotes */
    static String unescape(String inner, int line) {
        StringBuilder text = new StringBuilder();
        int offset = 0;
        while (offset < inner.length()) {
            char c = inner.charAt(offset++);
            if (c != '\\') {
                text.append(c);
                continue;
            }
            char escaped = inner.charAt(offset++);
            int escapeIndex = ESCAPE_LETTERS.indexOf(escaped);
            int hexKind = "xuU".indexOf(escaped);
            if (escapeIndex >= 0) {
                text.append(ESCAPE_VALUES.charAt(escapeIndex));
            } else if (hexKind >= 0) {
                int end = offset + (2 << hexKind);
                text.appendCodePoint(number(inner, offset, end, 16, line));
                offset = end;
            } else if (Character.digit(escaped, 8) >= 0) {
                int end = offset;
                while (end < inner.length() && end < offset + 2 && Character.digit(inner.charAt(end), 8) >= 0) {
                    end++;
                }
                text.appendCodePoint(number(inner, offset - 1, end, 8, line));
                offset = end;
            } else if (escaped == 'N') {
                throw new UnknownConstruct(line, "the escape \\N");
            } else if (escaped != '\n') {
                text.append(c).append(escaped);
            }
        }
        return text.toString();
    }

    private static int number(String inner, int from, int to, int base, int line) {
        try {
            int number = Integer.parseInt(inner.substring(from, Math.min(to, inner.length())), base);
            if (to <= inner.length() && Character.isValidCodePoint(number)) {
                return number;
            }
        } catch (NumberFormatException e) {
            // Reported below, like a truncated or out-of-range escape.
        }
        throw new UnknownConstruct(line, "an escape that is no character: \\" + inner.substring(from - 1));
    }
}
