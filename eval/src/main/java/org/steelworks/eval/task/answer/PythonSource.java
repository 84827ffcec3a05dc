package org.steelworks.eval.task.answer;

import java.util.regex.Pattern;

/** Patterns for Python source code. Python has more whitespace and line-end characters than Java. */
public final class PythonSource {
    /** White space, for use inside the brackets of a pattern. */
    public static final String SPACE =
            "\\t-\\r\\x1c-\\x20\\x85\\xa0\\u1680\\u2000-\\u200a\\u2028\\u2029\\u202f\\u205f\\u3000";

    private static final Pattern LINE_WITH_TEXT =
            Pattern.compile("(?:(?<=[\\n\\x0b\\f\\x1c-\\x1e\\x85\\u2028\\u2029])|(?<=\\r)(?!\\n)|\\A)"
                    + "(?=[\\t \\x1f\\xa0\\u1680\\u2000-\\u200a\\u202f\\u205f\\u3000]*[^" + SPACE + "])");

    private PythonSource() {}

    /** Prefixes each non-blank line. */
    static String indent(String text, String prefix) {
        return LINE_WITH_TEXT.matcher(text).replaceAll(prefix);
    }
}
