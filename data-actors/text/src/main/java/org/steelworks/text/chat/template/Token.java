package org.steelworks.text.chat.template;

/**
 * A lexical token of a template.
 *
 * @param text the token's text, which is unescaped for a {@link Kind#STRING}
 * @param line the one-based line number
 */
record Token(Kind kind, String text, int line) {
    enum Kind {
        TEXT,
        OUTPUT,
        STATEMENT,
        /** Ends an output or a statement. */
        CLOSE,
        NAME,
        STRING,
        INTEGER,
        DECIMAL,
        SIGN,
        /** The end of the template. */
        END
    }

    boolean is(Kind expectedKind, String expectedText) {
        return kind == expectedKind && text.equals(expectedText);
    }
}
