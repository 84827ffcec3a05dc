package org.steelworks.ops.run.finetune;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.node.ObjectNode;
import org.steelworks.core.digest.Sha256;
import org.steelworks.data.finetune.row.ProgramInput;

/**
 * The input of a reward program for one completion.
 *
 * @param id the id in the line, or empty if it has none
 */
record RewardLine(String text, String id) {
    private static final int ID_DIGITS = 32;

    static RewardLine withoutId(ObjectNode fields) {
        return new RewardLine(write(fields), "");
    }

    /** The id is a digest of the other fields, so every worker and every attempt sends the same line. */
    static RewardLine withId(ObjectNode fields) {
        String id = Sha256.of(write(fields)).substring(0, ID_DIGITS);
        ObjectNode line = fields.deepCopy();
        ProgramInput.add(line, ProgramInput.ID, line.textNode(id));
        return new RewardLine(write(line), id);
    }

    /** Plain ASCII, so that a program reads the same whatever encoding it expects. */
    private static String write(ObjectNode fields) {
        try {
            return JSON.writer().with(JsonWriteFeature.ESCAPE_NON_ASCII).writeValueAsString(fields);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("a row cannot be written", e);
        }
    }
}
