package org.steelworks.text.chat;

/** Thrown during parsing if a record is not a valid training conversation. */
public final class InvalidConversation extends RuntimeException {
    /** The error categories that reports count. */
    public enum Cause {
        NO_CONVERSATION("no conversation in it"),
        UNKNOWN_ROLE("unknown role"),
        NO_COLUMN("a field of data.fields is missing"),
        PARTIAL_LOSS("unsupported loss flag or label"),
        NO_ANSWER("no answer"),
        NO_QUESTION("no question"),
        NOT_TEXT("not a text"),
        EMPTY("empty message"),
        INVALID_RESET("reset is not an object"),
        TWO_ANSWERS("two answers in a row"),
        OTHER_PROMPT("chosen and rejected have different prompts"),
        SEVERAL_MESSAGES("chosen and rejected differ in more than their last message");

        private final String description;

        Cause(String description) {
            this.description = description;
        }

        /** The human-readable description. */
        public String description() {
            return description;
        }
    }

    private final Cause cause;
    private final String field;
    private final String expected;

    /**
     * @param field the path in the record, such as {@code messages[2].role}
     * @param problem the problem, as a phrase that follows the field name
     * @param expected a description of a valid value
     */
    public InvalidConversation(Cause cause, String field, String problem, String expected) {
        super(field + " " + problem + "; expected " + expected, null, false, false);
        this.cause = cause;
        this.field = field;
        this.expected = expected;
    }

    public Cause kind() {
        return cause;
    }

    public String field() {
        return field;
    }

    public String expected() {
        return expected;
    }
}
