package org.steelworks.core.hub;

import java.io.IOException;

/** A model or data set cannot be fetched from a hub. The message is one sentence with the cause and what to do. */
public final class HubException extends IOException {
    /** Kinds of failure that callers treat differently. */
    public enum Kind {
        /** The hub has no such model or is unreachable, so the name may be a mistyped path. */
        NOT_FOUND,
        /** The model exists, but this user may not read it. */
        DENIED,
        /** The model's configuration or the data set's layout is one that Steelworks cannot use. */
        UNSUPPORTED,
        /** Any other failure. */
        FAILED
    }

    private final Kind kind;
    private final String reason;
    private final String advice;
    private final boolean temporary;

    /**
     * @param reason a clause that begins in lower case
     * @param advice a clause in the imperative that begins in lower case
     */
    public HubException(Kind kind, String reason, String advice) {
        this(kind, reason, advice, false);
    }

    private HubException(Kind kind, String reason, String advice, boolean temporary) {
        super(reason + "; " + advice);
        this.temporary = temporary;
        this.kind = kind;
        this.reason = reason;
        this.advice = advice;
    }

    /** Returns a copy marked as temporary, meaning that a retry may succeed. */
    public HubException asTemporary() {
        return new HubException(kind, reason, advice, true);
    }

    public boolean isTemporary() {
        return temporary;
    }

    public Kind kind() {
        return kind;
    }

    public String reason() {
        return reason;
    }

    public String advice() {
        return advice;
    }

    /** The advice as a sentence of its own. */
    public String hint() {
        return Character.toUpperCase(advice.charAt(0)) + advice.substring(1);
    }

    /** Whether the user may have meant a local folder by that name. */
    public boolean mayBePath(HubName name) {
        return kind == Kind.NOT_FOUND && name.revision().isEmpty() && !name.isDataset();
    }
}
