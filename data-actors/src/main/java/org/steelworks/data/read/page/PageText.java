package org.steelworks.data.read.page;

import java.util.List;
import java.util.function.Predicate;
import org.jsoup.nodes.Document;
import org.jsoup.nodes.Element;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.text.encoding.Encoding;

/** Extracts the visible text of a web page. Time and memory are linear in the size of the page. */
public final class PageText {
    /**
     * More than one replacement character per this many characters indicates the wrong encoding, rather than a few
     * invalid bytes.
     */
    private static final int MIN_CHARS_PER_DECODE_ERROR = 50;

    /**
     * If a page has at most this many visible prose characters, a longer hidden element may be treated as its content.
     */
    private static final int SHORT_PAGE_CHARS = 600;

    private static final int MIN_HIDDEN_TO_VISIBLE_RATIO = 4;

    private PageText() {}

    /**
     * Extracts the title and main content of a page. Invalid bytes become U+FFFD, as in a browser.
     *
     * @throws DamagedInput if the page is in another encoding
     */
    public static String of(byte[] html, Encoding encoding) throws DamagedInput {
        return checkEncoding(of(PageEncoding.decode(html, encoding)), encoding);
    }

    /** The title and the main content of a page. */
    public static String of(String html) {
        Document page = PageParser.parse(html);
        Predicate<Element> hidden = HiddenElements.of(page);
        PageStats measures = PageStats.of(page.body(), hidden);
        if (measures.of(page.body()).text() == 0) {
            // Nothing is visible, so assume that JavaScript reveals the hidden elements.
            hidden = HiddenElements::isNeverText;
            measures = PageStats.of(page.body(), hidden);
        } else if (measures.of(page.body()).proseChars() <= SHORT_PAGE_CHARS) {
            hidden = hidden.and(
                    revealedByScript(page.body(), measures.of(page.body()).proseChars())
                            .negate());
            measures = PageStats.of(page.body(), hidden);
        }
        MainContent content = MainContent.of(page.body(), hidden, measures);
        String text = PageWriter.write(content.roots(), content.skipped());
        String title = page.title().strip();
        String firstLine = text.lines().findFirst().orElse("");
        boolean titleIsRedundant = text.startsWith(title) || (!firstLine.isEmpty() && title.contains(firstLine));
        return text.isEmpty() || titleIsRedundant || content.hasOwnTitle() ? text : (title + "\n\n" + text).strip();
    }

    /**
     * Matches elements that probably hold an article that JavaScript reveals. Some sites show only a heading or
     * placeholder until their script has run.
     */
    private static Predicate<Element> revealedByScript(Element body, int visibleProse) {
        PageStats statsWithHidden = PageStats.of(body, HiddenElements::isNeverText);
        int minProse = Math.max(
                SHORT_PAGE_CHARS,
                Math.max(
                        MIN_HIDDEN_TO_VISIBLE_RATIO * visibleProse,
                        statsWithHidden.of(body).proseChars() / 2));
        return element -> statsWithHidden.of(element).proseChars() > minProse
                && statsWithHidden.of(element).cookies() == 0
                && !element.nameIs("dialog")
                && !element.attr("role").contains("dialog")
                && !element.className().contains("modal");
    }

    /**
     * Extracts the text of an e-book chapter. Sidebars and headers are kept, because books have no site boilerplate.
     *
     * @throws DamagedInput if the chapter is in another encoding
     */
    public static String ofChapter(String html, Encoding encoding) throws DamagedInput {
        Document page = PageParser.parse(html);
        return checkEncoding(
                PageWriter.write(List.of(page.body()), HiddenElements.of(page).or(BoilerplateRule::isNavigation)),
                encoding);
    }

    private static String checkEncoding(String text, Encoding encoding) throws DamagedInput {
        long decodeErrors = text.chars().filter(c -> c == '\uFFFD').count();
        if (decodeErrors > 1 && decodeErrors * MIN_CHARS_PER_DECODE_ERROR > text.length()) {
            throw new DamagedInput("the page is not " + encoding.key() + " text; save it as UTF-8");
        }
        return text;
    }
}
