package org.steelworks.data.finetune.example;

import java.util.List;
import org.steelworks.data.finetune.row.ExampleFormat;
import org.steelworks.data.finetune.row.FieldUse;
import org.steelworks.text.chat.WrongTurn;

/** What became of a row. */
sealed interface Outcome {
    /** Its number in the file. */
    long line();

    /** What its fields were used for; empty if it is not an example. */
    default List<FieldUse> uses() {
        return List.of();
    }

    /**
     * It is learnt from.
     *
     * @param samples one, unless a conversation was split. Each has marked tokens: one row, or the rows of the chosen and the
     *     rejected answer
     * @param fields of a prompt, what its reward needs, as JSON; null for others
     * @param question equal for equal questions
     * @param length tokens before anything was cut
     * @param notes what was done to it
     */
    record Used(
            long line,
            ExampleFormat format,
            List<List<int[]>> samples,
            String fields,
            long question,
            int length,
            List<Note> notes,
            List<FieldUse> uses)
            implements Outcome {}

    /**
     * It is an example, and no use here.
     *
     * @param length as of those that are used
     */
    record LeftOut(long line, ExampleFormat format, Cause cause, int length, List<FieldUse> uses) implements Outcome {}

    /**
     * It is no example.
     *
     * @param cause as reports count it
     * @param field where the fault is; empty for the whole row
     * @param problem a sentence with what was found and expected
     * @param expected empty where the problem says it
     */
    record SetAside(long line, String cause, String field, String problem, String expected, String excerpt)
            implements Outcome {
        SetAside(long line, WrongTurn wrong, String excerpt) {
            this(line, wrong.kind().words(), wrong.field(), wrong.getMessage(), wrong.expected(), excerpt);
        }

        /** Whether the fault is in the run's reward or template, so that skipping such rows would hide it. */
        boolean isFatal() {
            return cause.equals(ExampleCoder.UNREADABLE_KEY) || cause.equals(ExampleCoder.UNLEARNABLE);
        }
    }

    /** Why an example is no use. */
    enum Cause {
        TOO_LONG("longer than data.sequence_length"),
        NOTHING_LEARNT("no answer left after cutting"),
        NOT_FLAGGED("no answer is flagged for training"),
        UNDESIRABLE("labelled as undesirable"),
        EQUAL_ANSWERS("chosen and rejected are equal"),
        LONG_PROMPT("prompt longer than grpo.prompt_tokens"),
        LONG_ROW("row longer than " + ExampleCoder.MAX_ROW_BYTES + " bytes");

        private final String words;

        Cause(String words) {
            this.words = words;
        }

        String words() {
            return words;
        }
    }

    /** What was done to an example that is used. */
    enum Note {
        CUT("cut to data.sequence_length"),
        SPLIT("split into several samples, because later prompts do not repeat earlier turns exactly"),
        OMITTED("has text that the chat template omits; see data.template and data.thinking"),
        UNFLAGGED("has an answer that is flagged to have no loss"),
        UNASKED("begins with an answer, which is only read"),
        UNANSWERED("ends with a question, which is left out");

        private final String words;

        Note(String words) {
            this.words = words;
        }

        String words() {
            return words;
        }
    }
}
