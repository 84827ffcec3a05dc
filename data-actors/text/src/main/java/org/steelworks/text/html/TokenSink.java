package org.steelworks.text.html;

/** Receives the tokens of a document in order. */
interface TokenSink {
    /** Processes a token, and returns how to tokenize the input after it. */
    Content accept(HtmlToken token);

    /** Whether the current element is an SVG or MathML element, in which CDATA sections are text. */
    boolean isForeign();

    /** The tokenizer's content modes. {@code ESCAPABLE} is HTML5's RCDATA, and {@code RAW} is RAWTEXT. */
    enum Content {
        DATA,
        ESCAPABLE,
        RAW,
        SCRIPT,
        PLAIN
    }
}
