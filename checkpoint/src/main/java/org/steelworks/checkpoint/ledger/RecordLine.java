package org.steelworks.checkpoint.ledger;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.ledger.StepRecord;
import org.steelworks.core.spec.Keyed;

/** Converts between step records and ledger lines. Keys have a fixed order, so equal ledgers are byte-identical. */
final class RecordLine {
    private RecordLine() {}

    static ObjectNode write(StepRecord record) {
        ObjectNode line = JsonNodeFactory.instance.objectNode();
        line.put("step", record.step())
                .put("outcome", record.outcome().key())
                .put("gradient", record.gradient().hex())
                .put(
                        "weights",
                        record.weights() == null ? null : record.weights().hex());
        line.putArray("samples").add(record.firstSample()).add(record.endSample());
        if (record.answers() != null) {
            line.put("answers", record.answers().hex());
        }
        return line;
    }

    /** Parses a step line. {@code name} and {@code lineNumber} locate it in error messages. */
    static StepRecord read(ObjectNode line, String name, long lineNumber) {
        try {
            JsonNode weights = line.path("weights");
            JsonNode samples = line.path("samples");
            return new StepRecord(
                    requireLong(line.path("step")),
                    outcome(line.path("outcome").asText()),
                    Digest128.parse(line.path("gradient").asText()),
                    weights.isTextual() ? Digest128.parse(weights.asText()) : null,
                    requireLong(samples.path(0)),
                    requireLong(samples.path(1)),
                    line.has("answers") ? Digest128.parse(line.path("answers").asText()) : null);
        } catch (IllegalArgumentException e) {
            throw new FormatException(
                    name + ", line " + lineNumber + ": " + e.getMessage() + ": the ledger is damaged", e);
        }
    }

    private static StepRecord.Outcome outcome(String key) {
        return Keyed.find(StepRecord.Outcome.class, key)
                .orElseThrow(
                        () -> new IllegalArgumentException("outcome '" + key + "' is neither applied nor skipped"));
    }

    private static long requireLong(JsonNode value) {
        if (!value.isIntegralNumber()) {
            throw new IllegalArgumentException("a whole number is missing");
        }
        return value.longValue();
    }
}
