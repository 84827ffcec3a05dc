package org.steelworks.text;

import java.util.Locale;

/**
 * A candidate HTML tag in plain text, parsed without regard to its matching tag.
 *
 * @param name the lowercase element name
 * @param closes whether it is {@code </name>}
 * @param described whether an attribute has a value, which rules out a mathematical comparison
 * @param end the index after its {@code >}
 */
record HtmlTag(String name, boolean closes, boolean described, int end) {
    private static final int LONGEST_NAME = 20;
    private static final int MOST_ATTRIBUTES = 100;
    private static final int NONE = -1;

    /** Parses the tag whose {@code <} is at index {@code at}. Returns null if it is not a tag of a known element. */
    static HtmlTag at(String text, int at) {
        boolean closes = charAt(text, at + 1) == '/';
        int start = at + (closes ? 2 : 1);
        int i = start;
        while (i - start <= LONGEST_NAME && PythonCharacters.isAsciiLetterOrDigit(charAt(text, i))) {
            i++;
        }
        String name = text.substring(start, i).toLowerCase(Locale.ROOT);
        if (!HtmlNames.ALL.contains(name)) {
            return null;
        }
        boolean described = false;
        for (int attributes = 0; attributes <= MOST_ATTRIBUTES; attributes++) {
            int next = behindBlanks(text, i);
            int close = charAt(text, next) == '/' ? next + 1 : next;
            if (charAt(text, close) == '>') {
                return new HtmlTag(name, closes, described, close + 1);
            }
            int key = behindKey(text, next);
            if (closes || next == i || key == next) {
                return null;
            }
            int equals = behindBlanks(text, key);
            boolean valued = charAt(text, equals) == '=';
            i = valued ? behindValue(text, behindBlanks(text, equals + 1)) : key;
            if (i == NONE
                    || (!valued
                            && !HtmlNames.SWITCHES.contains(
                                    text.substring(next, key).toLowerCase(Locale.ROOT)))) {
                return null;
            }
            described |= valued;
        }
        return null;
    }

    private static int behindKey(String text, int from) {
        int i = from;
        while (PythonCharacters.isAsciiLetterOrDigit(charAt(text, i))
                || (i > from && "-_:.".indexOf(charAt(text, i)) >= 0)) {
            i++;
        }
        return i;
    }

    private static int behindValue(String text, int from) {
        char quote = charAt(text, from);
        if (quote == '"' || quote == '\'') {
            int end = text.indexOf(quote, from + 1);
            return end < 0 ? NONE : end + 1;
        }
        int i = from;
        while (i < text.length() && text.charAt(i) > ' ' && "\"'<>=`".indexOf(text.charAt(i)) < 0) {
            i++;
        }
        return i == from ? NONE : i;
    }

    private static int behindBlanks(String text, int from) {
        int i = from;
        while (i < text.length() && text.charAt(i) <= ' ') {
            i++;
        }
        return i;
    }

    /** Returns NUL past the end of the text. */
    private static char charAt(String text, int at) {
        return at < text.length() ? text.charAt(at) : 0;
    }
}
