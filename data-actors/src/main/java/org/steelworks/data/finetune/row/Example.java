package org.steelworks.data.finetune.row;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ParsedConversation;

/** The parsed content of a row, before tokenization. */
public sealed interface Example {

    /**
     * Returns the conversation up to and including its last answer for SFT, or the prompt for DPO and reinforcement
     * learning.
     */
    ParsedConversation conversation();

    ExampleFormat format();

    /** The arguments of the environment's reset, which may be none. Empty if the run has no environment. */
    default Optional<ObjectNode> reset() {
        return Optional.empty();
    }

    /** Whether equal rows are different tasks, because each sample gives the environment another seed. */
    default boolean variesWithSeed() {
        return reset().filter(arguments -> !arguments.has("seed")).isPresent();
    }

    /** The answers that have a loss. */
    default List<ChatMessage> learntAnswers() {
        return List.of();
    }

    /** Whether the row's KTO-style label marks its answer as undesirable. */
    default boolean undesirable() {
        return false;
    }

    /**
     * A conversation for supervised fine-tuning.
     *
     * @param lossFlags for each assistant turn after the first question, whether it is included in the loss
     * @param leadingAnswers the number of assistant turns before the first question, which are excluded from the loss
     * @param droppedTrailingMessages the number of messages dropped after the last assistant turn
     */
    record Supervised(
            ParsedConversation conversation,
            ExampleFormat format,
            List<Boolean> lossFlags,
            int leadingAnswers,
            int droppedTrailingMessages,
            boolean undesirable)
            implements Example {
        @Override
        public List<ChatMessage> learntAnswers() {
            List<ChatMessage> answers = conversation.messages().stream()
                    .filter(ExampleReader::isAnswer)
                    .skip(leadingAnswers)
                    .toList();
            return IntStream.range(0, answers.size())
                    .filter(lossFlags::get)
                    .mapToObj(answers::get)
                    .toList();
        }
    }

    /** A preference pair: a prompt with a chosen and a rejected answer. */
    record Pair(ParsedConversation conversation, ExampleFormat format, ChatMessage chosen, ChatMessage rejected)
            implements Example {
        @Override
        public List<ChatMessage> learntAnswers() {
            return List.of(chosen, rejected);
        }
    }

    /**
     * A prompt for reinforcement learning.
     *
     * @param fields all fields of the row, with the prompt's text in {@code prompt} and the reference answer in
     *     {@code answer}
     * @param programInput the fields for a reward program; see {@link ProgramInput}
     */
    record Prompt(
            ParsedConversation conversation,
            ExampleFormat format,
            ObjectNode fields,
            ObjectNode programInput,
            boolean undesirable,
            Optional<ObjectNode> reset)
            implements Example {
        /** A prompt of a run without an environment. */
        public Prompt(
                ParsedConversation conversation,
                ExampleFormat format,
                ObjectNode fields,
                ObjectNode programInput,
                boolean undesirable) {
            this(conversation, format, fields, programInput, undesirable, Optional.empty());
        }
    }
}
