package org.steelworks.text;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Expands LaTeX macros that have no arguments. All {@code \newcommand} definitions are collected before any
 * {@code \def}. A redefinition replaces the value but keeps the macro's position in the order. Each macro is then
 * expanded in turn over the whole text, including the definitions.
 *
 * <p>Nested definitions can double the text with every line, so work and output size are limited.
 */
public final class MacroExpansion {
    private static final String COMMAND = "\\newcommand";
    private static final String DEFINITION = "\\def";

    /** The work limit, in passes through the whole text. Short texts get {@link #MIN_WORK_LIMIT} instead. */
    private static final int MAX_PASSES = 1024;

    private static final long MIN_WORK_LIMIT = 1 << 26;

    /** The output limit, as a multiple of the input length. Short texts get {@link #MIN_LENGTH_LIMIT} instead. */
    private static final int MAX_GROWTH = 16;

    private static final int MIN_LENGTH_LIMIT = 1 << 20;

    private MacroExpansion() {}

    /**
     * Returns the expanded text, or the same instance if nothing changes.
     *
     * @throws IllegalArgumentException if expansion would exceed the work or size limit
     */
    public static String expand(String text) {
        Map<String, String> macros = new LinkedHashMap<>();
        collect(text, COMMAND, macros);
        collect(text, DEFINITION, macros);
        String expanded = text;
        long workBudget = Math.max(MIN_WORK_LIMIT, (long) MAX_PASSES * text.length());
        int maxLength =
                (int) Math.min(Integer.MAX_VALUE >> 1, Math.max(MIN_LENGTH_LIMIT, (long) MAX_GROWTH * text.length()));
        for (Map.Entry<String, String> macro : macros.entrySet()) {
            workBudget -= expanded.length();
            if (workBudget < 0) {
                throw new IllegalArgumentException(
                        macros.size() + " macros in " + text.length() + " characters take too long to expand");
            }
            expanded = replace(expanded, macro.getKey(), macro.getValue(), maxLength);
        }
        return expanded;
    }

    private static void collect(String text, String keyword, Map<String, String> macros) {
        int lineFrom = 0;
        int lineEnd = -1;
        for (int at = text.indexOf(keyword); at >= 0; ) {
            int nameStart =
                    keyword.equals(COMMAND) ? commandName(text, at) : PythonText.skipSpace(text, at + keyword.length());
            int nameEnd = nameEnd(text, nameStart);
            int open = nameEnd < 0
                    ? -1
                    : keyword.equals(COMMAND) ? skipChar(text, nameEnd, '}') : PythonText.skipSpace(text, nameEnd);
            int valueStart = skipChar(text, open, '{');
            // Cache the end of the line, because one long line may contain many definitions.
            if (valueStart >= 0 && (valueStart < lineFrom || valueStart > lineEnd)) {
                int lineFeed = text.indexOf('\n', valueStart);
                lineFrom = valueStart;
                lineEnd = lineFeed < 0 ? text.length() : lineFeed;
            }
            // only the line's last character can close the value
            int valueEnd = lineEnd - 1;
            boolean defined = valueStart >= 0 && valueEnd >= valueStart && text.charAt(valueEnd) == '}';
            if (defined) {
                macros.put(text.substring(nameStart, nameEnd), text.substring(valueStart, valueEnd));
            }
            at = text.indexOf(keyword, defined ? valueEnd + 1 : at + 1);
        }
    }

    /** The index after a definition's optional star and opening brace, or -1 if there is no brace. */
    private static int commandName(String text, int at) {
        int brace = at + COMMAND.length();
        int star = skipChar(text, brace, '*');
        return skipChar(text, star < 0 ? brace : star, '{');
    }

    /** Returns {@code at + 1} if {@code c} is at that index, and otherwise -1. */
    private static int skipChar(String text, int at, char c) {
        return at >= 0 && at < text.length() && text.charAt(at) == c ? at + 1 : -1;
    }

    /**
     * Returns the end of the macro name at {@code start} (a backslash and at least one letter or digit), or -1 if there
     * is none.
     */
    private static int nameEnd(String text, int start) {
        int first = skipChar(text, start, '\\');
        int end = first;
        while (end >= 0 && end < text.length() && PythonCharacters.isAsciiLetterOrDigit(text.charAt(end))) {
            end++;
        }
        return end > first ? end : -1;
    }

    /**
     * Replaces each occurrence of the name that is followed by a non-alphanumeric character. An occurrence at the very
     * end of the text is kept.
     */
    private static String replace(String text, String name, String value, int maxLength) {
        StringBuilder out = null;
        int copied = 0;
        for (int at = text.indexOf(name); at >= 0; ) {
            int end = at + name.length();
            boolean isWholeName = end < text.length() && !PythonCharacters.isAsciiLetterOrDigit(text.charAt(end));
            if (isWholeName) {
                out = out == null ? new StringBuilder(text.length()) : out;
                if (out.length() + (long) (at - copied) + value.length() > maxLength) {
                    throw new IllegalArgumentException("its macros expand to more than " + maxLength + " characters");
                }
                out.append(text, copied, at).append(value);
                copied = end;
            }
            at = text.indexOf(name, isWholeName ? end + 1 : at + 1);
        }
        return out == null ? text : out.append(text, copied, text.length()).toString();
    }
}
