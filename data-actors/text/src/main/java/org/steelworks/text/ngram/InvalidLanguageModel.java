package org.steelworks.text.ngram;

import java.io.IOException;

/** Thrown if a file is not a usable language model. The message gives the cause and a remedy. */
public final class InvalidLanguageModel extends IOException {
    InvalidLanguageModel(String message) {
        super(message);
    }
}
