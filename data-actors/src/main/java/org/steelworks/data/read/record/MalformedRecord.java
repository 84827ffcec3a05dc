package org.steelworks.data.read.record;

/**
 * Thrown by a {@link RawReader} if a record does not match its format. The parser converts it to
 * {@link RawRecord.Malformed}.
 */
public final class MalformedRecord extends Exception {
    private static final long serialVersionUID = 1L;

    public MalformedRecord(String reason) {
        super(reason, null, false, false);
    }
}
