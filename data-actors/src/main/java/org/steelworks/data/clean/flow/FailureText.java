package org.steelworks.data.clean.flow;

import java.util.concurrent.CompletionException;

/** Extracts the cause and message from a future's failure. */
public final class FailureText {
    private FailureText() {}

    /** Unwraps a {@code CompletionException}. */
    public static Throwable cause(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    /** Returns the message of {@link #cause}, or its class name if it has no message. */
    public static String of(Throwable failure) {
        Throwable cause = cause(failure);
        return cause.getMessage() == null ? cause.toString() : cause.getMessage();
    }
}
