package org.steelworks.data.read;

import java.util.Set;
import org.jsoup.Jsoup;
import org.jsoup.nodes.Document;
import org.jsoup.nodes.Element;
import org.jsoup.nodes.Node;
import org.jsoup.nodes.TextNode;
import org.jsoup.select.NodeTraversor;
import org.jsoup.select.NodeVisitor;

/** The text that a reader of a web page sees: a blank line between paragraphs, a line for each item and row. */
final class PageText {
    private static final String UNSEEN = "script, style, noscript, template, svg, head, iframe, nav, footer, [hidden]";
    private static final Set<String> PARAGRAPHS = Set.of(
            "p",
            "div",
            "section",
            "article",
            "main",
            "header",
            "aside",
            "h1",
            "h2",
            "h3",
            "h4",
            "h5",
            "h6",
            "ul",
            "ol",
            "dl",
            "table",
            "blockquote",
            "pre",
            "figure",
            "form",
            "hr");
    private static final Set<String> LINES = Set.of("li", "tr", "dt", "dd", "caption", "figcaption", "option");

    private PageText() {}

    static String of(String html) {
        Document page = Jsoup.parse(html);
        String title = page.title().strip();
        page.select(UNSEEN).remove();
        StringBuilder text = new StringBuilder();
        NodeTraversor.traverse(new Writer(text), page.body());
        String body = text.toString()
                .replaceAll("[ \\t]+\\n", "\n")
                .replaceAll("\\n{3,}", "\n\n")
                .strip();
        return title.isEmpty() || body.startsWith(title) ? body : title + "\n\n" + body;
    }

    private static final class Writer implements NodeVisitor {
        private final StringBuilder text;

        Writer(StringBuilder text) {
            this.text = text;
        }

        @Override
        public void head(Node node, int depth) {
            if (node instanceof TextNode words) {
                boolean kept = words.parent() instanceof Element parent && parent.closest("pre") != null;
                words(kept ? words.getWholeText() : words.text());
            } else if (node instanceof Element element) {
                between(element);
                if (element.normalName().equals("br")) {
                    text.append('\n');
                }
            }
        }

        @Override
        public void tail(Node node, int depth) {
            if (node instanceof Element element) {
                between(element);
                if (Set.of("td", "th").contains(element.normalName())) {
                    text.append('\t');
                }
            }
        }

        private void words(String words) {
            boolean begins = text.isEmpty() || Character.isWhitespace(text.charAt(text.length() - 1));
            text.append(begins ? words.stripLeading() : words);
        }

        private void between(Element element) {
            String name = element.normalName();
            if (PARAGRAPHS.contains(name)) {
                ends("\n\n");
            } else if (LINES.contains(name)) {
                ends("\n");
            }
        }

        private void ends(String border) {
            while (!text.isEmpty() && text.charAt(text.length() - 1) == ' ') {
                text.setLength(text.length() - 1);
            }
            int there = 0;
            while (there < text.length() && text.charAt(text.length() - 1 - there) == '\n') {
                there++;
            }
            if (!text.isEmpty() && there < border.length()) {
                text.append(border, there, border.length());
            }
        }
    }
}
