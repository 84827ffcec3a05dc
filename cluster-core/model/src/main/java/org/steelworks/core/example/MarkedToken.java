package org.steelworks.core.example;

/**
 * A number of a row of examples: a token's id, with marks in the bits that no id needs. Such rows travel and are stored as rows
 * of plain ids are, with 32 bits each.
 */
public final class MarkedToken {
    /** Ids are below it. */
    public static final int ID_LIMIT = 1 << 28;

    private static final int PADDING = 1 << 28;
    private static final int BEGINS = 1 << 29;
    private static final int LEARNT = 1 << 30;

    private MarkedToken() {}

    /** A token that is only read. */
    public static int read(int id) {
        if (id < 0 || id >= ID_LIMIT) {
            throw new IllegalArgumentException("token id " + id + " is not from 0 to " + (ID_LIMIT - 1));
        }
        return id;
    }

    /** A token that the model is to say. */
    public static int learnt(int id) {
        return read(id) | LEARNT;
    }

    /** The same token as the first of its example. */
    public static int beginning(int token) {
        return token | BEGINS;
    }

    /** What fills a row up. */
    public static int padding(int id) {
        return read(id) | PADDING;
    }

    /** The token's id. */
    public static int id(int token) {
        return token & (ID_LIMIT - 1);
    }

    /** Whether the model is to say it. */
    public static boolean isLearnt(int token) {
        return (token & LEARNT) != 0;
    }

    /** Whether an example begins with it. */
    public static boolean isBeginning(int token) {
        return (token & BEGINS) != 0;
    }

    /** Whether it only fills the row up. */
    public static boolean isPadding(int token) {
        return (token & PADDING) != 0;
    }
}
