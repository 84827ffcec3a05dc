package org.steelworks.data.clean.flow;

/**
 * Preprocessing cannot continue. The message gives the location, cause and remedy. Finished work is kept for the next
 * run.
 */
public class PrepareFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public PrepareFailure(String message) {
        super(message);
    }

    public PrepareFailure(String message, Throwable cause) {
        super(message, cause);
    }
}
