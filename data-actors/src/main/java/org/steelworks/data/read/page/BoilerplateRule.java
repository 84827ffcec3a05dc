package org.steelworks.data.read.page;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.jsoup.nodes.Element;
import org.steelworks.data.read.page.Measures.Measure;

/**
 * Detects web page boilerplate: menus, banners, sidebars and footers. A class name or ID alone is weak evidence,
 * because a restaurant has a menu and a recipe has cookies, so most names also need matching content.
 */
final class BoilerplateRule {
    private static final Set<String> ROLES = words("banner contentinfo dialog alertdialog search menu menubar toolbar");

    /** Class or ID keywords that mark an element as boilerplate if its text is mostly links. */
    private static final Set<String> LINK_NAMES = words("nav navbar navigation navheader navfooter navbox menu menubar"
            + " topnav sidenav subnav submenu mainmenu breadcrumb breadcrumbs sidebar pagination pager share sharing"
            + " social related toolbar topbar skip skiplink toc tags catlinks footer header");

    /** Class or ID keywords that mark an element as boilerplate anywhere in the page. */
    private static final Set<String> NOTICE_NAMES = words("cookie cookies cookiebar cookiebanner consent gdpr onetrust"
            + " newsletter advert advertisement ad ads adsbygoogle sponsored promo popup navbar navheader navfooter"
            + " breadcrumb breadcrumbs skiplink printfooter sharedaddy respond commentform relatedposts");

    /** Class or ID keywords that mark an element as boilerplate outside an article. */
    private static final Set<String> FRAME_NAMES =
            words("footer foot copyright colophon sidebar masthead banner topbar nav navigation modal subscribe");

    /**
     * Class or ID patterns of related-post lists, share buttons and comment forms, which contain text as well as links.
     */
    private static final Pattern WIDGET =
            Pattern.compile("related (posts?|articles?|stories)|share (buttons?|this)|social share|comment respond");

    /** Words that are ignored when matching a class name or ID. */
    private static final Set<String> FILLERS = words("site page main global top bottom left right primary secondary js"
            + " wrapper wrap container inner outer area box bar block section widget notice notification message law"
            + " info signup form links text slot unit sdk overlay dialog warning alert is");

    private static final Set<String> CONTAINERS = words("div ul ol dl table tr td p section aside form center span");
    private static final Pattern WORD_BOUNDARY = Pattern.compile("[^A-Za-z]+|(?<=[a-z])(?=[A-Z])");
    private static final Pattern SKIP_LINK = Pattern.compile("(?i)(skip|jump) (to|nav)|跳(到|至|转到|过)");
    private static final Pattern COPYRIGHT =
            Pattern.compile("(?i)^(copyright\\s*)?(©|\\(c\\) ?\\d{4})|^copyright \\d{4}|all rights reserved|版权所有|ICP备");
    private static final Pattern CONSENT = Pattern.compile("(?i)\\b(we|(web)?site) uses? (\\w+ )?cookies|使用\\s*cookie");

    private static final int NOTICE_CHARACTERS = 600;
    private static final int LINE_CHARACTERS = 200;
    private static final int NOTICE_BLOCKS = 8;

    /**
     * An element's position in the page.
     *
     * @param inArticle whether it is inside {@code main} or {@code article}
     * @param inSection whether it is inside {@code main}, {@code article}, {@code section}, {@code blockquote} or
     *     {@code figure}
     * @param before the number of prose (non-link) characters before the element
     * @param page the statistics of the whole page
     */
    record Position(boolean inArticle, boolean inSection, int before, Measure page) {}

    private BoilerplateRule() {}

    static boolean isNavigation(Element element) {
        return element.nameIs("nav") || element.attr("role").equals("navigation");
    }

    static boolean matches(Element element, Measure measure, Position position) {
        String tag = element.normalName();
        if (tag.equals("a")) {
            return element.attr("href").startsWith("#")
                    && measure.text() < LINE_CHARACTERS
                    && (position.before() == 0 || element.className().contains("skip"))
                    && (element.className().contains("skip")
                            || SKIP_LINK.matcher(element.text()).lookingAt());
        }
        if (tag.equals("button")) {
            return isControl(element, measure);
        }
        if (Measures.isMain(element) || isMostOfPage(measure, position)) {
            return false;
        }
        if (isNavigation(element)) {
            return true;
        }
        boolean hasOnlyTitle =
                measure.titles() > 0 && measure.titles() == position.page().titles();
        if (ROLES.contains(element.attr("role"))) {
            return !hasOnlyTitle || measure.links() > 1;
        }
        if (isNote(element)) {
            return false;
        }
        if (tag.equals("footer")) {
            return !Set.of("blockquote", "figure").contains(element.parent().normalName());
        }
        if (tag.equals("header")) {
            boolean titleBlock = measure.titles() > 0 && measure.links() <= (hasOnlyTitle ? 1 : 0);
            return !position.inSection() && !titleBlock && measure.landmarks() == 0 && !isHeadOfPost(element, measure);
        }
        if (tag.equals("aside") || element.attr("role").equals("complementary")) {
            if (!position.inSection() || isLinks(measure)) {
                return !hasOnlyTitle;
            }
        }
        if (tag.equals("form") && measure.buttons() > 0 && measure.text() < NOTICE_CHARACTERS) {
            return measure.prose() * 3L < position.page().prose();
        }
        return CONTAINERS.contains(tag)
                && measure.landmarks() == 0
                && !hasOnlyTitle
                && (isNamed(element, measure, position)
                        || (!position.inArticle() && isUnnamed(element, measure, position)));
    }

    /**
     * Returns whether the element holds most of the page's prose. Such an element is kept, since it is a wrapper with a
     * misleading name or lacks its end tag.
     */
    private static boolean isMostOfPage(Measure measure, Position position) {
        return measure.prose() > NOTICE_CHARACTERS
                && measure.prose() * 3L > position.page().prose() * 2L
                && measure.landmarks() == position.page().landmarks();
    }

    /**
     * Returns whether a {@code header} element belongs to a post or chapter rather than to the site. A site header
     * contains links or is the first element of the body.
     */
    private static boolean isHeadOfPost(Element header, Measure measure) {
        Element first = header.firstElementChild();
        return measure.links() == 0
                && first != null
                && first.normalName().matches("h[2-6]")
                && !(header.parent().nameIs("body") && header.previousElementSibling() == null);
    }

    private static boolean isNote(Element element) {
        String names = element.className() + " " + element.attr("role") + " " + element.attr("epub:type");
        return names.contains("note") || names.contains("admonition");
    }

    /**
     * Returns whether a button is a UI control. Buttons inside a paragraph or heading, and expandable FAQ questions,
     * count as content.
     */
    private static boolean isControl(Element button, Measure measure) {
        String parent = button.parent().normalName();
        if (parent.equals("p") || parent.matches("h[1-6]|dt|summary|th")) {
            return false;
        }
        return measure.text() > LINE_CHARACTERS || !button.text().matches(".*[?？]");
    }

    private static boolean isLinks(Measure measure) {
        return measure.links() > 0 && measure.linked() * 2L >= measure.text();
    }

    private static boolean isNamed(Element element, Measure measure, Position position) {
        if (element.attributesSize() == 0 || (element.nameIs("span") && position.inArticle())) {
            return false;
        }
        List<String> names = new ArrayList<>(element.classNames());
        if (!isIdOfHeading(element)) {
            names.add(element.id());
        }
        for (String name : names) {
            List<String> words = WORD_BOUNDARY
                    .splitAsStream(name)
                    .map(word -> word.toLowerCase(Locale.ROOT))
                    .filter(word -> !word.isEmpty() && !FILLERS.contains(word))
                    .toList();
            if (isLinks(measure) && words.stream().anyMatch(LINK_NAMES::contains)) {
                return true;
            }
            if (measure.links() + measure.buttons() > 0
                    && WIDGET.matcher(String.join(" ", words)).find()) {
                return true;
            }
            if (measure.buttons() > 0 && (words.contains("cookie") || words.contains("consent"))) {
                return measure.text() < 2 * NOTICE_CHARACTERS;
            }
            boolean notice = words.stream().anyMatch(NOTICE_NAMES::contains);
            if (!words.isEmpty()
                    && (notice || !position.inArticle())
                    && words.stream().allMatch(word -> NOTICE_NAMES.contains(word) || FRAME_NAMES.contains(word))) {
                return true;
            }
            if (words.equals(List.of("header"))
                    && position.before() == 0
                    && !position.inSection()
                    && measure.links() > 0) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns whether the element's ID appears to be generated from its heading, in which case the ID is no evidence of
     * boilerplate.
     */
    private static boolean isIdOfHeading(Element element) {
        Element first = element.firstElementChild();
        return element.hasClass("section")
                || (element.nameIs("section") && element.className().isEmpty())
                || (first != null
                        && first.normalName().matches("h[1-6]")
                        && first.ownText().replace(' ', '-').equalsIgnoreCase(element.id()));
    }

    /**
     * Detects menus, cookie notices and copyright lines that lack a descriptive name, at the start or end of a page.
     */
    private static boolean isUnnamed(Element element, Measure measure, Position position) {
        int after = position.page().prose() - position.before() - measure.prose();
        if (measure.text() == 0 || element.nameIs("span") || position.before() + after == 0) {
            return false;
        }
        boolean atEdge = position.before() * 10L <= after || after * 10L <= position.before();
        if (measure.links() >= 2 && measure.prose() <= 2L * measure.links() && measure.linked() > measure.prose()) {
            boolean partOfTable = element.nameIs("tr")
                    || element.nameIs("td")
                    || element.parent().nameIs("li");
            boolean outside = Math.min(position.before(), after) < LINE_CHARACTERS && atEdge;
            return (partOfTable ? position.before() == 0 || after == 0 : outside) && !isIntroduced(element);
        }
        // The limit on blocks keeps the search linear in deeply nested pages.
        if (measure.text() > NOTICE_CHARACTERS || measure.blocks() > NOTICE_BLOCKS) {
            return false;
        }
        if (measure.cookies() > 0 && measure.buttons() + measure.links() > 0 && measure.blocks() > 0) {
            return !element.nameIs("p") && measure.titles() == 0 && isConsent(element, measure);
        }
        return after == 0
                && measure.blocks() == 1
                && measure.text() < LINE_CHARACTERS
                && COPYRIGHT.matcher(element.text()).find();
    }

    private static boolean isConsent(Element element, Measure measure) {
        return measure.blocks() <= 4 && CONSENT.matcher(element.text()).find();
    }

    /**
     * Returns whether the element follows a heading, or a paragraph that ends in a colon. A link list in that position
     * is content.
     */
    private static boolean isIntroduced(Element element) {
        Element previous = element.previousElementSibling();
        return previous != null
                && (previous.normalName().matches("h[2-6]")
                        || (previous.nameIs("p") && previous.ownText().matches(".*[:：]")));
    }

    private static Set<String> words(String words) {
        return Set.of(words.split(" "));
    }
}
