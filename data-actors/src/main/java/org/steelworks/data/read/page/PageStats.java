package org.steelworks.data.read.page;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jsoup.nodes.Element;
import org.jsoup.nodes.Node;
import org.jsoup.nodes.TextNode;
import org.jsoup.select.NodeFilter;
import org.jsoup.select.NodeTraversor;

/** Content statistics for each visible element of a page, computed in one traversal. */
final class PageStats {
    private static final Set<String> BLOCK_TAGS =
            Set.of("p", "div", "ul", "ol", "dl", "table", "pre", "blockquote", "h1", "h2", "h3", "h4", "h5", "h6");

    /**
     * The counts for an element and its descendants.
     *
     * @param text non-whitespace characters
     * @param linkChars non-whitespace characters inside links
     * @param blocks paragraphs, lists, tables and headings
     * @param titles {@code h1} elements that are not just a link
     * @param landmarks {@code main}, {@code article} and {@code pre} elements
     * @param cookies mentions of cookies
     */
    record ElementStats(
            int text, int linkChars, int links, int blocks, int titles, int landmarks, int buttons, int cookies) {
        static final ElementStats NONE = new ElementStats(0, 0, 0, 0, 0, 0, 0, 0);

        int proseChars() {
            return text - linkChars;
        }

        ElementStats plus(ElementStats other) {
            return new ElementStats(
                    text + other.text,
                    linkChars + other.linkChars,
                    links + other.links,
                    blocks + other.blocks,
                    titles + other.titles,
                    landmarks + other.landmarks,
                    buttons + other.buttons,
                    cookies + other.cookies);
        }
    }

    private final Map<Element, ElementStats> measures = new IdentityHashMap<>();

    private PageStats() {}

    static PageStats of(Element root, Predicate<Element> skipped) {
        PageStats all = new PageStats();
        Deque<ElementStats> stack = new ArrayDeque<>();
        stack.push(ElementStats.NONE);
        NodeTraversor.filter(
                new NodeFilter() {
                    @Override
                    public FilterResult head(Node node, int depth) {
                        if (node instanceof TextNode textNode) {
                            stack.push(stack.pop().plus(ofText(textNode.getWholeText())));
                        } else if (node instanceof Element element) {
                            if (skipped.test(element)) {
                                return FilterResult.SKIP_ENTIRELY;
                            }
                            stack.push(ElementStats.NONE);
                        }
                        return FilterResult.CONTINUE;
                    }

                    @Override
                    public FilterResult tail(Node node, int depth) {
                        if (node instanceof Element element) {
                            ElementStats total = stack.peek().plus(ofElement(element, stack.pop()));
                            all.measures.put(element, total);
                            stack.push(stack.pop().plus(total));
                        }
                        return FilterResult.CONTINUE;
                    }
                },
                root);
        return all;
    }

    ElementStats of(Element element) {
        return measures.getOrDefault(element, ElementStats.NONE);
    }

    static boolean isMain(Element element) {
        return element.nameIs("main") || element.attr("role").equals("main");
    }

    /** The number of characters other than white space. */
    static int visibleChars(String text) {
        int visibleChars = 0;
        for (int i = 0; i < text.length(); i++) {
            visibleChars += text.charAt(i) > ' ' && text.charAt(i) != '\u00A0' ? 1 : 0;
        }
        return visibleChars;
    }

    private static ElementStats ofText(String text) {
        int visibleChars = visibleChars(text);
        boolean cookies = visibleChars > 0 && text.toLowerCase(Locale.ROOT).contains("cookie");
        return new ElementStats(visibleChars, 0, 0, 0, 0, 0, 0, cookies ? 1 : 0);
    }

    private static ElementStats ofElement(Element element, ElementStats descendantStats) {
        String tag = element.normalName();
        boolean link = tag.equals("a") && element.hasAttr("href");
        boolean button = tag.equals("button")
                || element.attr("role").equals("button")
                || (tag.equals("input") && Set.of("button", "submit").contains(element.attr("type")));
        return new ElementStats(
                0,
                link ? descendantStats.proseChars() : 0,
                link ? 1 : 0,
                BLOCK_TAGS.contains(tag) ? 1 : 0,
                tag.equals("h1") && descendantStats.proseChars() > 0 ? 1 : 0,
                isMain(element) || tag.equals("article") || tag.equals("pre") ? 1 : 0,
                button ? 1 : 0,
                0);
    }
}
