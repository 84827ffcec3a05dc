package org.steelworks.data.read.office;

import org.steelworks.data.read.page.PlainTextBuilder;
import org.steelworks.data.read.record.DamagedInput;

/** The paragraphs and tables of a document as plain text. Not thread-safe. */
final class Paragraphs {
    /** The marker for text that is neither superscript nor subscript. */
    static final char BASELINE = ' ';

    private final PlainTextBuilder text = new PlainTextBuilder();
    /** The content of text boxes, buffered until the enclosing paragraph or table ends. */
    private final StringBuilder pendingTextBoxes = new StringBuilder();

    private int cellDepth;
    private char script = BASELINE;
    private int scriptStart;

    /** Appends text. The marker is {@code ^} for superscript, {@code _} for subscript, or {@link #BASELINE}. */
    void append(String content, char scriptMarker) {
        setScript(scriptMarker);
        text.appendVerbatim(cellDepth > 0 ? content.replace('\n', ' ').replace('\t', ' ') : content);
    }

    /** Like {@link #append}, but throws if the document becomes too long. */
    void appendChecked(String content, char scriptMarker) throws DamagedInput {
        append(content, scriptMarker);
        if (text.length() + pendingTextBoxes.length() > OfficeText.MAX_CHARS) {
            throw OfficeText.tooLong();
        }
    }

    void addTextBox(String paragraphs) {
        pendingTextBoxes.append(paragraphs).append("\n\n");
    }

    void endParagraph() {
        setScript(BASELINE);
        if (cellDepth > 0) {
            text.space();
            return;
        }
        text.ensureNewParagraph();
        if (!pendingTextBoxes.isEmpty()) {
            text.appendVerbatim(pendingTextBoxes.toString().strip());
            text.ensureNewParagraph();
            pendingTextBoxes.setLength(0);
        }
    }

    void beginCell() {
        cellDepth++;
    }

    void endCell() {
        cellDepth--;
        text.tab();
    }

    void endRow() {
        text.ensureNewLine();
    }

    @Override
    public String toString() {
        return text.toString();
    }

    /**
     * Switches between baseline, superscript and subscript. Adjacent runs with the same mark are merged, because Word
     * splits them arbitrarily.
     */
    private void setScript(char scriptMarker) {
        if (scriptMarker != script) {
            if (script != BASELINE) {
                text.markSuperOrSubscript(scriptStart, script);
            }
            script = scriptMarker;
            scriptStart = text.length();
        }
    }
}
