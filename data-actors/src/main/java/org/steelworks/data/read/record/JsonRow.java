package org.steelworks.data.read.record;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import java.nio.charset.CharacterCodingException;
import java.util.function.Predicate;
import org.steelworks.text.StrictUtf8;

/**
 * The result of parsing a record as a JSON object.
 *
 * @param object the object, or null on failure
 * @param problem the error message, or empty on success
 */
public record JsonRow(JsonNode object, String problem) {
    /** Reads a record strictly: UTF-8, and one JSON object. */
    public static JsonRow of(RawLine line, ReadingRules rules) {
        return of(line, rules, other -> false);
    }

    /** Parses a record strictly, but also accepts non-object values that match {@code alsoAccepted}. */
    public static JsonRow of(RawLine line, ReadingRules rules, Predicate<JsonNode> alsoAccepted) {
        if (!line.problem().isEmpty()) {
            return new JsonRow(null, line.problem());
        }
        String json;
        try {
            json = StrictUtf8.decode(line.bytes());
        } catch (CharacterCodingException e) {
            return new JsonRow(null, RecordParser.NOT_UTF8);
        }
        // Steel-LLM rejects a line that starts with a byte order mark.
        boolean hasBom = rules == ReadingRules.CORRECTED && line.number() == 1 && json.startsWith("\uFEFF");
        JsonNode record;
        try {
            record = RecordParser.json().readTree(hasBom ? json.substring(1) : json);
        } catch (JsonProcessingException e) {
            JsonLocation at = e.getLocation();
            String where = at == null ? "" : " at column " + at.getColumnNr();
            return new JsonRow(
                    null, "the record is not one JSON object" + where + ": " + errorMessage(e) + advice(json));
        }
        return record.isObject() || alsoAccepted.test(record)
                ? new JsonRow(record, "")
                : new JsonRow(null, "the record is " + Fields.kind(record) + ", expected a JSON object");
    }

    /** Returns a hint for common mistakes in typed or pasted JSON, or an empty string. */
    public static String advice(String json) {
        String line = json.replace("\uFEFF", "").strip();
        if (line.startsWith("```")) {
            return "; remove this Markdown code fence";
        }
        if (line.startsWith("//") || line.startsWith("#")) {
            return "; remove this comment, because JSON has none";
        }
        if (line.startsWith("{'") || line.startsWith("{\u201C")) {
            return "; JSON needs straight double quotes around names and texts";
        }
        return line.endsWith("},") || line.endsWith(",}") || line.endsWith(", }") ? "; remove the trailing comma" : "";
    }

    /** Simplifies Jackson's message by removing character codes, setting names and lists of expected tokens. */
    private static String errorMessage(JsonProcessingException e) {
        return e.getOriginalMessage()
                .replaceFirst("(?s)^Trailing token.*", "a second value follows it; put each on its own line")
                .replaceFirst("(?s) \\((?:start marker|for \\w+ starting) at .*|: enable `.*", "")
                .replaceFirst(", from `[^`]*`", "")
                .replaceFirst("(?s): (was expecting|maybe a|expected a valid value).*", "")
                .replaceFirst(" \\(code [0-9]+(?: / 0x[0-9a-f]+)?\\)", "");
    }
}
