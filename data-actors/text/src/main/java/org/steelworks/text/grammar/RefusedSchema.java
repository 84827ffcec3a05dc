package org.steelworks.text.grammar;

/** A JSON Schema cannot constrain an answer. The message gives the place in the schema, the reason and a remedy. */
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

    private final Reason reason;

    private RefusedSchema(Reason reason, String message) {
        super(message, null, false, false);
        this.reason = reason;
    }

    static RefusedSchema unsupported(String place, String keyword, String advice) {
        return new RefusedSchema(
                Reason.UNSUPPORTED, "the keyword '" + keyword + "' at " + place + " is not supported" + advice);
    }

    static RefusedSchema tooLarge(String what) {
        return new RefusedSchema(Reason.UNSUPPORTED, "the schema is too large: " + what + "; simplify it");
    }

    static RefusedSchema invalid(String place, String expected) {
        return new RefusedSchema(Reason.INVALID, place + " must be " + expected);
    }

    static RefusedSchema unsatisfiable(String place, String why) {
        return new RefusedSchema(
                Reason.UNSATISFIABLE, "the schema at " + place + " is unsatisfiable: " + why + "; relax it");
    }

    public Reason reason() {
        return reason;
    }
}
