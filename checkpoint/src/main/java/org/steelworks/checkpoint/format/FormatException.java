package org.steelworks.checkpoint.format;

/** Thrown if a file is malformed or damaged. The message gives the file, position, cause and remedy. */
public final class FormatException extends RuntimeException {
    public FormatException(String message) {
        super(message);
    }

    public FormatException(String message, Throwable cause) {
        super(message, cause);
    }
}
