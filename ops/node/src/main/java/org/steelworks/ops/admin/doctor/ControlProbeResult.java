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
        ACCEPTED,
        /** The host name cannot be resolved. */
        UNKNOWN_HOST,
        NO_ROUTE,
        /** The connection attempt timed out. */
        TIMED_OUT,
        CONNECTION_REFUSED,
        /** TCP connected, but the server did not reply with TLS. */
        NO_TLS,
        UNTRUSTED_CA,
        /** The server's certificate has the right authority, but is for another address. */
        HOSTNAME_MISMATCH,
        /** The server's certificate is expired or not yet valid according to the local clock. */
        CERTIFICATE_DATE_INVALID,
        /** The server rejects this machine's certificate. */
        CLIENT_CERTIFICATE_REJECTED
    }

    boolean connected() {
        return switch (outcome) {
            case UNKNOWN_HOST, NO_ROUTE, TIMED_OUT, CONNECTION_REFUSED -> false;
            case ACCEPTED,
                    NO_TLS,
                    UNTRUSTED_CA,
                    HOSTNAME_MISMATCH,
                    CERTIFICATE_DATE_INVALID,
                    CLIENT_CERTIFICATE_REJECTED -> true;
        };
    }
}
