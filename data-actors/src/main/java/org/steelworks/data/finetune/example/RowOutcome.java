package org.steelworks.data.finetune.example;

import java.util.List;
import org.steelworks.data.finetune.row.ChatMarkers;
import org.steelworks.data.finetune.row.Example;
import org.steelworks.data.finetune.row.ExampleFormat;
import org.steelworks.data.finetune.row.FieldUse;
import org.steelworks.data.finetune.row.RowValue;
import org.steelworks.text.chat.InvalidConversation;

/** The result of processing one input row. */
sealed interface RowOutcome {
    /** The row's number in its file. */
    long line();

    /** How the row's fields were used. Empty for an invalid row. */
    default List<FieldUse> fieldUses() {
        return List.of();
    }

    /**
     * The row is used for training or validation.
     *
     * @param samples one sample, unless the conversation was split. Each is one token sequence with its loss mask, or a
     *     chosen and a rejected sequence.
     * @param rewardInputs a prompt's reward inputs as JSON, or null for other examples
     * @param questionHash the hash of the first user message, which determines the train/validation split
     * @param variesWithSeed see {@link Example#variesWithSeed}
     * @param length the number of tokens before truncation
     * @param notes the modifications made to the example
     * @param chatMarker the first chat marker in the example's messages, or empty
     */
    record Used(
            long line,
            ExampleFormat format,
            List<List<int[]>> samples,
            String rewardInputs,
            long questionHash,
            boolean variesWithSeed,
            int length,
            List<Note> notes,
            List<FieldUse> fieldUses,
            String chatMarker)
            implements RowOutcome {
        boolean isBarePrompt() {
            return notes.contains(Note.BARE_PROMPT);
        }

        /** The outcome of an example that is only read, without a tokenizer. */
        static Used withoutTokens(long line, Example example, RowValue row) {
            return new Used(
                    line,
                    example.format(),
                    List.of(),
                    null,
                    QuestionHash.of(example, line),
                    example.variesWithSeed(),
                    0,
                    List.of(),
                    row.uses((use, text) -> true),
                    ChatMarkers.COMMON.firstIn(example));
        }
    }

    /**
     * The row is a valid example that this run cannot use.
     *
     * @param length the number of tokens before truncation, or 0 if it was not measured
     */
    record Skipped(long line, ExampleFormat format, SkipReason cause, int length, List<FieldUse> fieldUses)
            implements RowOutcome {}

    /**
     * The row is not a valid example.
     *
     * @param cause the category under which reports count it
     * @param field the faulty field, or empty for the whole row
     * @param problem a sentence on what was found and what was expected
     * @param expected the expected value, or empty if {@code problem} already states it
     */
    record Invalid(long line, String cause, String field, String problem, String expected, String excerpt)
            implements RowOutcome {
        Invalid(long line, InvalidConversation error, String excerpt) {
            this(line, error.kind().description(), error.field(), error.getMessage(), error.expected(), excerpt);
        }

        /** Whether the fault is in the run's reward or template, so that skipping such rows would hide it. */
        boolean isFatal() {
            return cause.equals(ExampleEncoder.INVALID_REFERENCE_ANSWER)
                    || cause.equals(ExampleEncoder.UNSPLITTABLE_TURN);
        }
    }

    /** Why a valid example is skipped. */
    enum SkipReason {
        TOO_LONG("longer than data.sequence_length"),
        NOTHING_LEARNT("no answer left after cutting"),
        NOT_FLAGGED("no answer is flagged for training"),
        UNDESIRABLE("labelled as undesirable"),
        EQUAL_ANSWERS("chosen and rejected are equal"),
        LONG_PROMPT("prompt longer than grpo.prompt_tokens"),
        NO_ROOM("prompt leaves no room for an answer in data.sequence_length"),
        ALSO_TRAINED("validation row whose question is also trained on");

        private final String description;

        SkipReason(String description) {
            this.description = description;
        }

        String description() {
            return description;
        }
    }

    /** A modification made to an example that is used. */
    enum Note {
        CUT("cut to data.sequence_length"),
        SPLIT("split into several samples, because later prompts do not repeat earlier turns exactly"),
        OMITTED("has text that the chat template omits; see data.template and data.thinking"),
        UNFLAGGED("has an answer that is flagged to have no loss"),
        EPISODE("as the start of episodes. The environment adds its first observation and its tools to these tokens"),
        BARE_PROMPT("only as a prompt, whose answer the student samples"),
        UNASKED("begins with an answer, which is only read"),
        UNANSWERED("ends with a question, which is left out");

        private final String description;

        Note(String description) {
            this.description = description;
        }

        String description() {
            return description;
        }
    }
}
