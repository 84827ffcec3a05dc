package org.steelworks.text.fasttext;

import java.io.IOException;

/** Thrown if a file is not a usable fastText model. The message gives the cause and a remedy. */
public final class InvalidFastTextModel extends IOException {
    InvalidFastTextModel(String message) {
        super(message);
    }

    static InvalidFastTextModel damaged(String reason) {
        return new InvalidFastTextModel("it is damaged: " + reason + "; copy it again");
    }
}
