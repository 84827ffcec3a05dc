package org.steelworks.data.read.office;

import org.steelworks.data.read.page.PlainLayout;
import org.steelworks.data.read.record.DamagedInput;

/** The paragraphs and tables of a document as plain text. Not thread-safe. */
final class Paragraphs {
    /** The marker for text that is neither superscript nor subscript. */
    static final char BASELINE = ' ';

    private final PlainLayout text = new PlainLayout();
    /** The content of text boxes, buffered until the enclosing paragraph or table ends. */
    private final StringBuilder floating = new StringBuilder();

    private int cells;
    private char script = BASELINE;
    private int scriptFrom;

    /** Appends text. The marker is {@code ^} for superscript, {@code _} for subscript, or {@link #BASELINE}. */
    void append(String words, char mark) {
        setScript(mark);
        text.verbatim(cells > 0 ? words.replace('\n', ' ').replace('\t', ' ') : words);
    }

    /** Like {@link #append}, but throws if the document becomes too long. */
    void add(String words, char mark) throws DamagedInput {
        append(words, mark);
        if (text.length() + floating.length() > OfficeText.MAX_CHARS) {
            throw OfficeText.tooLong();
        }
    }

    void addFloating(String paragraphs) {
        floating.append(paragraphs).append("\n\n");
    }

    void endParagraph() {
        setScript(BASELINE);
        if (cells > 0) {
            text.space();
            return;
        }
        text.paragraph();
        if (!floating.isEmpty()) {
            text.verbatim(floating.toString().strip());
            text.paragraph();
            floating.setLength(0);
        }
    }

    void beginCell() {
        cells++;
    }

    void endCell() {
        cells--;
        text.tab();
    }

    void endRow() {
        text.line();
    }

    @Override
    public String toString() {
        return text.toString();
    }

    /**
     * Switches between baseline, superscript and subscript. Adjacent runs with the same mark are merged, because Word
     * splits them arbitrarily.
     */
    private void setScript(char mark) {
        if (mark != script) {
            if (script != BASELINE) {
                text.script(scriptFrom, script);
            }
            script = mark;
            scriptFrom = text.length();
        }
    }
}
