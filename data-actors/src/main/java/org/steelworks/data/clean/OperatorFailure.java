package org.steelworks.data.clean;

/**
 * An operator cannot work, and the document is not at fault. The job fails at once. Any other exception of an operator
 * only quarantines the document.
 */
public final class OperatorFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public OperatorFailure(String message, Throwable cause) {
        super(message, cause);
    }

    /** Whether a failure is of this class, or was caused by one. */
    public static boolean isCauseOf(Throwable failure) {
        return failure != null && (failure instanceof OperatorFailure || isCauseOf(failure.getCause()));
    }
}
