package org.steelworks.text.html;

import java.util.List;

/**
 * A token for the tree builder. Its name is a tag name or one of the pseudo names below, which no tag can have. A text
 * token can also be {@code closing}: the name of a truncated end tag becomes such a token, and is never output.
 */
final class HtmlToken {
    static final String TEXT = "#text";
    static final String COMMENT = "#comment";
    static final String DOCTYPE = "#doctype";
    static final String END = "#end";

    private final String name;
    private final boolean closing;
    private final boolean selfClosing;
    private final boolean blank;
    private final boolean nul;
    private final TokenText text;
    private final List<String> attributes;

    private HtmlToken(
            String name,
            boolean closing,
            boolean selfClosing,
            boolean blank,
            boolean nul,
            TokenText text,
            List<String> attributes) {
        this.name = name;
        this.closing = closing;
        this.selfClosing = selfClosing;
        this.blank = blank;
        this.nul = nul;
        this.text = text;
        this.attributes = attributes;
    }

    /** A comment, a doctype or the end of the document. */
    static HtmlToken of(String pseudoName) {
        return new HtmlToken(pseudoName, false, false, false, false, null, List.of());
    }

    /** @param attributes alternating lowercase names and values */
    static HtmlToken tag(String name, boolean closing, boolean selfClosing, List<String> attributes) {
        return new HtmlToken(name, closing, selfClosing, false, false, null, attributes);
    }

    /**
     * @param blank whether the tokenizer classifies the text as whitespace
     * @param nul whether it is ordinary (not raw) text that contains a NUL
     */
    static HtmlToken text(TokenText text, boolean closing, boolean blank, boolean nul) {
        return new HtmlToken(TEXT, closing, false, blank, nul, text, List.of());
    }

    String name() {
        return name;
    }

    boolean isText() {
        return name.equals(TEXT);
    }

    boolean isClosing() {
        return closing;
    }

    boolean isSelfClosing() {
        return selfClosing;
    }

    boolean isBlank() {
        return blank;
    }

    boolean hasNul() {
        return nul;
    }

    TokenText text() {
        return text;
    }

    List<String> attributes() {
        return attributes;
    }

    /** The value of the first attribute of that name, null if there is none. */
    String attribute(String key) {
        for (int i = 0; i < attributes.size(); i += 2) {
            if (attributes.get(i).equals(key)) {
                return attributes.get(i + 1);
            }
        }
        return null;
    }
}
