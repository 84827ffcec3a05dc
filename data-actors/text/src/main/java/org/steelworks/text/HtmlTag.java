package org.steelworks.text;

import java.util.Locale;

/**
 * A candidate HTML tag in plain text, parsed without regard to its matching tag.
 *
 * @param name the lowercase element name
 * @param isClosingTag whether it is {@code </name>}
 * @param hasAttributeValue whether an attribute has a value, which rules out a mathematical comparison
 * @param end the index after its {@code >}
 */
record HtmlTag(String name, boolean isClosingTag, boolean hasAttributeValue, int end) {
    private static final int MAX_NAME_LENGTH = 20;
    private static final int MAX_ATTRIBUTES = 100;
    private static final int NONE = -1;

    /** Parses the tag whose {@code <} is at index {@code at}. Returns null if it is not a tag of a known element. */
    static HtmlTag at(String text, int at) {
        boolean isClosingTag = charAt(text, at + 1) == '/';
        int start = at + (isClosingTag ? 2 : 1);
        int i = start;
        while (i - start <= MAX_NAME_LENGTH && PythonCharacters.isAsciiLetterOrDigit(charAt(text, i))) {
            i++;
        }
        String name = text.substring(start, i).toLowerCase(Locale.ROOT);
        if (!HtmlNames.ALL.contains(name)) {
            return null;
        }
        boolean hasAttributeValue = false;
        for (int attributes = 0; attributes <= MAX_ATTRIBUTES; attributes++) {
            int next = skipWhitespace(text, i);
            int close = charAt(text, next) == '/' ? next + 1 : next;
            if (charAt(text, close) == '>') {
                return new HtmlTag(name, isClosingTag, hasAttributeValue, close + 1);
            }
            int keyEnd = skipKey(text, next);
            if (isClosingTag || next == i || keyEnd == next) {
                return null;
            }
            int equals = skipWhitespace(text, keyEnd);
            boolean hasValue = charAt(text, equals) == '=';
            i = hasValue ? skipValue(text, skipWhitespace(text, equals + 1)) : keyEnd;
            if (i == NONE
                    || (!hasValue
                            && !HtmlNames.BOOLEAN_ATTRIBUTES.contains(
                                    text.substring(next, keyEnd).toLowerCase(Locale.ROOT)))) {
                return null;
            }
            hasAttributeValue |= hasValue;
        }
        return null;
    }

    private static int skipKey(String text, int from) {
        int i = from;
        while (PythonCharacters.isAsciiLetterOrDigit(charAt(text, i))
                || (i > from && "-_:.".indexOf(charAt(text, i)) >= 0)) {
            i++;
        }
        return i;
    }

    private static int skipValue(String text, int from) {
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

    private static int skipWhitespace(String text, int from) {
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
