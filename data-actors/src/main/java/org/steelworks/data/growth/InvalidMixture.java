package org.steelworks.data.growth;

import java.io.IOException;

/** The requested mixture weights are not valid for the run. The message gives the cause and remedy. */
public final class InvalidMixture extends IOException {
    public InvalidMixture(String message) {
        super(message);
    }

    public InvalidMixture(String message, Throwable cause) {
        super(message, cause);
    }
}
