package org.steelworks.text.grammar;

import java.util.Optional;
import java.util.function.Supplier;

/**
 * Thrown if a JSON Schema cannot be used for constrained decoding. The message gives the path in the schema, the reason
 * and a remedy.
 */
public final class RefusedSchema extends RuntimeException {
    /** Why a schema is refused. */
    public enum Reason {
        /** It is outside the supported subset, or too large. */
        UNSUPPORTED,
        /** It is not a valid schema. */
        INVALID,
        /** No value satisfies it. */
        UNSATISFIABLE
    }

    private static final int MAX_QUOTE_LENGTH = 200;

    private final Reason reason;

    private RefusedSchema(Reason reason, String message) {
        super(message, null, false, false);
        this.reason = reason;
    }

    static RefusedSchema unsupported(String path, String keyword, String advice) {
        return new RefusedSchema(
                Reason.UNSUPPORTED, "the keyword '" + keyword + "' at " + path + " is not supported" + advice);
    }

    static RefusedSchema pattern(String path, String pattern, String detail) {
        return unsupported(
                path,
                "pattern",
                " with " + quoted(pattern) + ", which " + detail + ": simplify it, or check it in the client");
    }

    /** Quotes user-supplied text for an error message, truncating it if it is long. */
    static String quoted(String text) {
        boolean fits = text.codePointCount(0, text.length()) <= MAX_QUOTE_LENGTH;
        return "'" + (fits ? text : text.substring(0, text.offsetByCodePoints(0, MAX_QUOTE_LENGTH)) + "...") + "'";
    }

    /** Compiles an optional subschema. Returns empty if it is unsatisfiable. */
    static Optional<Grammar> ifSatisfiable(Supplier<Grammar> compile) {
        try {
            return Optional.of(compile.get());
        } catch (RefusedSchema e) {
            if (e.reason != Reason.UNSATISFIABLE) {
                throw e;
            }
            return Optional.empty();
        }
    }

    static RefusedSchema tooLarge(String detail) {
        return new RefusedSchema(Reason.UNSUPPORTED, "the schema is too large: " + detail + "; simplify it");
    }

    static RefusedSchema invalid(String path, String expected) {
        return new RefusedSchema(Reason.INVALID, path + " must be " + expected);
    }

    static RefusedSchema unsatisfiable(String path, String detail) {
        return new RefusedSchema(
                Reason.UNSATISFIABLE, "the schema at " + path + " is unsatisfiable: " + detail + "; relax it");
    }

    public Reason reason() {
        return reason;
    }
}
