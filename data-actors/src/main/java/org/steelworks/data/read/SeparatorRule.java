package org.steelworks.data.read;

import java.util.HashMap;
import java.util.Map;

/** What stands between the cells of a text table: the mark of which most rows have equally many outside quotation marks. */
final class SeparatorRule {
    private static final String MARKS = ",;\t|";
    private static final int ROWS = 50;

    private SeparatorRule() {}

    static char of(String start) {
        if (start.regionMatches(true, 0, "sep=", 0, 4) && start.length() > 4) {
            return start.charAt(4);
        }
        char best = ',';
        int mostRows = 0;
        for (int i = 0; i < MARKS.length(); i++) {
            char mark = MARKS.charAt(i);
            int rows = alike(start, mark);
            if (rows > mostRows) {
                best = mark;
                mostRows = rows;
            }
        }
        return best;
    }

    /** Rows that have the mark, and equally often. */
    private static int alike(String start, char mark) {
        Map<Integer, Integer> rowsByCount = new HashMap<>();
        boolean quoted = false;
        int count = 0;
        int rows = 0;
        for (int i = 0; i < start.length() && rows < ROWS; i++) {
            char c = start.charAt(i);
            if (c == '"') {
                quoted = !quoted;
            } else if (!quoted && c == mark) {
                count++;
            } else if (!quoted && c == '\n') {
                rowsByCount.merge(count, 1, Integer::sum);
                count = 0;
                rows++;
            }
        }
        if (count > 0) {
            rowsByCount.merge(count, 1, Integer::sum);
        }
        rowsByCount.remove(0);
        return rowsByCount.values().stream().mapToInt(Integer::intValue).max().orElse(0);
    }
}
