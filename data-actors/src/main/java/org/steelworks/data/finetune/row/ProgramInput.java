package org.steelworks.data.finetune.row;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;

/**
 * The fields of a row that a reward program gets. Some names have a fixed meaning in its input. A column that has such a
 * name and another value is passed with the prefix {@code row_}, so that no value is lost.
 */
public final class ProgramInput {
    public static final String PROMPT = "prompt";
    public static final String ANSWER = "answer";
    public static final String COMPLETION = "completion";
    public static final String CUT_OFF = "cut_off";

    public static final String MESSAGES = "messages";

    /** Takes the place of {@link #MESSAGES} for a single answer whose row has a column of that name. */
    public static final String CONVERSATION = "steelworks_conversation";

    /** Rows often have a column {@code id}, which must keep its name. */
    public static final String ID = "steelworks_id";

    private static final String PREFIX = "row_";

    private ProgramInput() {}

    /**
     * Returns the input without the fields that depend on the completion.
     *
     * @param row the row as it is in its file
     * @param fields the row's fields with the text of its prompt
     * @param answer the reference answer, or null
     */
    public static ObjectNode of(JsonNode row, ObjectNode fields, JsonNode answer) {
        ObjectNode input = fields.objectNode().setAll(fields);
        input.remove(List.of(COMPLETION, CUT_OFF));
        input.set(ANSWER, answer);
        for (String name : List.of(PROMPT, ANSWER, COMPLETION, CUT_OFF)) {
            if (row.has(name)
                    && !RowValue.of(row.get(name)).isNull()
                    && !row.get(name).equals(input.get(name))) {
                keep(input, name, row.get(name));
            }
        }
        return input;
    }

    /** Returns the row's own value of a field that {@link #of} has replaced, or null if it had no other. */
    public static JsonNode replaced(ObjectNode input, String name) {
        return input.get(PREFIX + name);
    }

    /** Sets a further field of an input. A column of that name gets the prefix. */
    public static void add(ObjectNode input, String name, JsonNode value) {
        if (input.hasNonNull(name)) {
            keep(input, name, input.get(name));
        }
        input.set(name, value);
    }

    private static void keep(ObjectNode input, String name, JsonNode column) {
        String free = PREFIX + name;
        while (input.has(free)) {
            free = PREFIX + free;
        }
        input.set(free, column);
    }
}
