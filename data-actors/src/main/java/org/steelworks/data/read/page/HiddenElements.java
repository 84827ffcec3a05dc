package org.steelworks.data.read.page;

import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jsoup.nodes.Document;
import org.jsoup.nodes.Element;
import org.jsoup.nodes.TextNode;

/** The elements of a page that a browser does not show, or that are not part of the running text. */
final class HiddenElements implements Predicate<Element> {
    private static final Set<String> NEVER_TEXT = Set.of(
            "script style noscript template svg head title iframe noframes noembed object video audio canvas select datalist textarea rt rp rtc"
                    .split(" "));

    /**
     * CSS classes of screen-reader text, hidden elements, and decorations that site generators add to headings and
     * code.
     */
    private static final Set<String> CLASSES = Set.of(
            "sr-only visually-hidden visuallyhidden screen-reader-text hidden d-none is-hidden headerlink hash-link mw-editsection mw-cite-backlink footnote-back footnote-backref viewcode-link pagenum"
                    .split(" "));

    /**
     * CSS classes of line numbers and anchor symbols. They hide an element only if it contains no letters, because
     * layout grids, listings and headings use the same names.
     */
    private static final Set<String> MARK_CLASSES = Set.of("linenos", "lineno", "linenodiv", "gutter", "header-anchor");

    /** The maximum number of nodes searched for letters, which keeps the total time linear in deeply nested pages. */
    private static final int MARK_NODES = 200;

    private static final Pattern HIDING =
            Pattern.compile("(?i)(?:^|[;\\s])(?:display\\s*+:\\s*+none|visibility\\s*+:\\s*+(?:hidden|collapse))\\b");
    /** Classes that show an element again on a wide screen. */
    private static final Pattern RESPONSIVE =
            Pattern.compile("(?:sm|md|lg|xl):(?:block|flex|grid|inline|table)|d-(?:sm|md|lg|xl)-(?!none)");

    private static final Pattern SIMPLE_SELECTOR = Pattern.compile("[a-z0-9]*[.#][\\w-]+");
    private static final Pattern NAME = Pattern.compile("[.#][\\w-]+");

    /**
     * The selectors that the page's style sheets hide. Only a single class or ID, with an optional tag name, is
     * supported.
     */
    private final Set<String> selectors = new HashSet<>();
    /** The classes and IDs that another CSS rule makes visible, as with tab panels. */
    private final Set<String> revealed = new HashSet<>();

    private HiddenElements() {}

    static HiddenElements of(Document page) {
        HiddenElements hidden = new HiddenElements();
        for (Element style : page.getElementsByTag("style")) {
            if (!style.attr("media").contains("print")) {
                hidden.read(style.data());
            }
        }
        return hidden;
    }

    static boolean isNeverText(Element element) {
        return NEVER_TEXT.contains(element.normalName()) && !Formulas.isScript(element);
    }

    @Override
    public boolean test(Element element) {
        if (isNeverText(element) || Formulas.isCopy(element)) {
            return true;
        }
        String tag = element.normalName();
        if (tag.equals("body") || (element.attributesSize() == 0 && !tag.equals("dialog"))) {
            return false;
        }
        return (element.hasAttr("hidden") && !element.attr("hidden").equals("until-found"))
                || (tag.equals("dialog") && !element.hasAttr("open"))
                || HIDING.matcher(element.attr("style")).find()
                || element.attr("role").equals("doc-pagebreak")
                || element.attr("epub:type").contains("pagebreak")
                || isSelected(tag, "#" + element.id())
                || hasHidingClass(element);
    }

    private boolean hasHidingClass(Element element) {
        for (String name : element.classNames()) {
            if (CLASSES.contains(name)
                    || (MARK_CLASSES.contains(name) && !hasWords(element))
                    || isSelected(element.normalName(), "." + name)) {
                return !RESPONSIVE.matcher(element.className()).find();
            }
        }
        return false;
    }

    private static boolean hasWords(Element element) {
        return element.nodeStream()
                .limit(MARK_NODES)
                .anyMatch(node -> node instanceof TextNode words
                        && words.getWholeText().codePoints().anyMatch(Character::isLetter));
    }

    private boolean isSelected(String tag, String name) {
        return !selectors.isEmpty()
                && (selectors.contains(name) || selectors.contains(tag + name))
                && !revealed.contains(name);
    }

    /**
     * Parses a style sheet. Only top-level rules hide an element, so rules inside {@code @media} and other blocks do
     * not.
     */
    private void read(String css) {
        StringBuilder part = new StringBuilder();
        String selector = "";
        int depth = 0;
        int at = 0;
        while (at < css.length()) {
            if (css.startsWith("/*", at)) {
                int end = css.indexOf("*/", at + 2);
                at = end < 0 ? css.length() : end + 2;
                continue;
            }
            char c = css.charAt(at++);
            if (c == '{') {
                selector = part.toString();
                depth++;
            } else if (c == '}') {
                rule(selector, part.toString(), depth == 1);
                selector = "";
                depth = Math.max(0, depth - 1);
            } else if (c != ';' || depth > 0) {
                part.append(c);
                continue;
            }
            part.setLength(0);
        }
    }

    private void rule(String selector, String declarations, boolean unconditional) {
        if (!HIDING.matcher(declarations).find()) {
            if (declarations.toLowerCase(Locale.ROOT).contains("display")) {
                NAME.matcher(selector).results().forEach(name -> revealed.add(name.group()));
            }
        } else if (unconditional) {
            for (String item : selector.split(",", -1)) {
                if (SIMPLE_SELECTOR.matcher(item.strip()).matches()) {
                    selectors.add(item.strip());
                }
            }
        }
    }
}
