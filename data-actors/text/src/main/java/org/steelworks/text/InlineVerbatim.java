package org.steelworks.text;

import java.util.BitSet;

/** Marks Markdown's code spans and LaTeX's formulas. Each closing delimiter is searched in one pass over the text. */
final class InlineVerbatim {
    /** A delimiter that is not closed within this many characters is ordinary text. */
    private static final int MAX_DISPLAY_CHARS = 4000;

    private static final int MAX_INLINE_CHARS = 400;

    private enum ClosingDelimiter {
        BACKTICK("`"),
        BACKTICKS("``"),
        DOLLAR("$"),
        DOLLARS("$$"),
        PARENTHESIS("\\)"),
        BRACKET("\\]"),
        ENVIRONMENT("\\end{"),
        LINE("\n"),
        END_TAG("</");

        private final String text;

        ClosingDelimiter(String text) {
            this.text = text;
        }
    }

    private static final int CLOSERS = ClosingDelimiter.values().length;

    private final String text;
    private final char[] chars;
    private final BitSet verbatimChars;
    /** The cached position of each closing delimiter's next occurrence, or the text length if there is none. */
    private final int[] next = new int[CLOSERS];

    InlineVerbatim(String text, char[] chars, BitSet verbatimChars) {
        this.text = text;
        this.chars = chars;
        this.verbatimChars = verbatimChars;
    }

    /** Marks the spans within {@code [from, to)}. Calls must follow the order of the text. */
    void mark(int from, int to) {
        for (int i = from; i < to; i++) {
            char c = chars[i];
            if (c != '`' && c != '$' && c != '\\') {
                continue;
            }
            int runLength = 1;
            while (c != '\\' && at(i + runLength) == c) {
                runLength++;
            }
            int end =
                    c == '`' ? codeSpanEnd(i, runLength) : c == '$' ? dollarMathEnd(i, runLength) : backslashMathEnd(i);
            if (end > i && end <= to) {
                verbatimChars.set(i, end);
                i = end - 1;
            } else {
                // a backslash escapes the next character
                i += c == '\\' ? 1 : runLength - 1;
            }
        }
    }

    private int codeSpanEnd(int i, int runLength) {
        int end = runLength > 2
                ? -1
                : inlineSpanEnd(runLength == 1 ? ClosingDelimiter.BACKTICK : ClosingDelimiter.BACKTICKS, i + runLength);
        return LineShape.isAlphanumeric(at(i - 1)) ? -1 : end;
    }

    /**
     * Pandoc's rule distinguishes a formula from two prices: no space on the inner side of either dollar sign, and no
     * digit after the second.
     */
    private int dollarMathEnd(int i, int runLength) {
        if (runLength > 1) {
            int end = runLength == 2 ? displaySpanEnd(ClosingDelimiter.DOLLARS, i + runLength) : -1;
            return at(end) == '$' ? -1 : end;
        }
        int end = inlineSpanEnd(ClosingDelimiter.DOLLAR, i + 1);
        boolean formula = end > 0
                && at(i + 1) > ' '
                && at(end - 2) > ' '
                && !LineShape.isAlphanumeric(at(i - 1))
                && !Character.isDigit(at(end))
                && next(ClosingDelimiter.END_TAG, i + 1) >= end;
        return formula ? end : -1;
    }

    private int backslashMathEnd(int i) {
        return switch (at(i + 1)) {
            case '(' -> inlineSpanEnd(ClosingDelimiter.PARENTHESIS, i + 2);
            case '[' -> displaySpanEnd(ClosingDelimiter.BRACKET, i + 2);
            default -> text.startsWith("begin{", i + 1) ? displaySpanEnd(ClosingDelimiter.ENVIRONMENT, i + 2) : -1;
        };
    }

    /** The position after the closer, if that is in the same line; otherwise -1. */
    private int inlineSpanEnd(ClosingDelimiter closer, int from) {
        int at = next(closer, from);
        return at < next(ClosingDelimiter.LINE, from) && at - from <= MAX_INLINE_CHARS ? at + closer.text.length() : -1;
    }

    private int displaySpanEnd(ClosingDelimiter closer, int from) {
        int at = next(closer, from);
        return at < chars.length && at - from <= MAX_DISPLAY_CHARS ? at + closer.text.length() : -1;
    }

    private int next(ClosingDelimiter closer, int from) {
        int k = closer.ordinal();
        if (next[k] < from) {
            int at = text.indexOf(closer.text, from);
            next[k] = at < 0 ? chars.length : at;
        }
        return next[k];
    }

    private char at(int i) {
        return i >= 0 && i < chars.length ? chars[i] : 0;
    }
}
