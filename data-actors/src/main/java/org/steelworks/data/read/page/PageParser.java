package org.steelworks.data.read.page;

import org.jsoup.nodes.Document;
import org.jsoup.nodes.Element;
import org.jsoup.parser.Parser;
import org.jsoup.parser.Tag;

/**
 * Parses HTML. Unlike in a browser, any element may close itself, because e-books and many pages are XHTML, where
 * {@code <script/>} or {@code <a id="x"/>} has no content.
 */
final class PageParser {
    private PageParser() {}

    static Document parse(String html) {
        // Keep the default limit on nesting. Without it, the time grows with the square of the depth.
        Parser parser = Parser.htmlParser();
        parser.tagSet().onNewTag(tag -> tag.set(Tag.SelfClose));
        Document page = parser.parseInput(html, "");
        for (Element listing : page.getElementsByTag("xmp")) {
            // jsoup stores this visible text as data, like a script.
            String text = listing.data();
            listing.empty().appendText(text);
        }
        return page;
    }
}
