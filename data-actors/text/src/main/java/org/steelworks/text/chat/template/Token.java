package org.steelworks.text.chat.template;

/**
 * A word or sign of a template, or the text between its tags.
 *
 * @param text for {@link Kind#STRING} what the quoted text stands for
 * @param line from 1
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
        /** Behind the last one. */
        END
    }

    boolean is(Kind other, String itsText) {
        return kind == other && text.equals(itsText);
    }
}
