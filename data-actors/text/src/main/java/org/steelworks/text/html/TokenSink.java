package org.steelworks.text.html;

/** Receives the tokens of a document in order. */
interface TokenSink {
    /** Processes a token, and returns how to tokenize the input after it. */
    Content accept(HtmlToken token);

    /** Whether the current element is one of SVG or MathML, where CDATA sections are text. */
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
