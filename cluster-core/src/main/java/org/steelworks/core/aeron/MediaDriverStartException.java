package org.steelworks.core.aeron;

/** The media driver could not be started; the message says what to change. */
public final class MediaDriverStartException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    MediaDriverStartException(String message, Throwable cause) {
        super(message, cause);
    }
}
