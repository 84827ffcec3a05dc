package org.steelworks.text.html;

import java.util.Set;
import org.steelworks.text.html.Element.Namespace;

/** HTML5's parsing rules for foreign content, which is SVG and MathML. */
record ForeignRules(Tree tree, TreeBuilder rules) {
    private static final Set<String> BREAK_OUT = Categories.words(
            "b big blockquote body br center code dd div dl dt em embed h1 h2 h3 h4 h5 h6 head hr i img li listing menu"
                    + " meta nobr ol p pre ruby s small span strong strike sub sup table tt u ul var");

    /** Processes a token, and returns whether it must be reprocessed. */
    boolean apply(HtmlToken token) {
        if (token.isClosing()) {
            return end(token);
        }
        switch (token.name()) {
            case HtmlToken.TEXT -> {
                tree.insertText(token.hasNul() ? token.text().withReplacedNuls() : token.text());
                tree.framesetAllowed &= token.isBlank();
            }
            case HtmlToken.COMMENT -> tree.insertComment();
            case HtmlToken.DOCTYPE -> {}
            default -> {
                return breaksOut(token) ? breakOut() : start(token);
            }
        }
        return false;
    }

    private static boolean breaksOut(HtmlToken token) {
        boolean isFont = token.name().equals("font")
                && (token.attribute("color") != null
                        || token.attribute("face") != null
                        || token.attribute("size") != null);
        return isFont || BREAK_OUT.contains(token.name());
    }

    private boolean breakOut() {
        Element current;
        do {
            tree.open.pop();
            current = tree.open.current();
        } while (!current.isTextIntegrationPoint() && !current.isHtmlIntegrationPoint() && !current.isHtml());
        return true;
    }

    private boolean start(HtmlToken token) {
        Namespace namespace = tree.open.current().namespace();
        tree.insert(new Element(token.name(), namespace, token.attributes()));
        if (token.isSelfClosing()) {
            tree.open.pop();
        }
        return false;
    }

    private boolean end(HtmlToken token) {
        Element closed = tree.open.lastForeign(token.name());
        if (closed != null) {
            tree.open.popThrough(closed);
            return false;
        }
        return rules.apply(token);
    }
}
