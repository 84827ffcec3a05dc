package org.steelworks.core.aeron;

/**
 * Thrown when the media driver is unresponsive or has closed this client. The data plane is then unusable. The process
 * must open a new one, or exit and be restarted by its node.
 */
public final class DataPlaneLost extends RuntimeException {
    private static final long serialVersionUID = 1L;

    DataPlaneLost(String message, Throwable cause) {
        super(message, cause);
    }
}
