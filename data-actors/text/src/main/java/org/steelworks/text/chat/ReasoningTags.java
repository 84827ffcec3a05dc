package org.steelworks.text.chat;

import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The tags around a model's reasoning. */
public enum ReasoningTags {
    ANGLE(Reasoning.OPEN, Reasoning.CLOSE),
    /** The tags of Mistral's models. */
    SQUARE("[THINK]", "[/THINK]");

    /** The opening and closing tags of all kinds. */
    public static final List<String> ALL = Stream.of(values())
            .flatMap(tags -> Stream.of(tags.open, tags.close))
            .toList();

    private final String open;
    private final String close;

    ReasoningTags(String open, String close) {
        this.open = open;
        this.close = close;
    }

    /**
     * A model's tags. They are square only if the model has no other ones.
     *
     * @param isToken whether a text is one of the tokenizer's added tokens
     */
    public static ReasoningTags of(Predicate<String> isToken) {
        return isToken.test(SQUARE.close) && !isToken.test(ANGLE.close) ? SQUARE : ANGLE;
    }

    /** The tags of a text by or for a model with these tags. Data may have {@link #ANGLE} for every model. */
    public ReasoningTags in(String text) {
        return areAtStartOf(text) ? this : ANGLE;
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
