package org.steelworks.ops.node.wiring;

/** Thrown if a local node cannot operate. The message gives the cause and a remedy. */
public final class NodeFailure extends RuntimeException {
    public NodeFailure(String message) {
        super(message);
    }

    public NodeFailure(String message, Throwable cause) {
        super(message, cause);
    }
}
