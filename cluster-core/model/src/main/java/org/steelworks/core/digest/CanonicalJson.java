package org.steelworks.core.digest;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.TreeMap;

/**
 * Writes canonical JSON, so that equal values have equal digests. Keys are sorted by UTF-16 code unit, there is no
 * whitespace, and non-ASCII characters are not escaped.
 */
public final class CanonicalJson {
    private static final ObjectMapper MAPPER = new ObjectMapper(JsonFactory.builder()
                    .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                    .build())
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .configure(JsonWriteFeature.ESCAPE_NON_ASCII.mappedFeature(), false);

    private CanonicalJson() {}

    /** The canonical text of a value. */
    public static String write(JsonNode value) {
        try {
            return MAPPER.writeValueAsString(sorted(value));
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("value cannot be written as JSON: " + e.getOriginalMessage(), e);
        }
    }

    /**
     * Parses one JSON value. Rejects duplicate keys and trailing text.
     *
     * @param source the file or origin, for error messages
     * @throws IllegalArgumentException with the position and cause, if the text is not a single JSON value
     */
    public static JsonNode read(String text, String source) {
        return read(MAPPER.reader(), text, source);
    }

    /** As {@link #read}, but accepts a byte-order mark, and the {@code Infinity} and {@code NaN} that Python writes. */
    public static JsonNode readLeniently(String text, String source) {
        return read(
                MAPPER.reader().with(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS),
                text.startsWith("\uFEFF") ? text.substring(1) : text,
                source);
    }

    private static JsonNode read(ObjectReader reader, String text, String source) {
        JsonNode value;
        try {
            value = reader.readTree(text);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException(
                    source + JsonErrorPosition.of(e) + ": not JSON: " + e.getOriginalMessage(), e);
        }
        if (value == null || value.isMissingNode()) {
            throw new IllegalArgumentException(source + ": empty, one JSON value was expected");
        }
        return value;
    }

    private static JsonNode sorted(JsonNode value) {
        if (value.isObject()) {
            TreeMap<String, JsonNode> byKey = new TreeMap<>();
            value.fields().forEachRemaining(field -> byKey.put(field.getKey(), sorted(field.getValue())));
            ObjectNode object = MAPPER.createObjectNode();
            byKey.forEach(object::set);
            return object;
        }
        if (value.isArray()) {
            ArrayNode array = MAPPER.createArrayNode();
            value.forEach(element -> array.add(sorted(element)));
            return array;
        }
        return value;
    }
}
