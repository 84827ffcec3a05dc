package org.steelworks.data.finetune.row;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.UncheckedIOException;
import org.steelworks.text.chat.InvalidConversation;

/** Reads the arguments of an environment's reset from a row. */
public final class ResetField {
    private static final JsonMapper SORTED =
            JsonMapper.builder().enable(JsonNodeFeature.WRITE_PROPERTIES_SORTED).build();

    private ResetField() {}

    /**
     * Returns the row's arguments, which may be none. Null members are dropped, because Parquet and Arrow add them for the
     * keys of other rows.
     *
     * @throws InvalidConversation if the field is neither empty, an object, nor the text of one
     */
    static ObjectNode read(RowValue row) {
        RowValue field = row.field(EpisodeRow.RESET);
        if (field == null || (field.isEmpty() && !field.node().isArray())) {
            return JsonNodeFactory.instance.objectNode();
        }
        if (!(field.parsed().node() instanceof ObjectNode arguments)) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.INVALID_RESET,
                    field.location(),
                    "is " + field.parsed().describeType() + " (" + field.excerpt() + ")",
                    "an object with the arguments of the environment's reset, such as {\"level\": 2}");
        }
        field.use(Use.RESET);
        ObjectNode copy = arguments.deepCopy();
        dropNulls(copy);
        return copy;
    }

    private static void dropNulls(JsonNode value) {
        if (value.isObject()) {
            value.properties().removeIf(member -> RowValue.of(member.getValue()).isNull());
        }
        value.forEach(ResetField::dropNulls);
    }

    /** Returns a text that tells an example's arguments from others, in any order of keys. It is empty without an environment. */
    public static String identity(Example example) {
        try {
            return example.reset().isEmpty()
                    ? ""
                    : SORTED.writeValueAsString(example.reset().get());
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException(e);
        }
    }
}
