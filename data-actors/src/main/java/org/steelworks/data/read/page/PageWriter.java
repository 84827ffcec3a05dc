package org.steelworks.data.read.page;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jsoup.nodes.Element;
import org.jsoup.nodes.Node;
import org.jsoup.nodes.TextNode;
import org.jsoup.select.NodeFilter;
import org.jsoup.select.NodeTraversor;

/** Writes elements as plain text: a blank line between paragraphs, a line per item or row, and tabs between cells. */
final class PageWriter implements NodeFilter {
    private static final Set<String> PARAGRAPHS = Set.of(
            "p div section article main header footer aside h1 h2 h3 h4 h5 h6 ul ol dl table blockquote pre figure form hr address details fieldset center"
                    .split(" "));
    private static final Set<String> LINES =
            Set.of("li", "tr", "dt", "dd", "caption", "figcaption", "summary", "legend");
    private static final Set<String> LAYOUT = Set.of("table", "pre", "h1", "h2", "h3", "h4", "h5", "h6");
    private static final Pattern PREFORMATTED = Pattern.compile("white-space\\s*:\\s*pre");
    private static final Pattern ALIGNED = Pattern.compile("vertical-align\\s*:\\s*(super|sub)");
    private static final Pattern FOOTNOTE_MARKER = Pattern.compile("[\\[(]?(\\d{1,4}|[a-z*†‡]|note \\d+)[\\])]?");

    /** A cell with more nodes or paragraphs than these limits is used for page layout rather than for a value. */
    private static final int MAX_CELL_NODES = 200;

    private static final int MAX_CELL_PARAGRAPHS = 2;

    /**
     * The formatting state of an open element.
     *
     * @param startOffset the output offset at which the element starts
     * @param singleLine whether its content stays on one line
     * @param inListItem whether it is inside a list item
     */
    private record OpenElement(int startOffset, boolean verbatim, boolean singleLine, boolean inListItem) {}

    private final Predicate<Element> skipped;
    private final PlainTextBuilder text = new PlainTextBuilder();
    private final Deque<OpenElement> openElements = new ArrayDeque<>();
    /** The next number of each open numbered list. */
    private final Deque<Integer> listCounters = new ArrayDeque<>();
    /** The output offset at which the current list item's content starts, or -1. */
    private int listItemStart = -1;

    private PageWriter(Predicate<Element> skipped) {
        this.skipped = skipped;
        openElements.push(new OpenElement(0, false, false, false));
    }

    static String write(List<Element> roots, Predicate<Element> skipped) {
        PageWriter writer = new PageWriter(skipped);
        for (Element root : roots) {
            NodeTraversor.filter(writer, root);
            writer.text.ensureNewParagraph();
        }
        return writer.text.toString();
    }

    @Override
    public FilterResult head(Node node, int depth) {
        OpenElement parent = openElements.element();
        if (node instanceof TextNode textNode) {
            if (parent.verbatim()) {
                text.appendVerbatim(textNode.getWholeText());
            } else {
                text.appendCollapsed(textNode.getWholeText());
            }
        } else if (node instanceof Element element) {
            if (skipped.test(element) || isFootnoteLink(element)) {
                return FilterResult.SKIP_ENTIRELY;
            }
            Optional<String> formula = Formulas.of(element);
            if (formula.isPresent()) {
                formula(formula.get(), parent);
                return FilterResult.SKIP_ENTIRELY;
            }
            begin(element, parent);
        }
        return FilterResult.CONTINUE;
    }

    @Override
    public FilterResult tail(Node node, int depth) {
        if (node instanceof Element element) {
            OpenElement closed = openElements.pop();
            switch (element.normalName()) {
                case "sup" -> text.markSuperOrSubscript(closed.startOffset(), '^');
                case "sub" -> text.markSuperOrSubscript(closed.startOffset(), '_');
                case "ol" -> listCounters.pop();
                case "li" -> listItemStart = -1;
                case "td", "th" -> {
                    if (closed.singleLine()) {
                        text.tab();
                    } else {
                        text.ensureNewParagraph();
                    }
                }
                case "span" -> {
                    Matcher aligned = ALIGNED.matcher(element.attr("style"));
                    if (aligned.find()) {
                        text.markSuperOrSubscript(
                                closed.startOffset(), aligned.group(1).equals("super") ? '^' : '_');
                    }
                }
                default -> {}
            }
            separate(element, openElements.element());
        }
        return FilterResult.CONTINUE;
    }

    private void formula(String formula, OpenElement parent) {
        boolean ownLine = formula.startsWith("$$") && !parent.singleLine();
        if (ownLine) {
            text.ensureNewLine();
        }
        text.appendCollapsed(formula);
        if (ownLine) {
            text.ensureNewLine();
        }
    }

    private void begin(Element element, OpenElement parent) {
        String tag = element.normalName();
        separate(element, parent);
        if (tag.equals("br") && parent.singleLine()) {
            text.space();
        } else if (tag.equals("br")) {
            text.lineBreak();
        } else if (tag.equals("ol")) {
            listCounters.push(element.attr("start").matches("\\d{1,6}") ? Integer.parseInt(element.attr("start")) : 1);
        } else if (tag.equals("li")) {
            if (element.parent().nameIs("ol") && !listCounters.isEmpty() && !parent.verbatim()) {
                text.appendCollapsed(listCounters.element() + ". ");
                listCounters.push(listCounters.pop() + 1);
            }
            listItemStart = text.length();
        }
        boolean cell = tag.equals("td") || tag.equals("th");
        boolean dataCell = cell && isDataCell(element);
        if (cell && !dataCell) {
            text.ensureNewLine();
        }
        openElements.push(new OpenElement(
                text.length(),
                parent.verbatim()
                        || tag.equals("pre")
                        || PREFORMATTED.matcher(element.attr("style")).find(),
                parent.singleLine() || dataCell,
                parent.inListItem() || tag.equals("li")));
    }

    private void separate(Element element, OpenElement parent) {
        String tag = element.normalName();
        boolean paragraph = PARAGRAPHS.contains(tag);
        if ((!paragraph && !LINES.contains(tag)) || (text.length() == listItemStart && !tag.equals("li"))) {
            return;
        }
        if (parent.singleLine()) {
            text.space();
        } else if (paragraph && !parent.verbatim() && !parent.inListItem()) {
            text.ensureNewParagraph();
        } else {
            text.ensureNewLine();
        }
    }

    private static boolean isDataCell(Element cell) {
        List<Node> nodes = cell.nodeStream().limit(MAX_CELL_NODES).toList();
        return nodes.size() < MAX_CELL_NODES
                && nodes.stream().noneMatch(node -> LAYOUT.contains(node.normalName()))
                && nodes.stream()
                                .filter(node -> node.nameIs("p") || node.nameIs("br"))
                                .count()
                        <= MAX_CELL_PARAGRAPHS;
    }

    /**
     * Returns whether the element is a footnote link. These are dropped, because in plain text they look like an
     * exponent or part of the preceding word.
     */
    private static boolean isFootnoteLink(Element element) {
        if (!element.nameIs("a") || !element.attr("href").contains("#")) {
            return false;
        }
        Element child = element.firstElementChild();
        boolean superscript = element.parent().nameIs("sup") || (child != null && child.nameIs("sup"));
        return element.attr("role").equals("doc-noteref")
                || element.attr("epub:type").contains("noteref")
                || element.hasClass("footnote-reference")
                || (superscript && FOOTNOTE_MARKER.matcher(element.text()).matches());
    }
}
