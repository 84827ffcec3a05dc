package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Map;

/**
 * The calls that an answer may contain.
 *
 * @param formats the call formats that the model may use
 * @param schemas the {@code parameters} of each callable function, by name
 * @param constraints the constraint of each function whose arguments must follow its schema, by name
 * @param allowsUnknown whether a well-formed call of a function without a schema is a call, and not text
 */
public record CallOptions(
        List<CallFormat> formats,
        Map<String, JsonNode> schemas,
        Map<String, Constraint> constraints,
        boolean allowsUnknown) {
    public static final CallOptions NONE = new CallOptions(List.of(), Map.of());

    /**
     * Decoding is constrained only after a call's opening tag, and never in the reasoning. Any other call of a
     * constrained function has to pass this test.
     */
    public interface Constraint {
        /** Whether constrained decoding could have written these arguments. */
        boolean allows(CallFormat.Arguments syntax, String arguments);
    }

    /** Options for the functions that have a schema. */
    public CallOptions(List<CallFormat> formats, Map<String, JsonNode> schemas, Map<String, Constraint> constraints) {
        this(formats, schemas, constraints, false);
    }

    /** Options without constraints. */
    public CallOptions(List<CallFormat> formats, Map<String, JsonNode> schemas) {
        this(formats, schemas, Map.of());
    }
}
