package org.steelworks.ops.node.dashboard;

import java.util.List;

/**
 * The rows of a long table that are shown at once.
 *
 * @param number from 1
 * @param pages at least 1
 * @param all rows on all pages
 */
record Page<T>(List<T> rows, int number, int pages, int all) {
    /** About a screen and a half, and small enough to be drawn anew twice a second. */
    static final int ROWS = 25;

    /** The last page where {@code asked} is behind it. */
    static <T> Page<T> of(List<T> all, int asked, int rows) {
        int pages = Math.max(1, (all.size() + rows - 1) / rows);
        int number = Math.min(asked, pages);
        List<T> shown = all.subList((number - 1) * rows, Math.min(all.size(), number * rows));
        return new Page<>(List.copyOf(shown), number, pages, all.size());
    }
}
