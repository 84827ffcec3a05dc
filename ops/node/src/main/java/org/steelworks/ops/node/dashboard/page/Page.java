package org.steelworks.ops.node.dashboard.page;

import java.util.List;

/**
 * One page of a long table.
 *
 * @param number the page number, starting at 1
 * @param pageCount the number of pages, at least 1
 * @param totalRows the total number of rows
 */
public record Page<T>(List<T> rows, int number, int pageCount, int totalRows) {
    /** Rows per page: about a screen and a half, and few enough to render twice a second. */
    public static final int ROWS = 25;

    /** Returns the requested page, or the last page if {@code requestedPage} is too large. */
    public static <T> Page<T> of(List<T> allRows, int requestedPage, int pageSize) {
        int pageCount = Math.max(1, (allRows.size() + pageSize - 1) / pageSize);
        int number = Math.min(requestedPage, pageCount);
        List<T> shown = allRows.subList((number - 1) * pageSize, Math.min(allRows.size(), number * pageSize));
        return new Page<>(List.copyOf(shown), number, pageCount, allRows.size());
    }
}
