package org.steelworks.text.chat;

import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.steelworks.text.chat.template.value.MarkedText;

/** The tags around a model's reasoning. */
public enum ReasoningTags {
    ANGLE(Reasoning.OPEN, Reasoning.CLOSE),
    /** The tags of Mistral's models. */
    SQUARE("[THINK]", "[/THINK]"),
    /** The tags of Gemma 4. The opening one is a token and the name of the channel. */
    CHANNEL("<|channel>thought", "<channel|>");

    /** The {@link #tokens} of all kinds. */
    public static final List<String> ALL =
            Stream.of(values()).flatMap(tags -> tags.tokens().stream()).toList();

    private final String open;
    private final String close;

    ReasoningTags(String open, String close) {
        this.open = open;
        this.close = close;
    }

    /**
     * A model's tags. They are {@link #ANGLE} unless the model has only another kind.
     *
     * @param isToken whether a text is one of the tokenizer's added tokens
     */
    public static ReasoningTags of(Predicate<String> isToken) {
        return Stream.of(values())
                .filter(tags -> isToken.test(tags.close))
                .findFirst()
                .orElse(ANGLE);
    }

    /** The tags of a text by or for a model with these tags. Data may have {@link #ANGLE} for every model. */
    public ReasoningTags in(String text) {
        return areAtStartOf(text) ? this : ANGLE;
    }

    /** Like {@link #in(String)}, for an output whose prompt may have opened the block. No template opens a square one. */
    public ReasoningTags in(String output, boolean startsInReasoning) {
        return startsInReasoning && this == CHANNEL ? this : in(output);
    }

    /** The parts of the opening and the closing tag that may be single tokens. */
    public List<String> tokens() {
        return List.of(this == CHANNEL ? open.substring(0, open.indexOf('>') + 1) : open, close);
    }

    /** Returns a reasoning block as the models write it. The tags are the template's text. */
    public MarkedText around(MarkedText reasoning) {
        String lineBreak = this == SQUARE ? "" : "\n";
        return MarkedText.concat(List.of(MarkedText.of(open + lineBreak), reasoning, MarkedText.of(lineBreak + close)));
    }

    public boolean areAtStartOf(String text) {
        return text.stripLeading().startsWith(open);
    }

    public String open() {
        return open;
    }

    public String close() {
        return close;
    }
}
