package org.steelworks.ops.node.dashboard.page;

import java.util.List;
import org.steelworks.core.html.Html;

/**
 * An HTML table with a caption and column headings. Cells are HTML and are not escaped. On a narrow screen, each row
 * becomes a block that starts with its heading and its reason.
 */
public final class Table {
    private final Html html;
    private final List<String> headings;
    private final String emptyText;
    private final int reasonColumn;
    private int rows;
    private boolean labelled;

    /**
     * Opens the table.
     *
     * @param headings the column headings. The prefix {@code #} marks a numeric column, and {@code !} marks the reason
     *     column.
     * @param emptyText the text to show if there are no rows
     */
    public Table(Html html, String caption, List<String> headings, String emptyText) {
        this.html = html;
        this.headings = headings;
        this.emptyText = emptyText;
        int reason = -1;
        html.open("div", "class", "scroll", "tabindex", "0", "role", "region", "aria-label", caption);
        html.open("table").element("caption", caption).open("thead").open("tr");
        for (String heading : headings) {
            boolean numeric = heading.startsWith("#");
            boolean isReason = heading.startsWith("!");
            if (isReason) {
                reason = headings.indexOf(heading);
            }
            html.element("th", withoutMarker(heading), "scope", "col", "class", numeric ? "n" : null);
        }
        this.reasonColumn = reason;
        html.close("tr").close("thead").open("tbody");
    }

    private static String withoutMarker(String heading) {
        return heading.startsWith("#") || heading.startsWith("!") ? heading.substring(1) : heading;
    }

    /**
     * Labels each cell with its column, because a narrow screen hides the headings. Otherwise the page's script adds
     * the labels.
     */
    public Table labelled() {
        labelled = true;
        return this;
    }

    /** Adds a row. The first cell is the row's heading, and the prefix {@code #} marks a numeric cell. */
    public void row(String id, String... cells) {
        rows++;
        html.open("tr", "data-row", id);
        for (int i = 0; i < cells.length; i++) {
            boolean numeric = cells[i].startsWith("#");
            String cell = numeric ? cells[i].substring(1) : cells[i];
            String tag = i == 0 ? "th" : "td";
            boolean empty = cell.isEmpty() || cell.equals("–");
            String cssClass = (i == reasonColumn ? "why" : numeric ? "n" : "") + (empty ? " no" : "");
            html.open(
                            tag,
                            "scope",
                            i == 0 ? "row" : null,
                            "class",
                            cssClass.isEmpty() ? null : cssClass.strip(),
                            "data-label",
                            labelled ? withoutMarker(headings.get(i)) : null)
                    .raw(cell)
                    .close(tag);
        }
        html.close("tr");
    }

    /** Adds a row with one cell over all columns. */
    public void note(String cell) {
        html.open("tr").open("td", "colspan", Integer.toString(headings.size()), "class", "nothing");
        html.raw(cell).close("td").close("tr");
    }

    public void end() {
        if (rows == 0) {
            note(new Html().text(emptyText).toString());
        }
        html.close("tbody").close("table").close("div");
    }
}
