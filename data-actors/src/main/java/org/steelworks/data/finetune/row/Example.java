package org.steelworks.data.finetune.row;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.Talk;

/** The parsed content of a row, before tokenization. */
public sealed interface Example {

    /** The conversation through its last answer, or the prompt of a pair or of an unanswered example. */
    Talk talk();

    ExampleFormat format();

    /** Whether the row's label says that its answer is a bad one. */
    default boolean undesirable() {
        return false;
    }

    /**
     * A conversation for supervised fine-tuning.
     *
     * @param trained for each answer that follows a question, whether the row allows loss on it
     * @param unasked the number of answers before the first question, which serve only as context
     * @param unanswered the number of messages dropped after the last answer
     */
    record Answers(
            Talk talk, ExampleFormat format, List<Boolean> trained, int unasked, int unanswered, boolean undesirable)
            implements Example {}

    /** A prompt with two answers. */
    record Pair(Talk talk, ExampleFormat format, ChatMessage chosen, ChatMessage rejected) implements Example {}

    /**
     * A prompt for reinforcement learning.
     *
     * @param fields all fields of the row, with the prompt's text in {@code prompt} and the reference answer in
     *     {@code answer}
     */
    record Prompt(Talk talk, ExampleFormat format, ObjectNode fields, boolean undesirable) implements Example {}
}
