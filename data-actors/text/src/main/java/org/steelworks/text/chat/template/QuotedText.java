package org.steelworks.text.chat.template;

import org.steelworks.text.chat.template.value.UnknownConstruct;

/** Decodes the Python escape sequences in a string literal. */
final class QuotedText {
    private static final String ESCAPE_LETTERS = "\\'\"abfnrtv";
    private static final String ESCAPE_VALUES = "\\'\"\u0007\b\f\n\r\t\u000B";

    private QuotedText() {}

    /** @param inner the text between the quotes */
    static String read(String inner, int line) {
        StringBuilder text = new StringBuilder();
        int at = 0;
        while (at < inner.length()) {
            char c = inner.charAt(at++);
            if (c != '\\') {
                text.append(c);
                continue;
            }
            char escaped = inner.charAt(at++);
            int escapeIndex = ESCAPE_LETTERS.indexOf(escaped);
            int hexKind = "xuU".indexOf(escaped);
            if (escapeIndex >= 0) {
                text.append(ESCAPE_VALUES.charAt(escapeIndex));
            } else if (hexKind >= 0) {
                int end = at + (2 << hexKind);
                text.appendCodePoint(number(inner, at, end, 16, line));
                at = end;
            } else if (Character.digit(escaped, 8) >= 0) {
                int end = at;
                while (end < inner.length() && end < at + 2 && Character.digit(inner.charAt(end), 8) >= 0) {
                    end++;
                }
                text.appendCodePoint(number(inner, at - 1, end, 8, line));
                at = end;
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
