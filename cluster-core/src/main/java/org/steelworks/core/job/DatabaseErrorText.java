package org.steelworks.core.job;

/** Formats a database error for use inside a sentence. */
final class DatabaseErrorText {
    private DatabaseErrorText() {}

    /** The first line of a failure's message, without its full stop. */
    static String of(Throwable failure) {
        String message = failure.getMessage() == null ? "" : failure.getMessage();
        String line = message.lines().findFirst().orElse("").strip();
        String part = line.endsWith(".") ? line.substring(0, line.length() - 1) : line;
        return part.isEmpty() ? "no reason given" : part;
    }
}
