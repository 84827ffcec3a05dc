package org.steelworks.ops.node.access;

/** A token's request is refused. The message quotes no file, and does not say whether a forbidden path exists. */
public final class AccessRefused extends RuntimeException {
    /** Why. */
    public enum Kind {
        /** The token may not do it. The hint names the setting that would allow it. */
        FORBIDDEN,
        /** A file that the token may read is missing, so what it names cannot be checked. */
        MISSING,
        /** The hub cannot be asked now. The same request may succeed later. */
        UNAVAILABLE,
        /** A recipe, or a file that the token may read, is not valid. */
        INVALID
    }

    private final Kind kind;
    private final String hint;

    AccessRefused(Kind kind, String detail, String hint) {
        super(detail);
        this.kind = kind;
        this.hint = hint;
    }

    public Kind kind() {
        return kind;
    }

    /** What to do. */
    public String hint() {
        return hint;
    }
}
