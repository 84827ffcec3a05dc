package org.steelworks.core.example;

/**
 * Packs a token ID and flags (loss mask, start of example, padding) into one int. The flags use high bits that no ID
 * needs, so marked rows are sent and stored like rows of plain 32-bit IDs.
 */
public final class MarkedToken {
    /** The exclusive upper bound of token IDs. */
    public static final int ID_LIMIT = 1 << 28;

    private static final int PADDING = 1 << 28;
    private static final int EXAMPLE_START = 1 << 29;
    private static final int TARGET = 1 << 30;

    private MarkedToken() {}

    /** Returns a context token, which is excluded from the loss. */
    public static int context(int id) {
        if (id < 0 || id >= ID_LIMIT) {
            throw new IllegalArgumentException("token id " + id + " is not from 0 to " + (ID_LIMIT - 1));
        }
        return id;
    }

    /** Returns a target token, which is included in the loss. */
    public static int target(int id) {
        return context(id) | TARGET;
    }

    /** Marks a token as the first of its example. */
    public static int withExampleStart(int token) {
        return token | EXAMPLE_START;
    }

    /** Returns a padding token. */
    public static int padding(int id) {
        return context(id) | PADDING;
    }

    /** Returns the token ID without flags. */
    public static int id(int token) {
        return token & (ID_LIMIT - 1);
    }

    /** Whether the token is included in the loss. */
    public static boolean isTarget(int token) {
        return (token & TARGET) != 0;
    }

    /** Whether the token is the first of an example. */
    public static boolean isExampleStart(int token) {
        return (token & EXAMPLE_START) != 0;
    }

    public static boolean isPadding(int token) {
        return (token & PADDING) != 0;
    }
}
