package org.steelworks.data.read.record;

/** Leaves a reader's rule from its depth; never leaves the reader. */
public final class MalformedRecord extends Exception {
    private static final long serialVersionUID = 1L;

    public MalformedRecord(String reason) {
        super(reason, null, false, false);
    }
}
