package org.steelworks.text;

/**
 * Removes the copyright header from source code. The first C block comment is removed if it contains "copyright". If
 * there is no block comment, all leading empty lines and line comments are removed.
 */
public final class CopyrightHeader {
    private static final String WORD = "copyright";

    private CopyrightHeader() {}

    /** Returns the text without its header, or the same instance if nothing changes. */
    public static String remove(String text) {
        int open = text.indexOf("/*");
        int close = open < 0 ? -1 : text.indexOf("*/", open + 2);
        if (close >= 0) {
            int end = close + 2;
            return containsCopyright(text, open, end) ? text.substring(0, open) + text.substring(end) : text;
        }
        int start = 0;
        while (!text.isEmpty() && start <= text.length() && isSkipped(text, start)) {
            int lineFeed = text.indexOf('\n', start);
            if (lineFeed < 0) {
                return "";
            }
            start = lineFeed + 1;
        }
        return start == 0 ? text : text.substring(start);
    }

    private static boolean isSkipped(String text, int at) {
        return at == text.length()
                || text.charAt(at) == '\n'
                || text.charAt(at) == '#'
                || text.startsWith("//", at)
                || text.startsWith("--", at);
    }

    private static boolean containsCopyright(String text, int from, int to) {
        for (int i = from; i + WORD.length() <= to; i++) {
            int matched = 0;
            while (matched < WORD.length() && folded(text.charAt(i + matched)) == WORD.charAt(matched)) {
                matched++;
            }
            if (matched == WORD.length()) {
                return true;
            }
        }
        return false;
    }

    /** Folds case like Python's {@code re.IGNORECASE}, in which the dotted capital I and the dotless i also match i. */
    private static char folded(char c) {
        if (c >= 'A' && c <= 'Z') {
            return (char) (c + 'a' - 'A');
        }
        return c == '\u0130' || c == '\u0131' ? 'i' : c;
    }
}
