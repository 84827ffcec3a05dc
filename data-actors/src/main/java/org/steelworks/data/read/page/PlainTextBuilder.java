package org.steelworks.data.read.page;

/** Builds plain text from words, lines and paragraphs, without white space at the ends of lines. Not thread-safe. */
public final class PlainTextBuilder {
    private final StringBuilder text = new StringBuilder();

    /** Whether the character belongs to a script without spaces between words, or to its punctuation. */
    public static boolean isUnspaced(int c) {
        return (c >= 0x2E80 && c <= 0x30FF)
                || (c >= 0x3400 && c <= 0x9FFF)
                || (c >= 0xF900 && c <= 0xFAFF)
                || (c >= 0xFF00 && c <= 0xFF9F)
                || (c >= 0x20000 && c <= 0x3FFFF);
    }

    /**
     * Appends text, collapsing each run of white space to one space. A line break between two Chinese or Japanese
     * characters is removed.
     */
    void appendCollapsed(String content) {
        boolean space = false;
        boolean sawLineBreak = false;
        for (int i = 0; i < content.length(); i++) {
            char c = content.charAt(i);
            if (c <= ' ' || c == '\u00A0') {
                space = true;
                sawLineBreak |= c == '\n' || c == '\r';
            } else if (!isInvisible(c)) {
                if (space && !(sawLineBreak && isUnspaced(last()) && isUnspaced(c))) {
                    space();
                }
                text.append(c);
                space = false;
                sawLineBreak = false;
            }
        }
        if (space) {
            space();
        }
    }

    /** Appends text, preserving its white space. */
    public void appendVerbatim(String content) {
        for (int i = 0; i < content.length(); i++) {
            char c = content.charAt(i);
            if (c == '\n' || (c == '\r' && !content.startsWith("\n", i + 1))) {
                lineBreak();
            } else if (c != '\r' && !isInvisible(c)) {
                text.append(c == '\u00A0' ? ' ' : c);
            }
        }
    }

    /** Separates two words. */
    public void space() {
        if (!Character.isWhitespace(last())) {
            text.append(' ');
        }
    }

    /** Separates two cells of a row. */
    public void tab() {
        trim(" ");
        text.append('\t');
    }

    /** Starts a line, even after an empty one. */
    public void lineBreak() {
        trim(" \t");
        if (!text.isEmpty()) {
            text.append('\n');
        }
    }

    /** Starts a line unless one has just begun. */
    public void ensureNewLine() {
        trim(" \t");
        if (last() != '\n') {
            text.append('\n');
        }
    }

    /** Starts a paragraph unless one has just begun. */
    public void ensureNewParagraph() {
        ensureNewLine();
        if (text.length() > 1 && text.charAt(text.length() - 2) != '\n') {
            text.append('\n');
        }
    }

    /** Returns the current length, for use as the start offset of {@link #markSuperOrSubscript}. */
    public int length() {
        return text.length();
    }

    /** Marks the text from a position on as a superscript ({@code ^}) or a subscript ({@code _}). */
    public void markSuperOrSubscript(int from, char mark) {
        // More than 40 characters is assumed to be small print rather than a superscript or subscript.
        if (from < text.length() && text.length() - from <= 40) {
            String scriptText = text.substring(from);
            if (scriptText.indexOf('\n') < 0
                    && !Formulas.isOrdinalOrTrademark(from == 0 ? ' ' : text.charAt(from - 1), scriptText)) {
                text.replace(from, text.length(), Formulas.formatSuperOrSubscript(mark, scriptText));
            }
        }
    }

    @Override
    public String toString() {
        return text.toString().replaceAll("\\n{4,}", "\n\n\n").strip();
    }

    /** The soft hyphen, the zero-width space and the byte order mark. */
    private static boolean isInvisible(char c) {
        return c == '\u00AD' || c == '\u200B' || c == '\uFEFF';
    }

    private char last() {
        return text.isEmpty() ? '\n' : text.charAt(text.length() - 1);
    }

    private void trim(String characters) {
        while (characters.indexOf(last()) >= 0) {
            text.setLength(text.length() - 1);
        }
    }
}
