package org.steelworks.text.tokens;

import java.io.IOException;

/** Thrown if a folder does not contain a usable tokenizer. The message gives the file, the cause and a remedy. */
public final class InvalidTokenizer extends IOException {
    public InvalidTokenizer(String message) {
        super(message);
    }

    InvalidTokenizer(String message, Throwable cause) {
        super(message, cause);
    }
}
