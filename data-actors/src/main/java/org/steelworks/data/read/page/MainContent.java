package org.steelworks.data.read.page;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jsoup.nodes.Element;
import org.jsoup.nodes.Node;
import org.jsoup.nodes.TextNode;
import org.steelworks.data.read.page.BoilerplateRule.Position;

/**
 * The main content of a page, without boilerplate.
 *
 * @param roots the elements to write, in order
 * @param skipped the descendants to omit
 * @param hasOwnTitle whether the page marks its main content and has a title there
 */
record MainContent(List<Element> roots, Predicate<Element> skipped, boolean hasOwnTitle) {
    /** A {@code main} element is ignored if the page's prose is more than this many times as long as its text. */
    private static final int MAX_PAGE_TO_MAIN_RATIO = 10;

    /** Boilerplate is never nested as deep as this, and looking for it there could take quadratic time. */
    private static final int MAX_DEPTH = 64;

    private static final Set<String> SECTIONS = Set.of("section", "blockquote", "figure");
    private static final Set<String> CODE = Set.of("pre", "code", "math");

    private record Visit(Element element, Position position, boolean inMain, int depth) {}

    static MainContent of(Element body, Predicate<Element> hidden, PageStats pageStats) {
        Set<Element> boilerplate = Collections.newSetFromMap(new IdentityHashMap<>());
        List<Element> mains = new ArrayList<>();
        List<Element> titles = new ArrayList<>();
        List<Element> articles = new ArrayList<>();
        Deque<Visit> stack = new ArrayDeque<>();
        stack.push(new Visit(body, new Position(false, false, 0, pageStats.of(body)), false, 0));
        int removedProseChars = 0;
        while (!stack.isEmpty()) {
            Visit visit = stack.pop();
            Element element = visit.element();
            Position rawPosition = visit.position();
            // Exclude the boilerplate removed so far from the prose counts.
            PageStats.ElementStats remainingPageStats =
                    rawPosition.page().plus(new PageStats.ElementStats(-removedProseChars, 0, 0, 0, 0, 0, 0, 0));
            Position position = new Position(
                    rawPosition.inArticle(),
                    rawPosition.inSection(),
                    rawPosition.proseBefore() - removedProseChars,
                    remainingPageStats);
            if (visit.depth() > 0 && BoilerplateRule.matches(element, pageStats.of(element), position)) {
                boilerplate.add(element);
                removedProseChars += pageStats.of(element).proseChars();
                continue;
            }
            if (!visit.inMain() && PageStats.isMain(element)) {
                mains.add(element);
            } else if (!visit.inMain() && mains.isEmpty() && element.nameIs("h1")) {
                if (!element.parent().nameIs("header")) {
                    titles.add(element);
                }
            } else if (element.nameIs("article") && pageStats.of(element).titles() > 0) {
                articles.add(element);
            }
            if (visit.depth() < MAX_DEPTH && !CODE.contains(element.normalName())) {
                List<Visit> children = children(visit, hidden, pageStats);
                Collections.reverse(children);
                children.forEach(stack::push);
            }
        }
        Predicate<Element> skipped = element -> boilerplate.contains(element) || hidden.test(element);
        return choose(body, mains, articles, titles, skipped, hidden);
    }

    private static List<Visit> children(Visit parent, Predicate<Element> hidden, PageStats pageStats) {
        Element element = parent.element();
        boolean inMain = parent.inMain() || PageStats.isMain(element);
        boolean inArticle = parent.position().inArticle() || inMain || element.nameIs("article");
        boolean inSection = parent.position().inSection() || inArticle || SECTIONS.contains(element.normalName());
        int proseBefore = parent.position().proseBefore();
        List<Visit> children = new ArrayList<>();
        for (Node node : element.childNodes()) {
            if (node instanceof TextNode textNode && !element.nameIs("a")) {
                proseBefore += PageStats.visibleChars(textNode.getWholeText());
            } else if (node instanceof Element child && !hidden.test(child)) {
                Position position = new Position(
                        inArticle, inSection, proseBefore, parent.position().page());
                children.add(new Visit(child, position, inMain, parent.depth() + 1));
                proseBefore += pageStats.of(child).proseChars();
            }
        }
        return children;
    }

    private static MainContent choose(
            Element body,
            List<Element> mains,
            List<Element> articles,
            List<Element> titles,
            Predicate<Element> skipped,
            Predicate<Element> hidden) {
        PageStats keptStats = PageStats.of(body, skipped);
        if (keptStats.of(body).text() == 0) {
            return new MainContent(List.of(body), hidden.or(BoilerplateRule::isNavigation), false);
        }
        if (articles.size() == 1
                && keptStats.of(articles.get(0)).proseChars() * 3L
                        >= keptStats.of(body).proseChars() * 2L) {
            // One article holds most of the prose, so treat everything else as teasers and comments.
            return new MainContent(articles, skipped, true);
        }
        long mainTextChars =
                mains.stream().mapToLong(main -> keptStats.of(main).text()).sum();
        if (mainTextChars == 0
                || mainTextChars * MAX_PAGE_TO_MAIN_RATIO < keptStats.of(body).proseChars()) {
            return new MainContent(List.of(body), skipped, false);
        }
        boolean titled = mains.stream().anyMatch(main -> keptStats.of(main).titles() > 0);
        if (!titled && !titles.isEmpty()) {
            mains.add(0, titles.get(titles.size() - 1));
        }
        return new MainContent(mains, skipped, titled);
    }
}
