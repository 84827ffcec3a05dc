package org.steelworks.ops.node.access;

/**
 * Thrown when an API token's request is denied. The message never includes file contents, and does not reveal whether a
 * forbidden path exists.
 */
public final class AccessRefused extends RuntimeException {
    /** The cause of a refusal. */
    public enum Kind {
        /** The token lacks permission. The hint names the setting that would grant it. */
        FORBIDDEN,
        /** A file that the token may read is missing, so the inputs that it references cannot be checked. */
        MISSING,
        /** The hub is unavailable. The same request may succeed later. */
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

    /** How to fix the problem. */
    public String hint() {
        return hint;
    }
}
