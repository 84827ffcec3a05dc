package org.steelworks.core.io;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/** Helpers for running asynchronous work and unwrapping its failures. */
public final class Futures {
    private Futures() {}

    /** Unwraps a {@link CompletionException}. Returns any other failure unchanged. */
    public static Throwable cause(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    /** Returns the failure's message, or its type if it has none. */
    public static String message(Throwable failure) {
        return failure.getMessage() == null ? failure.toString() : failure.getMessage();
    }

    /** Work that reads or writes files. */
    @FunctionalInterface
    public interface IoSupplier<T> {
        T get() throws IOException;
    }

    /** Runs work on an executor; an {@link IOException} fails the future. */
    public static <T> CompletableFuture<T> supply(Executor executor, IoSupplier<T> work) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return work.get();
                    } catch (IOException e) {
                        throw new CompletionException(e);
                    }
                },
                executor);
    }
}
