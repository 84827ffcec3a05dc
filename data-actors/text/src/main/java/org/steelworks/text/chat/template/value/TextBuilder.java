package org.steelworks.text.chat.template.value;

/** Puts a text together and has its length paid for, so that none outgrows the memory. */
public final class TextBuilder {
    private final Run run;
    private final StringBuilder text = new StringBuilder();
    private final StringBuilder marks = new StringBuilder();

    public TextBuilder(Run run) {
        this.run = run;
    }

    public TextBuilder add(MarkedText piece) {
        return add(piece.toString(), piece.marks());
    }

    public TextBuilder add(String ofTemplate) {
        return add(MarkedText.of(ofTemplate));
    }

    /** Characters that stand for one of another text, and are marked as it is. */
    public TextBuilder add(String replacement, MarkedText replaced, int at) {
        return add(replacement, replaced.marks().substring(at, at + 1).repeat(replacement.length()));
    }

    private TextBuilder add(String piece, String itsMarks) {
        run.spend(piece.length());
        text.append(piece);
        marks.append(itsMarks);
        return this;
    }

    public MarkedText build() {
        return new MarkedText(text.toString(), marks.toString());
    }
}
