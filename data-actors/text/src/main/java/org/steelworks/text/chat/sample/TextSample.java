package org.steelworks.text.chat.sample;

import java.util.List;
import org.steelworks.text.chat.template.value.MarkedText;

/**
 * The text of one training sample.
 *
 * @param targets the spans to train on, in order. The text before each is exactly its prompt
 */
public record TextSample(MarkedText text, List<Span> targets) {
    /** The character range [{@code start}, {@code end}) of the assistant turn with message index {@code messageIndex}. */
    public record Span(int messageIndex, int start, int end) {}

    public TextSample {
        targets = List.copyOf(targets);
    }
}
