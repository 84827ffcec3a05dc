package org.steelworks.core.kryo;

import java.io.NotSerializableException;

/**
 * Thrown if bytes are not a valid message, or if a message cannot be serialized. Pekko logs and drops the message and
 * keeps the connection.
 */
public final class WireRefusedException extends NotSerializableException {
    private final Reason reason;

    WireRefusedException(Reason reason, String detail, Throwable cause) {
        super(reason + ": " + detail);
        this.reason = reason;
        if (cause != null) {
            initCause(cause);
        }
    }

    /** The cause of the rejection. */
    public enum Reason {
        /** Written by another version of the wire format. */
        UNKNOWN_MANIFEST,
        /** An unregistered class or ID. */
        UNKNOWN_CLASS,
        /** A registered value that is not a {@link WireMessage}. */
        NOT_A_MESSAGE,
        /** The size limit is exceeded. */
        TOO_LARGE,
        /** The nesting limit is exceeded. */
        TOO_DEEP,
        /** Truncated input, an invalid length, or a value that its class rejects. */
        MALFORMED
    }

    public Reason reason() {
        return reason;
    }
}
