package org.steelworks.text;

import java.util.List;

/** Classifies a single line, without context, as a sentence, code, a table row or a horizontal rule. */
final class LineShape {
    /** A longer line is a paragraph or minified output, even if it contains an equation or ends with a brace. */
    private static final int MAX_CODE_LINE_CHARS = 300;

    private static final int SENTENCE_WORDS = 8;
    private static final int SENTENCE_IDEOGRAPHS = 16;
    private static final char FIRST_IDEOGRAPH = 0x2E80;
    private static final String SENTENCE_MARKS = ".!?\u3002\uFF01\uFF1F\u201D\u2026";
    private static final String RULE_CHARACTERS = "-=+|:~*_#^ \t";
    private static final List<String> CODE_STARTS = List.of(
            "//",
            "/*",
            "*/",
            "#!",
            "#include",
            "#define",
            "$ ",
            ">>> ",
            "import ",
            "def ",
            "return ",
            "curl ",
            "wget ",
            "git ",
            "pip ",
            "ssh ",
            "sudo ");

    /**
     * The row types that {@link #columnSignature} encodes. For comma-separated and numeric rows, the comma or word count is
     * added to the constant.
     */
    private static final int SEPARATED = 1;

    private static final int COMMAS = 1 << 28;
    private static final int NUMBERS = 1 << 29;

    private final char[] text;
    /** The start of the line. */
    final int from;
    /** The first character that is not blank. */
    final int start;
    /** The position after the last character that is not blank. */
    final int end;

    private int letters;
    private int ideographs;
    private int words = 1;
    private int numbers;
    private int wideGaps;
    private int commas;
    private boolean hasColumnSeparator;
    private boolean hasFunctionCall;
    private boolean hasEquation;
    private boolean hasJsonKey;

    /** @param to the end of the line, without its line feed */
    LineShape(char[] text, int from, int to) {
        this.text = text;
        this.from = from;
        int first = from;
        int last = to;
        while (first < last && text[first] <= ' ') {
            first++;
        }
        while (last > first && text[last - 1] <= ' ') {
            last--;
        }
        start = first;
        end = last;
        count();
    }

    private void count() {
        numbers = isNumber(start) ? 1 : 0;
        for (int i = start; i < end; i++) {
            char c = text[i];
            if (c >= 0x80) {
                if (PythonCharacters.ALPHANUMERIC.contains(c)) {
                    letters++;
                    ideographs += c >= FIRST_IDEOGRAPH ? 1 : 0;
                } else if (c == '\u2502' || c == '\u2503' || c == '\u2551') {
                    // the vertical lines of box drawing
                    hasColumnSeparator = true;
                }
            } else if (isAlphanumeric(c)) {
                letters++;
            } else {
                countSymbol(c, i);
            }
        }
    }

    private void countSymbol(char c, int i) {
        char before = at(i - 1);
        char after = at(i + 1);
        switch (c) {
            case ' ' -> {
                if (after != ' ') {
                    words++;
                    numbers += isNumber(i + 1) ? 1 : 0;
                    wideGaps += before == ' ' && SENTENCE_MARKS.indexOf(at(i - 2)) < 0 ? 1 : 0;
                }
            }
            case '\t' -> hasColumnSeparator = true;
            case '|' -> hasColumnSeparator |= i == start || (before == ' ' && after == ' ');
            case ',', ';' -> commas += after > ' ' && after < 0x80 ? 1 : 0;
            case '(' -> hasFunctionCall |= isAlphanumeric(before);
            case ':' -> hasJsonKey |= before == '"' && (text[start] == '"' || text[start] == '{');
            case '=' -> hasEquation |= isEquation(i, before, after);
            default -> {}
        }
    }

    /** Whether an equals sign is between spaces or between numbers. This excludes those in URLs and HTML attributes. */
    private boolean isEquation(int i, char before, char after) {
        if (after == ' ') {
            return before == ' ' || ("=!<>+-*/:".indexOf(before) >= 0 && at(i - 2) == ' ');
        }
        if (!(isDigit(before) || before == ')') || !isNumber(i + 1)) {
            return false;
        }
        int operand = i - 1;
        while (isDigit(at(operand))) {
            operand--;
        }
        return !PythonCharacters.isAsciiLetter(at(operand));
    }

    private char at(int i) {
        return i >= start && i < end ? text[i] : 0;
    }

    private boolean isNumber(int i) {
        return isDigit(at(i)) || (at(i) == '-' && isDigit(at(i + 1)));
    }

    private static boolean isDigit(char c) {
        return c >= '0' && c <= '9';
    }

    static boolean isAlphanumeric(char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    }

    boolean isBlank() {
        return start == end;
    }

    boolean isIndented() {
        return !isBlank() && (start - from >= 2 || text[from] == '\t');
    }

    boolean isSentence() {
        return words >= SENTENCE_WORDS
                || ideographs >= SENTENCE_IDEOGRAPHS
                || (SENTENCE_MARKS.indexOf(at(end - 1)) >= 0 && (words > 2 || ideographs > 2));
    }

    /** Whether the line underlines a heading or draws the border of a table. */
    boolean isHorizontalRule() {
        if (letters > 0 || end - start < 3 || end - start > MAX_CODE_LINE_CHARS) {
            return false;
        }
        for (int i = start; i < end; i++) {
            boolean boxDrawing = text[i] >= 0x2500 && text[i] < 0x2580;
            if (!boxDrawing && RULE_CHARACTERS.indexOf(text[i]) < 0) {
                return false;
            }
        }
        return true;
    }

    /** Whether the line is a statement, a command or an equation. */
    boolean isCode() {
        if (isBlank() || end - start > MAX_CODE_LINE_CHARS || text[start] == '<') {
            return false;
        }
        if (letters == 0) {
            return end - start <= 4 && "{}[]()/#".indexOf(text[start]) >= 0;
        }
        return hasEquation || hasJsonKey || endsLikeCode() || startsLikeCode();
    }

    private boolean endsLikeCode() {
        char last = text[end - 1];
        return switch (last) {
            case '{', '}', '(', '[', '\\' -> true;
            case ';' -> hasFunctionCall || (!isSentence() && !endsWithCharacterReference());
            case ')' -> hasFunctionCall && ideographs < SENTENCE_IDEOGRAPHS;
            case ',', ':' -> hasFunctionCall && at(end - 2) == ')';
            default -> false;
        };
    }

    private boolean endsWithCharacterReference() {
        int i = end - 2;
        while (isAlphanumeric(at(i)) || at(i) == '#') {
            i--;
        }
        return at(i) == '&';
    }

    private boolean startsLikeCode() {
        char first = text[start];
        if (first >= 0x80) {
            return false;
        }
        int identifierEnd = start;
        while (isAlphanumeric(at(identifierEnd)) || at(identifierEnd) == '_' || at(identifierEnd) == '.') {
            identifierEnd++;
        }
        if ((identifierEnd > start && at(identifierEnd) == '=')
                || (first == '\\' && PythonCharacters.isAsciiLetter(at(start + 1)))) {
            return true;
        }
        for (String prefix : CODE_STARTS) {
            int matched = 0;
            while (matched < prefix.length() && at(start + matched) == prefix.charAt(matched)) {
                matched++;
            }
            if (matched == prefix.length()) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns a signature of the line's column layout, or 0 if it does not look like a table row. Adjacent lines with
     * the same signature form a table.
     */
    int columnSignature() {
        if (hasColumnSeparator || wideGaps >= 2) {
            return letters > 0 ? SEPARATED : 0;
        }
        if (commas >= words) {
            return COMMAS + commas;
        }
        return words > 1 && 2 * numbers >= words && ideographs < SENTENCE_IDEOGRAPHS ? NUMBERS + words : 0;
    }

    /** The number of backticks or tildes at the start of the line, if they can be a Markdown fence; otherwise 0. */
    int fenceLength() {
        char mark = at(start);
        if (mark != '`' && mark != '~') {
            return 0;
        }
        int after = start;
        while (at(after) == mark) {
            after++;
        }
        for (int i = after; i < end; i++) {
            if (text[i] == mark) {
                return 0;
            }
        }
        return after - start >= 3 ? after - start : 0;
    }
}
