package org.steelworks.text.chat;

import java.util.List;
import java.util.Optional;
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

    /** The tags of the reasoning block with which an output starts, if it starts with one. */
    public static Optional<ReasoningTags> atStartOf(String output) {
        String start = output.stripLeading();
        return Stream.of(values()).filter(tags -> start.startsWith(tags.open)).findFirst();
    }

    public String open() {
        return open;
    }

    public String close() {
        return close;
    }
}
