package org.steelworks.ops.run.inputs;

/** A file cannot be followed to the files that it names. The message does not quote the file. */
public final class InvalidInput extends RuntimeException {
    private final String hint;

    InvalidInput(String detail, String hint) {
        super(detail);
        this.hint = hint;
    }

    /** What to do. */
    public String hint() {
        return hint;
    }
}
