package org.steelworks.text.html;

import java.util.List;

/**
 * The insertion modes for table cells and captions. Each mode's method returns whether the token must be reprocessed.
 */
record CellRules(Tree tree, TreeBuilder rules) {
    private static final List<String> CELLS = List.of("td", "th");

    boolean inCaption(HtmlToken token) {
        return switch (token.name()) {
            case "caption" -> leaveCaption() && !token.isClosing();
            case "table" -> token.isClosing() ? leaveCaption() : rules.inBody(token);
            case "col", "colgroup", "tbody", "td", "tfoot", "th", "thead", "tr" -> !token.isClosing() && leaveCaption();
            case "body", "html" -> !token.isClosing() && rules.inBody(token);
            default -> rules.inBody(token);
        };
    }

    private boolean leaveCaption() {
        if (tree.open.inScope("caption", Categories.TABLE_SCOPE) == null) {
            return false;
        }
        tree.closeImplied();
        tree.open.popThrough("caption");
        tree.formatting.clearToMark();
        tree.mode = Mode.IN_TABLE;
        return true;
    }

    boolean inCell(HtmlToken token) {
        return token.isClosing() ? inCellEnd(token) : inCellStart(token);
    }

    private boolean inCellEnd(HtmlToken token) {
        return switch (token.name()) {
            case "td", "th" -> {
                if (tree.open.inScope(token.name(), Categories.TABLE_SCOPE) != null) {
                    leaveCell(token.name());
                }
                yield false;
            }
            case "body", "caption", "col", "colgroup", "html" -> false;
            case "table", "tbody", "tfoot", "thead", "tr" ->
                tree.open.inScope(token.name(), Categories.TABLE_SCOPE) != null && leaveCell();
            default -> rules.inTable(token);
        };
    }

    private boolean inCellStart(HtmlToken token) {
        return switch (token.name()) {
            case "caption", "col", "colgroup", "tbody", "td", "tfoot", "th", "thead", "tr" -> leaveCell();
            default -> rules.inBody(token);
        };
    }

    /** Closes the open cell, and returns whether there was one. */
    private boolean leaveCell() {
        for (String name : CELLS) {
            if (tree.open.inScope(name, Categories.TABLE_SCOPE) != null) {
                leaveCell(name);
                return true;
            }
        }
        return false;
    }

    private void leaveCell(String name) {
        tree.closeImplied();
        tree.open.popThrough(name);
        tree.formatting.clearToMark();
        tree.mode = Mode.IN_ROW;
    }
}
