package org.steelworks.ops.workflow.check;

import java.io.IOException;

/** A server that cannot be checked. The message says why, and what to do. */
public final class ServerUnusable extends IOException {
    private static final long serialVersionUID = 1L;

    /** What the user must change. */
    public enum Kind {
        ADDRESS,
        KEY,
        OPTION
    }

    private final Kind kind;

    ServerUnusable(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }
}
