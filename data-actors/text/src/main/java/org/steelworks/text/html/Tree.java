package org.steelworks.text.html;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import org.steelworks.text.html.Element.Namespace;
import org.steelworks.text.html.TokenSink.Content;

/** The shared state of tree construction: the element lists, the insertion mode and the text insertion points. */
final class Tree {
    private static final Set<String> TABLE_PARTS = Set.of("table", "tbody", "tfoot", "thead", "tr");
    private static final Set<String> IMPLIED_END_TAGS =
            Set.of("dd", "dt", "li", "menuitem", "optgroup", "option", "p", "rb", "rp", "rt", "rtc");
    private static final Set<String> IMPLIED_IN_TEMPLATE =
            Categories.words("caption colgroup dd dt li optgroup option p rb rp rt rtc tbody td tfoot th thead tr");

    final OpenElements open = new OpenElements();
    final FormattingElements formatting = new FormattingElements();
    final AdoptionAgency adoption = new AdoptionAgency(open, formatting);
    final Deque<Mode> templateModes = new ArrayDeque<>();

    Mode mode = Mode.INITIAL;
    Mode originalMode = Mode.INITIAL;
    Content content = Content.DATA;
    boolean fosterParenting;
    boolean framesetAllowed = true;
    boolean dropsNewline;
    Element head;
    Element form;

    private TextPiece body = TextPiece.newSentinel();

    /** The text of the last body that was opened. */
    String bodyText() {
        return body.listText();
    }

    Element insert(HtmlToken token) {
        return insert(new Element(token.name(), Namespace.HTML, token.attributes()));
    }

    Element insert(String name) {
        return insert(new Element(name, Namespace.HTML, List.of()));
    }

    void insertAndPop(HtmlToken token) {
        insert(token);
        open.pop();
    }

    /** Inserts an element at the current insertion point, and pushes it onto the stack. */
    Element insert(Element element) {
        Element parent = open.current();
        if (parent != null) {
            Element table = fosteringTable(parent);
            if (table != null) {
                element.insertionPoint = table.start;
                element.textBefore = table.textBefore;
                table.textBefore = null;
            } else {
                Element container = fosteringParent(parent);
                element.insertionPoint = container.insertionPoint;
                element.textBefore = container.lastText;
                container.lastText = null;
            }
        }
        if (element.insertionPoint != null) {
            if (element.is("table")) {
                element.start = element.insertionPoint.insertBefore();
            } else if (isTablePart(element) && parent.is("template")) {
                // Foster-parented content goes to the end of the template, so this table part needs its own insertion
                // point before it.
                element.insertionPoint = element.insertionPoint.insertBefore();
            }
        }
        open.push(element);
        return element;
    }

    /** Inserts and opens the body element, whose text becomes the extraction result. */
    void insertBody(HtmlToken token) {
        Element element = token == null ? insert("body") : insert(token);
        body = TextPiece.newSentinel();
        element.insertionPoint = body;
    }

    /** Ends the current text node, as a comment node would. */
    void insertComment() {
        Element parent = open.current();
        if (parent != null) {
            Element table = fosteringTable(parent);
            if (table != null) {
                table.textBefore = null;
            } else {
                fosteringParent(parent).lastText = null;
            }
        }
    }

    void insertText(TokenText text) {
        Element parent = open.current();
        if (parent == null) {
            return;
        }
        Element table = fosteringTable(parent);
        if (table != null) {
            if (table.start != null) {
                if (table.textBefore == null) {
                    table.textBefore = table.start.insertBefore();
                }
                table.textBefore.append(text);
            }
            return;
        }
        Element container = fosteringParent(parent);
        if (container.insertionPoint != null) {
            if (container.lastText == null) {
                container.lastText = container.insertionPoint.insertBefore();
            }
            container.lastText.append(text);
        }
    }

    /** Inserts a text token's leading whitespace. Returns true if the token contains only whitespace. */
    boolean insertLeadingWhitespace(HtmlToken token) {
        TokenText space = token.isBlank() ? token.text() : token.text().splitLeadingSpace();
        if (space != null) {
            insertText(space);
        }
        return token.isBlank();
    }

    private boolean isFostering(Element parent) {
        return fosterParenting && parent.isOneOf(TABLE_PARTS);
    }

    /** The table before which foster parenting inserts content, or null if the content goes into an element. */
    private Element fosteringTable(Element parent) {
        if (!isFostering(parent)) {
            return null;
        }
        Element table = open.last("table");
        Element template = open.last("template");
        return table == null || (template != null && template.index > table.index) ? null : table;
    }

    private Element fosteringParent(Element parent) {
        if (!isFostering(parent)) {
            return parent;
        }
        Element template = open.last("template");
        return template == null ? open.root() : template;
    }

    boolean currentIs(String name) {
        return open.current() != null && open.current().is(name);
    }

    boolean currentIsOneOf(Set<String> names) {
        return open.current() != null && open.current().isOneOf(names);
    }

    boolean isTablePart(Element element) {
        return element != null && element.isOneOf(TABLE_PARTS);
    }

    /** Reopens the formatting elements that other elements' end tags have closed. */
    void reconstructFormatting() {
        List<Element> recent = formatting.currentSection();
        int first = recent.size();
        while (first > 0 && recent.get(first - 1).index == Element.CLOSED) {
            first--;
        }
        for (int i = first; i < recent.size(); i++) {
            formatting.replace(i, insert(recent.get(i).copy()));
        }
    }

    /** Generates implied end tags, except for the element with the given name. */
    void closeImplied(String except) {
        while (open.current() != null
                && IMPLIED_END_TAGS.contains(open.current().name())
                && !open.current().is(except)) {
            open.pop();
        }
    }

    void closeImplied() {
        closeImplied("");
    }

    void closeImpliedInTemplate() {
        while (open.current() != null
                && IMPLIED_IN_TEMPLATE.contains(open.current().name())) {
            open.pop();
        }
    }

    void closeParagraph() {
        if (open.inScope("p", Categories.BUTTON_SCOPE) != null) {
            closeImplied("p");
            open.popThrough("p");
        }
    }

    /** Resets the insertion mode from the stack of open elements. */
    void resetMode() {
        Element last = open.last(Categories.MODE);
        mode = last == null ? Mode.IN_BODY : modeInside(last);
    }

    private Mode modeInside(Element element) {
        return switch (element.name()) {
            case "select" -> {
                Element table = open.last("table");
                Element template = open.last("template");
                boolean inTable = table != null
                        && table.index < element.index
                        && (template == null || template.index < table.index || template.index > element.index);
                yield inTable ? Mode.IN_SELECT_IN_TABLE : Mode.IN_SELECT;
            }
            case "td", "th" -> Mode.IN_CELL;
            case "tr" -> Mode.IN_ROW;
            case "tbody", "tfoot", "thead" -> Mode.IN_TABLE_BODY;
            case "caption" -> Mode.IN_CAPTION;
            case "colgroup" -> Mode.IN_COLUMN_GROUP;
            case "table" -> Mode.IN_TABLE;
            case "template" -> templateModes.isEmpty() ? Mode.IN_BODY : templateModes.peek();
            case "head" -> Mode.IN_HEAD;
            case "body" -> Mode.IN_BODY;
            case "frameset" -> Mode.IN_FRAMESET;
            default -> head == null ? Mode.BEFORE_HEAD : Mode.AFTER_HEAD;
        };
    }

    /** Inserts a text-only element, and switches the tokenizer to its content mode. */
    void insertTextElement(HtmlToken token, Content contentMode) {
        insert(token);
        originalMode = mode;
        mode = Mode.TEXT;
        content = contentMode;
    }
}
