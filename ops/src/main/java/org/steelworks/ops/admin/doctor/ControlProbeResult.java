package org.steelworks.ops.admin.doctor;

/**
 * The result of probing a control node.
 *
 * @param localAddress the address of this machine
 * @param host the control node's host
 * @param port the port of its control link
 * @param detail the network or TLS error message, possibly empty
 */
record ControlProbeResult(String localAddress, String host, int port, Outcome outcome, String detail) {
    /** How far the connection attempt got. */
    enum Outcome {
        /** Both ends accepted each other's certificate. */
        LET_IN,
        /** The host name cannot be resolved. */
        NO_ADDRESS,
        NO_WAY,
        /** The connection attempt timed out. */
        SILENT,
        NOTHING_LISTENS,
        /** TCP connected, but the server did not reply with TLS. */
        NO_TLS,
        OTHER_AUTHORITY,
        /** The server's certificate has the right authority, but is for another address. */
        OTHER_HOST,
        /** The server's certificate is expired or not yet valid according to the local clock. */
        OUT_OF_TIME,
        /** The server rejects this machine's certificate. */
        NOT_LET_IN
    }

    boolean connected() {
        return switch (outcome) {
            case NO_ADDRESS, NO_WAY, SILENT, NOTHING_LISTENS -> false;
            case LET_IN, NO_TLS, OTHER_AUTHORITY, OTHER_HOST, OUT_OF_TIME, NOT_LET_IN -> true;
        };
    }
}
