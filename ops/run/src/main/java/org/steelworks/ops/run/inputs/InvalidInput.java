package org.steelworks.ops.run.inputs;

/** Thrown if a file's references to other files cannot be resolved. The message does not quote the file. */
public final class InvalidInput extends RuntimeException {
    private final String hint;

    InvalidInput(String detail, String hint) {
        super(detail);
        this.hint = hint;
    }

    /** The suggested remedy. */
    public String hint() {
        return hint;
    }
}
