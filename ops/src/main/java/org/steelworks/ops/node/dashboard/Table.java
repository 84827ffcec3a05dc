package org.steelworks.ops.node.dashboard;

import java.util.List;
import org.steelworks.core.html.Html;

/**
 * A table with a caption and column headings; cells are finished pieces of HTML. On a narrow screen each row is a block
 * that begins with its heading and its reason.
 */
final class Table {
    private final Html html;
    private final List<String> headings;
    private final String nothing;
    private final int why;
    private int rows;
    private boolean labelled;

    /**
     * A table; {@code nothing} stands in its only row where it has none. Numeric headings begin with {@code #}, the one of
     * the column that says why begins with {@code !}.
     */
    Table(Html html, String caption, List<String> headings, String nothing) {
        this.html = html;
        this.headings = headings;
        this.nothing = nothing;
        int reason = -1;
        html.open("div", "class", "scroll", "tabindex", "0", "role", "region", "aria-label", caption);
        html.open("table").element("caption", caption).open("thead").open("tr");
        for (String heading : headings) {
            boolean numeric = heading.startsWith("#");
            boolean says = heading.startsWith("!");
            if (says) {
                reason = headings.indexOf(heading);
            }
            html.element("th", plain(heading), "scope", "col", "class", numeric ? "n" : null);
        }
        this.why = reason;
        html.close("tr").close("thead").open("tbody");
    }

    private static String plain(String heading) {
        return heading.startsWith("#") || heading.startsWith("!") ? heading.substring(1) : heading;
    }

    /** Each cell names its column, which on other pages a script does: a narrow screen shows no headings. */
    Table labelled() {
        labelled = true;
        return this;
    }

    /** A row; cells that begin with {@code #} are numbers. The first one heads the row. */
    void row(String id, String... cells) {
        rows++;
        html.open("tr", "data-row", id);
        for (int i = 0; i < cells.length; i++) {
            boolean numeric = cells[i].startsWith("#");
            String cell = numeric ? cells[i].substring(1) : cells[i];
            String tag = i == 0 ? "th" : "td";
            boolean empty = cell.isEmpty() || cell.equals("–");
            String kind = (i == why ? "why" : numeric ? "n" : "") + (empty ? " no" : "");
            html.open(
                            tag,
                            "scope",
                            i == 0 ? "row" : null,
                            "class",
                            kind.isEmpty() ? null : kind.strip(),
                            "data-label",
                            labelled ? plain(headings.get(i)) : null)
                    .piece(cell)
                    .close(tag);
        }
        html.close("tr");
    }

    void end() {
        if (rows == 0) {
            html.open("tr").element("td", nothing, "colspan", Integer.toString(headings.size()), "class", "nothing");
            html.close("tr");
        }
        html.close("tbody").close("table").close("div");
    }
}
