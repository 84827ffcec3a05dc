package org.steelworks.data.clean.flow;

/** An attempt at a unit failed, and may be retried. */
public final class UnitFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    UnitFailure(Throwable failure) {
        super(FailureText.of(failure), failure);
    }
}
