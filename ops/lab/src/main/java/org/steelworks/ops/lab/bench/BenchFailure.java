package org.steelworks.ops.lab.bench;

/** Thrown if a benchmark cannot be run. The message gives the cause and the remedy. */
public final class BenchFailure extends RuntimeException {
    public BenchFailure(String message) {
        super(message);
    }

    public BenchFailure(String message, Throwable cause) {
        super(message, cause);
    }
}
