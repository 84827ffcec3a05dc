package org.steelworks.text.html;

import java.util.Set;

/** Implements the parts of HTML5 tree construction that determine the body's text and its order. */
final class TreeBuilder implements TokenSink {
    private static final Set<String> FOREIGN_INSIDE_TEXT = Set.of("mglyph", "malignmark");

    private final Tree tree = new Tree();
    private final DocumentRules document = new DocumentRules(tree, this);
    private final BodyRules body = new BodyRules(tree, this);
    private final TableRules table = new TableRules(tree, this);
    private final CellRules cell = new CellRules(tree, this);
    private final SelectRules select = new SelectRules(tree, this);
    private final ForeignRules foreign = new ForeignRules(tree, this);

    String bodyText() {
        return tree.bodyText();
    }

    @Override
    public boolean isForeign() {
        return tree.open.current() != null && !tree.open.current().isHtml();
    }

    @Override
    public Content accept(HtmlToken token) {
        tree.content = Content.DATA;
        if (isSwallowedNewline(token)) {
            return tree.content;
        }
        boolean reprocess = true;
        while (reprocess) {
            tree.content = Content.DATA;
            reprocess = isHtml(token) ? apply(token) : foreign.apply(token);
        }
        return tree.content;
    }

    /** Drops the first newline of a {@code pre} or {@code textarea}, and returns whether the token is now empty. */
    private boolean isSwallowedNewline(HtmlToken token) {
        if (!tree.dropsNewline) {
            return false;
        }
        if (token.isText()) {
            if (token.text().isEmpty()) {
                return true;
            }
            if (token.text().startsWithNewline()) {
                token.text().dropFirst();
            }
        }
        tree.dropsNewline = false;
        return token.isText() && token.text().isEmpty();
    }

    private boolean isHtml(HtmlToken token) {
        Element current = tree.open.current();
        if (current == null || current.isHtml() || token.name().equals(HtmlToken.END)) {
            return true;
        }
        if (token.isClosing()) {
            return token.isText() && current.isHtmlIntegrationPoint();
        }
        return (current.isTextIntegrationPoint() && !FOREIGN_INSIDE_TEXT.contains(token.name()))
                || (current.name().equals("annotation-xml")
                        && current.namespace() == Element.Namespace.MATHML
                        && token.name().equals("svg"))
                || current.isHtmlIntegrationPoint();
    }

    /** Applies the current insertion mode, and returns whether the token must be reprocessed. */
    boolean apply(HtmlToken token) {
        return switch (tree.mode) {
            case INITIAL -> document.initial(token);
            case BEFORE_HTML -> document.beforeHtml(token);
            case BEFORE_HEAD -> document.beforeHead(token);
            case IN_HEAD -> document.inHead(token);
            case IN_HEAD_NOSCRIPT -> document.inHeadNoscript(token);
            case AFTER_HEAD -> document.afterHead(token);
            case IN_BODY -> body.apply(token);
            case TEXT -> document.text(token);
            case IN_TABLE -> table.inTable(token);
            case IN_TABLE_TEXT -> table.inTableText(token);
            case IN_CAPTION -> cell.inCaption(token);
            case IN_COLUMN_GROUP -> table.inColumnGroup(token);
            case IN_TABLE_BODY -> table.inTableBody(token);
            case IN_ROW -> table.inRow(token);
            case IN_CELL -> cell.inCell(token);
            case IN_SELECT -> select.inSelect(token);
            case IN_SELECT_IN_TABLE -> select.inSelectInTable(token);
            case IN_TEMPLATE -> select.inTemplate(token);
            case AFTER_BODY -> document.afterBody(token);
            case IN_FRAMESET -> document.inFrameset(token);
            case AFTER_FRAMESET -> document.afterFrameset(token);
            case AFTER_AFTER_BODY -> document.afterAfterBody(token);
            case AFTER_AFTER_FRAMESET -> document.afterAfterFrameset(token);
        };
    }

    boolean inHead(HtmlToken token) {
        return document.inHead(token);
    }

    boolean inBody(HtmlToken token) {
        return body.apply(token);
    }

    boolean inTable(HtmlToken token) {
        return table.inTable(token);
    }
}
