package org.steelworks.ops.transfer.upload;

import java.io.IOException;

/** Thrown when an upload is rejected. The message gives the cause, and {@link #hint} the remedy. */
public final class UploadRefused extends IOException {
    public enum Reason {
        INVALID,
        UNKNOWN,
        QUOTA,
        DISK_FULL,
        WRONG_CONTENT,
        CONFLICT,
        BROKEN_OFF,
        UNAVAILABLE
    }

    private final Reason reason;
    private final String hint;

    public UploadRefused(Reason reason, String detail, String hint) {
        super(detail);
        this.reason = reason;
        this.hint = hint;
    }

    public Reason reason() {
        return reason;
    }

    public String hint() {
        return hint;
    }
}
