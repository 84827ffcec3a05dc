package org.steelworks.data.finetune.row;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;

/**
 * The fields of a row that a reward program gets. Four names have a fixed meaning in its input. A column that has such a
 * name and another value is passed with the prefix {@code row_}, so that no value is lost.
 */
public final class ProgramInput {
    public static final String PROMPT = "prompt";
    public static final String ANSWER = "answer";
    public static final String COMPLETION = "completion";
    public static final String CUT_OFF = "cut_off";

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
                String free = PREFIX + name;
                while (input.has(free)) {
                    free = PREFIX + free;
                }
                input.set(free, row.get(name));
            }
        }
        return input;
    }
}
