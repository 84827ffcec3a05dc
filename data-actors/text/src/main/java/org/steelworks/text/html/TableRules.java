package org.steelworks.text.html;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The insertion modes inside a table but outside its cells. Each mode's method returns whether the token must be
 * reprocessed.
 */
final class TableRules {
    private static final Set<String> BODIES = Set.of("tbody", "tfoot", "thead");
    private static final Set<String> TABLE_CONTEXT = Set.of("table", "template", "html");
    private static final Set<String> BODY_CONTEXT = Set.of("tbody", "tfoot", "thead", "template", "html");
    private static final Set<String> ROW_CONTEXT = Set.of("tr", "template", "html");

    private final Tree tree;
    private final TreeBuilder rules;
    private final List<HtmlToken> pendingText = new ArrayList<>();

    TableRules(Tree tree, TreeBuilder rules) {
        this.tree = tree;
        this.rules = rules;
    }

    boolean inTable(HtmlToken token) {
        return token.isClosing() ? inTableEnd(token) : inTableStart(token);
    }

    private boolean inTableEnd(HtmlToken token) {
        switch (token.name()) {
            case "table" -> closeTable();
            case "body", "caption", "col", "colgroup", "html", "tbody", "td", "tfoot", "th", "thead", "tr" -> {}
            case "template" -> {
                return rules.inHead(token);
            }
            default -> fosterParent(token);
        }
        return false;
    }

    private boolean inTableStart(HtmlToken token) {
        switch (token.name()) {
            case HtmlToken.TEXT -> {
                if (tree.isTablePart(tree.open.current())) {
                    pendingText.clear();
                    tree.originalMode = tree.mode;
                    tree.mode = Mode.IN_TABLE_TEXT;
                    return true;
                }
                fosterParent(token);
            }
            case HtmlToken.COMMENT -> tree.insertComment();
            case HtmlToken.DOCTYPE -> {}
            case "caption" -> {
                enter(token, Mode.IN_CAPTION);
                tree.formatting.pushMarker();
            }
            case "colgroup" -> enter(token, Mode.IN_COLUMN_GROUP);
            case "col" -> {
                return enter("colgroup", Mode.IN_COLUMN_GROUP);
            }
            case "tbody", "tfoot", "thead" -> enter(token, Mode.IN_TABLE_BODY);
            case "td", "th", "tr" -> {
                return enter("tbody", Mode.IN_TABLE_BODY);
            }
            case "table" -> {
                return closeTable();
            }
            case "style", "script", "template" -> {
                return rules.inHead(token);
            }
            case "input" -> {
                if ("hidden".equalsIgnoreCase(token.attribute("type"))) {
                    tree.insertAndPop(token);
                } else {
                    fosterParent(token);
                }
            }
            case "form" -> {
                if (tree.form == null && tree.open.last("template") == null) {
                    tree.form = tree.insert(token);
                    tree.open.pop();
                }
            }
            case HtmlToken.END -> {
                return rules.inBody(token);
            }
            default -> fosterParent(token);
        }
        return false;
    }

    private boolean closeTable() {
        Element table = tree.open.inScope("table", Categories.TABLE_SCOPE);
        if (table != null) {
            tree.open.popThrough(table);
            tree.resetMode();
        }
        return table != null;
    }

    private void enter(HtmlToken token, Mode mode) {
        tree.open.popTo(TABLE_CONTEXT);
        tree.insert(token);
        tree.mode = mode;
    }

    private boolean enter(String name, Mode mode) {
        tree.open.popTo(TABLE_CONTEXT);
        tree.insert(name);
        tree.mode = mode;
        return true;
    }

    /** Foster parenting: content that is not allowed in a table is inserted before it. */
    private void fosterParent(HtmlToken token) {
        tree.fosterParenting = true;
        rules.inBody(token);
        tree.fosterParenting = false;
    }

    /** Buffers consecutive text. It stays in the table only if all of it is whitespace. */
    boolean inTableText(HtmlToken token) {
        if (token.isText()) {
            if (token.hasNul()) {
                token.text().dropNuls();
            }
            if (!token.hasNul() || !token.text().isEmpty()) {
                pendingText.add(token);
            }
            return false;
        }
        boolean allBlank = pendingText.stream().allMatch(HtmlToken::isBlank);
        for (HtmlToken text : pendingText) {
            if (allBlank) {
                tree.insertText(text.text());
            } else {
                fosterParent(text);
            }
        }
        tree.mode = tree.originalMode;
        return true;
    }

    boolean inColumnGroup(HtmlToken token) {
        if (token.isClosing()) {
            return switch (token.name()) {
                case "col" -> false;
                case "template" -> rules.inHead(token);
                default -> leaveColumnGroup() && !token.name().equals("colgroup");
            };
        }
        return switch (token.name()) {
            case HtmlToken.TEXT -> !tree.insertLeadingWhitespace(token) && leaveColumnGroup();
            case HtmlToken.COMMENT -> {
                tree.insertComment();
                yield false;
            }
            case HtmlToken.DOCTYPE -> false;
            case "html", HtmlToken.END -> rules.inBody(token);
            case "col" -> {
                tree.insertAndPop(token);
                yield false;
            }
            case "template" -> rules.inHead(token);
            default -> leaveColumnGroup();
        };
    }

    private boolean leaveColumnGroup() {
        if (!tree.currentIs("colgroup")) {
            return false;
        }
        tree.open.pop();
        tree.mode = Mode.IN_TABLE;
        return true;
    }

    boolean inTableBody(HtmlToken token) {
        if (token.isClosing()) {
            return switch (token.name()) {
                case "tr", "th", "td", "caption", "col", "colgroup", "body", "html" -> false;
                case "tbody", "tfoot", "thead" -> {
                    if (tree.open.inScope(token.name(), Categories.TABLE_SCOPE) != null) {
                        popTableBody();
                    }
                    yield false;
                }
                case "table" -> leaveTableBody();
                default -> inTable(token);
            };
        }
        return switch (token.name()) {
            case "tr", "th", "td" -> {
                boolean isRow = token.name().equals("tr");
                tree.open.popTo(BODY_CONTEXT);
                // A row keeps no attributes, so its name is all that counts.
                tree.insert("tr");
                tree.mode = Mode.IN_ROW;
                yield !isRow;
            }
            case "caption", "col", "colgroup", "tbody", "tfoot", "thead" -> leaveTableBody();
            default -> inTable(token);
        };
    }

    private boolean leaveTableBody() {
        Element body = tree.open.last(BODIES);
        if (body == null || !tree.open.isInScope(body, Categories.TABLE_SCOPE)) {
            return false;
        }
        popTableBody();
        return true;
    }

    private void popTableBody() {
        tree.open.popTo(BODY_CONTEXT);
        tree.open.pop();
        tree.mode = Mode.IN_TABLE;
    }

    boolean inRow(HtmlToken token) {
        return switch (token.name()) {
            case "th", "td" -> {
                if (!token.isClosing()) {
                    tree.open.popTo(ROW_CONTEXT);
                    tree.insert(token);
                    tree.formatting.pushMarker();
                    tree.mode = Mode.IN_CELL;
                }
                yield false;
            }
            case "tr" -> leaveRow() && !token.isClosing();
            case "table" -> token.isClosing() ? leaveRow() : inTable(token);
            case "tbody", "tfoot", "thead" ->
                (!token.isClosing() || tree.open.inScope(token.name(), Categories.TABLE_SCOPE) != null) && leaveRow();
            case "caption", "col", "colgroup" -> !token.isClosing() && leaveRow();
            case "body", "html" -> !token.isClosing() && inTable(token);
            default -> inTable(token);
        };
    }

    private boolean leaveRow() {
        if (tree.open.inScope("tr", Categories.TABLE_SCOPE) == null) {
            return false;
        }
        tree.open.popTo(ROW_CONTEXT);
        tree.open.pop();
        tree.mode = Mode.IN_TABLE_BODY;
        return true;
    }
}
