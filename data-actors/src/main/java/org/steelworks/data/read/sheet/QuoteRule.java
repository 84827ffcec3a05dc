package org.steelworks.data.read.sheet;

/**
 * Decides whether a quotation mark at the start of a cell quotes the cell or belongs to its text. Many tab-separated
 * data sets quote nothing, so such a mark would otherwise swallow all rows up to the next one.
 *
 * @param width the number of cells in a row of the table
 */
record QuoteRule(char separator, int width) {
    /**
     * Returns true if the quoted reading is irregular, and every line that it would span is a whole row.
     *
     * @param text the characters after the mark
     * @param column the cell's index in its row
     * @param endsFile whether the file ends with this text
     */
    boolean isText(CharSequence text, int column, boolean endsFile) {
        int close = closingMark(text);
        if (close == text.length()) {
            // An open quote in the last row of a CSV file more likely means that the file is truncated.
            return wholeRows(text, close, column, endsFile) >= (separator == '\t' && endsFile ? 1 : 2);
        }
        if (!endsCell(text, close + 1)) {
            return wholeRows(text, close, column, endsFile) > 0;
        }
        if (separator != '\t') {
            return false;
        }
        // Commas are common inside quoted text, but the right number of tabs on each line is not.
        String cell = text.subSequence(0, close).toString();
        return cell.indexOf('\t') >= 0
                && !cell.contains("\"\"")
                && !cell.contains("\n\t")
                && wholeRows(text, close, column, endsFile) > 0;
    }

    private static int closingMark(CharSequence text) {
        int index = 0;
        while (index < text.length()) {
            boolean isMark = text.charAt(index) == '"';
            if (isMark && (index + 1 == text.length() || text.charAt(index + 1) != '"')) {
                return index;
            }
            index += isMark ? 2 : 1;
        }
        return text.length();
    }

    private boolean endsCell(CharSequence text, int from) {
        int index = from;
        while (index < text.length() && text.charAt(index) == ' ') {
            index++;
        }
        return index == text.length() || text.charAt(index) == separator || isLineBreak(text.charAt(index));
    }

    /** Counts the lines up to the one that contains {@code last}. Returns 0 if one of them has the wrong width. */
    private int wholeRows(CharSequence text, int last, int column, boolean endsFile) {
        int rows = 0;
        int cells = column + 1;
        boolean blank = false;
        for (int i = 0; i < text.length() + (endsFile ? 1 : 0); i++) {
            if (i < text.length() && !isLineBreak(text.charAt(i))) {
                cells += text.charAt(i) == separator ? 1 : 0;
                blank = false;
            } else if (!blank) {
                if (cells != width) {
                    return 0;
                }
                rows++;
                if (i >= last) {
                    break;
                }
                cells = 1;
                blank = true;
            }
        }
        return rows;
    }

    static boolean isLineBreak(char c) {
        return c == '\n' || c == '\r';
    }
}
