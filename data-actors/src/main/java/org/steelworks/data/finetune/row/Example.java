package org.steelworks.data.finetune.row;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.Talk;

/** What a row says, before it is tokens. */
public sealed interface Example {

    /** The conversation up to where the assistant speaks last, or is to speak. */
    Talk talk();

    ExampleFormat format();

    /** Whether the row's label says that its answer is a bad one. */
    default boolean undesirable() {
        return false;
    }

    /**
     * A conversation to learn from.
     *
     * @param trained for each answer that follows a question, whether the row allows loss on it
     * @param unasked answers in front of the first question, which are only read
     * @param unanswered messages behind the last answer, which were left out
     */
    record Answers(
            Talk talk, ExampleFormat format, List<Boolean> trained, int unasked, int unanswered, boolean undesirable)
            implements Example {}

    /** A prompt with two answers. */
    record Pair(Talk talk, ExampleFormat format, ChatMessage chosen, ChatMessage rejected) implements Example {}

    /**
     * A prompt that is to be answered.
     *
     * @param fields all that the row says, with the prompt's text in {@code prompt} and the right answer in {@code answer}
     */
    record Prompt(Talk talk, ExampleFormat format, ObjectNode fields, boolean undesirable) implements Example {}
}
