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
    private static final Pattern NOTE_MARK = Pattern.compile("[\\[(]?(\\d{1,4}|[a-z*†‡]|note \\d+)[\\])]?");

    /** A cell with more nodes or paragraphs than these limits is used for page layout rather than for a value. */
    private static final int CELL_NODES = 200;

    private static final int CELL_PARAGRAPHS = 2;

    /**
     * The formatting state of an open element.
     *
     * @param from the output offset at which the element starts
     * @param flat whether its content stays on one line
     * @param listed whether it is inside a list item
     */
    private record OpenElement(int from, boolean verbatim, boolean flat, boolean listed) {}

    private final Predicate<Element> skipped;
    private final PlainLayout text = new PlainLayout();
    private final Deque<OpenElement> open = new ArrayDeque<>();
    /** The next number of each open numbered list. */
    private final Deque<Integer> numbers = new ArrayDeque<>();
    /** The output offset at which the current list item's content starts, or -1. */
    private int itemFrom = -1;

    private PageWriter(Predicate<Element> skipped) {
        this.skipped = skipped;
        open.push(new OpenElement(0, false, false, false));
    }

    static String write(List<Element> roots, Predicate<Element> skipped) {
        PageWriter writer = new PageWriter(skipped);
        for (Element root : roots) {
            NodeTraversor.filter(writer, root);
            writer.text.paragraph();
        }
        return writer.text.toString();
    }

    @Override
    public FilterResult head(Node node, int depth) {
        OpenElement outer = open.element();
        if (node instanceof TextNode words) {
            if (outer.verbatim()) {
                text.verbatim(words.getWholeText());
            } else {
                text.flowing(words.getWholeText());
            }
        } else if (node instanceof Element element) {
            if (skipped.test(element) || isNoteMark(element)) {
                return FilterResult.SKIP_ENTIRELY;
            }
            Optional<String> formula = Formulas.of(element);
            if (formula.isPresent()) {
                formula(formula.get(), outer);
                return FilterResult.SKIP_ENTIRELY;
            }
            begin(element, outer);
        }
        return FilterResult.CONTINUE;
    }

    @Override
    public FilterResult tail(Node node, int depth) {
        if (node instanceof Element element) {
            OpenElement closed = open.pop();
            switch (element.normalName()) {
                case "sup" -> text.script(closed.from(), '^');
                case "sub" -> text.script(closed.from(), '_');
                case "ol" -> numbers.pop();
                case "li" -> itemFrom = -1;
                case "td", "th" -> {
                    if (closed.flat()) {
                        text.tab();
                    } else {
                        text.paragraph();
                    }
                }
                case "span" -> {
                    Matcher aligned = ALIGNED.matcher(element.attr("style"));
                    if (aligned.find()) {
                        text.script(closed.from(), aligned.group(1).equals("super") ? '^' : '_');
                    }
                }
                default -> {}
            }
            separate(element, open.element());
        }
        return FilterResult.CONTINUE;
    }

    private void formula(String formula, OpenElement outer) {
        boolean ownLine = formula.startsWith("$$") && !outer.flat();
        if (ownLine) {
            text.line();
        }
        text.flowing(formula);
        if (ownLine) {
            text.line();
        }
    }

    private void begin(Element element, OpenElement outer) {
        String tag = element.normalName();
        separate(element, outer);
        if (tag.equals("br") && outer.flat()) {
            text.space();
        } else if (tag.equals("br")) {
            text.lineBreak();
        } else if (tag.equals("ol")) {
            numbers.push(element.attr("start").matches("\\d{1,6}") ? Integer.parseInt(element.attr("start")) : 1);
        } else if (tag.equals("li")) {
            if (element.parent().nameIs("ol") && !numbers.isEmpty() && !outer.verbatim()) {
                text.flowing(numbers.element() + ". ");
                numbers.push(numbers.pop() + 1);
            }
            itemFrom = text.length();
        }
        boolean cell = tag.equals("td") || tag.equals("th");
        boolean value = cell && isValue(element);
        if (cell && !value) {
            text.line();
        }
        open.push(new OpenElement(
                text.length(),
                outer.verbatim()
                        || tag.equals("pre")
                        || PREFORMATTED.matcher(element.attr("style")).find(),
                outer.flat() || value,
                outer.listed() || tag.equals("li")));
    }

    private void separate(Element element, OpenElement outer) {
        String tag = element.normalName();
        boolean paragraph = PARAGRAPHS.contains(tag);
        if ((!paragraph && !LINES.contains(tag)) || (text.length() == itemFrom && !tag.equals("li"))) {
            return;
        }
        if (outer.flat()) {
            text.space();
        } else if (paragraph && !outer.verbatim() && !outer.listed()) {
            text.paragraph();
        } else {
            text.line();
        }
    }

    private static boolean isValue(Element cell) {
        List<Node> nodes = cell.nodeStream().limit(CELL_NODES).toList();
        return nodes.size() < CELL_NODES
                && nodes.stream().noneMatch(node -> LAYOUT.contains(node.normalName()))
                && nodes.stream()
                                .filter(node -> node.nameIs("p") || node.nameIs("br"))
                                .count()
                        <= CELL_PARAGRAPHS;
    }

    /**
     * Returns whether the element is a footnote link. These are dropped, because in plain text they look like an
     * exponent or part of the preceding word.
     */
    private static boolean isNoteMark(Element element) {
        if (!element.nameIs("a") || !element.attr("href").contains("#")) {
            return false;
        }
        Element child = element.firstElementChild();
        boolean raised = element.parent().nameIs("sup") || (child != null && child.nameIs("sup"));
        return element.attr("role").equals("doc-noteref")
                || element.attr("epub:type").contains("noteref")
                || element.hasClass("footnote-reference")
                || (raised && NOTE_MARK.matcher(element.text()).matches());
    }
}
