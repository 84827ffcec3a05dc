package org.steelworks.ops.admin.doctor;

/**
 * How it went to reach a control node.
 *
 * @param from address of this machine
 * @param host of the control node
 * @param port of its control link
 * @param detail what the network or TLS said; may be empty
 */
record ControlTry(String from, String host, int port, Reach reach, String detail) {
    /** How far it got. */
    enum Reach {
        /** Both ends took the other's certificate. */
        LET_IN,
        /** Its name has no address here. */
        NO_ADDRESS,
        NO_WAY,
        /** No answer at all. */
        SILENT,
        NOTHING_LISTENS,
        /** A connection, and then no answer, or none that is TLS. */
        NO_TLS,
        OTHER_AUTHORITY,
        /** A certificate of the right authority for another address. */
        OTHER_HOST,
        /** Its certificate is not valid at the time of this machine's clock. */
        OUT_OF_TIME,
        /** It does not take this machine's certificate. */
        NOT_LET_IN
    }

    boolean connected() {
        return switch (reach) {
            case NO_ADDRESS, NO_WAY, SILENT, NOTHING_LISTENS -> false;
            case LET_IN, NO_TLS, OTHER_AUTHORITY, OTHER_HOST, OUT_OF_TIME, NOT_LET_IN -> true;
        };
    }
}
