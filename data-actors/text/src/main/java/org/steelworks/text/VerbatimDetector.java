package org.steelworks.text;

import java.util.BitSet;

/**
 * Finds the code, formulas and tables in a text, whether marked up in Markdown or LaTeX or detected heuristically from
 * line shapes. A text that is mostly code is treated as a source file and selected entirely, including comments. In an
 * HTML page only explicitly marked regions count, because indentation and scripts are part of the markup. Runs in
 * linear time.
 */
public final class VerbatimDetector {
    /**
     * A source file has at least one statement per this many lines. The other lines are comments or merely indented.
     */
    private static final int LINES_PER_STATEMENT = 5;

    private static final int MIN_STATEMENTS = 3;

    private final String text;
    private final char[] chars;
    private final BitSet verbatimChars = new BitSet();
    private final InlineVerbatim inline;
    private final boolean isHtmlPage;

    /** The start offset of the current block of indented lines, or -1 outside a block. */
    private int blockFrom = -1;

    private int blockEnd;
    /** The number of non-prose lines in the current block, minus the number of prose lines. */
    private int blockBalance;

    private boolean blockFollowsText;
    private boolean afterCode;
    private int lines;
    private int statements;
    private int indented;

    private VerbatimDetector(String text) {
        this.text = text;
        chars = text.toCharArray();
        inline = new InlineVerbatim(text, chars, verbatimChars);
        isHtmlPage = looksLikeHtmlPage(text);
    }

    /** The positions of the characters that belong to code, formulas and tables. */
    public static BitSet of(String text) {
        return new VerbatimDetector(text).find();
    }

    private static boolean looksLikeHtmlPage(String text) {
        int first = PythonText.skipSpace(text, 0);
        if (!text.startsWith("<", first)) {
            return false;
        }
        return text.regionMatches(true, first, "<!doctype", 0, "<!doctype".length())
                || text.regionMatches(true, first, "<html", 0, "<html".length())
                || (HtmlTag.at(text, first) != null && text.stripTrailing().endsWith(">"));
    }

    private BitSet find() {
        int unfencedStart = 0;
        LineShape previousLine = null;
        for (int from = 0; from < chars.length; ) {
            int to = lineEnd(from);
            LineShape line = new LineShape(chars, from, to);
            if (opensFence(line, previousLine)) {
                endBlock();
                inline.mark(unfencedStart, from);
                to = markFence(line, to);
                unfencedStart = to;
                previousLine = null;
            } else {
                if (!isHtmlPage && !line.isBlank()) {
                    markLine(line, previousLine);
                }
                previousLine = line.isBlank() ? null : line;
            }
            from = to + 1;
        }
        endBlock();
        inline.mark(unfencedStart, chars.length);
        if (statements >= MIN_STATEMENTS
                && statements * LINES_PER_STATEMENT >= lines
                && 2 * (statements + indented) >= lines) {
            verbatimChars.set(0, text.stripTrailing().length());
        }
        return verbatimChars;
    }

    private int lineEnd(int from) {
        int lineFeed = text.indexOf('\n', from);
        return lineFeed < 0 ? chars.length : lineFeed;
    }

    /**
     * Returns whether the line opens a code fence. A row of tildes directly below text is a heading underline instead,
     * unless a language name follows it.
     */
    private boolean opensFence(LineShape line, LineShape previousLine) {
        return line.fenceLength() > 0 && (chars[line.start] == '`' || previousLine == null || !line.isHorizontalRule());
    }

    /** Returns the end of the closing line. A fence that is never closed ends with the text, as in CommonMark. */
    private int markFence(LineShape opening, int openingEnd) {
        int length = opening.fenceLength();
        int to = openingEnd;
        int end = opening.end;
        while (to < chars.length) {
            int from = to + 1;
            to = lineEnd(from);
            LineShape line = new LineShape(chars, from, to);
            end = line.isBlank() ? end : line.end;
            if (line.fenceLength() >= length
                    && line.fenceLength() == line.end - line.start
                    && chars[line.start] == chars[opening.start]) {
                break;
            }
        }
        verbatimChars.set(opening.from, end);
        return to;
    }

    /** @param previousLine the line directly above, or null if that is blank */
    private void markLine(LineShape line, LineShape previousLine) {
        lines++;
        boolean code = line.isCode() || continuesComment(line, previousLine);
        afterCode = code;
        boolean isHorizontalRule = line.isHorizontalRule();
        if (code || isHorizontalRule) {
            boolean commented = code && previousLine != null && chars[previousLine.start] == '#';
            verbatimChars.set(commented ? previousLine.from : line.from, line.end);
        }
        int columns = line.columnSignature();
        if (previousLine != null && (columns != 0 || isHorizontalRule)) {
            int above = previousLine.columnSignature();
            if (isHorizontalRule ? above != 0 : above == columns) {
                verbatimChars.set(previousLine.from, line.end);
            } else if (previousLine.isHorizontalRule()) {
                verbatimChars.set(line.from, line.end);
            }
        }
        statements += code ? 1 : 0;
        if (!line.isIndented()) {
            endBlock();
            return;
        }
        indented += code ? 0 : 1;
        if (blockFrom < 0) {
            blockFrom = line.from;
            blockBalance = 0;
            blockFollowsText = previousLine != null && !previousLine.isCode();
        }
        blockEnd = line.end;
        boolean markup = blockFollowsText && chars[line.start] == '<';
        blockBalance += !code && (markup || line.isSentence()) ? -1 : 1;
    }

    /**
     * Returns whether the line is a comment in code. A leading star or hash counts only after a code line, because
     * elsewhere it starts a list item or heading.
     */
    private boolean continuesComment(LineShape line, LineShape previousLine) {
        if (previousLine == null) {
            return false;
        }
        char mark = chars[line.start];
        char above = chars[previousLine.start];
        if (mark == '*') {
            return afterCode && line.start > line.from && (above == '*' || above == '/');
        }
        return mark == '#' && afterCode;
    }

    /** Indented lines are code unless half of them are sentences. */
    private void endBlock() {
        if (blockFrom >= 0 && blockBalance > 0) {
            verbatimChars.set(blockFrom, blockEnd);
        }
        blockFrom = -1;
    }
}
