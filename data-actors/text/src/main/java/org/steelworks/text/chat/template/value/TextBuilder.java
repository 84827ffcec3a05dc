package org.steelworks.text.chat.template.value;

/** Builds a {@link MarkedText}. Each character is charged to the step budget, which bounds memory use. */
public final class TextBuilder {
    private final RenderContext context;
    private final StringBuilder text = new StringBuilder();
    private final StringBuilder marks = new StringBuilder();

    public TextBuilder(RenderContext context) {
        this.context = context;
    }

    public TextBuilder add(MarkedText piece) {
        return add(piece.toString(), piece.marks());
    }

    public TextBuilder add(String templateText) {
        return add(MarkedText.of(templateText));
    }

    /** Appends the replacement for one character of another text, with that character's mark. */
    public TextBuilder add(String replacement, MarkedText replaced, int offset) {
        return add(replacement, replaced.marks().substring(offset, offset + 1).repeat(replacement.length()));
    }

    private TextBuilder add(String piece, String pieceMarks) {
        context.charge(piece.length());
        text.append(piece);
        marks.append(pieceMarks);
        return this;
    }

    public MarkedText build() {
        return new MarkedText(text.toString(), marks.toString());
    }
}
