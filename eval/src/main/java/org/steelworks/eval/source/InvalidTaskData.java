package org.steelworks.eval.source;

import java.io.IOException;
import org.steelworks.data.read.input.DisplayName;

/** Thrown if evaluation data is unusable. The message gives the file, row, cause and remedy. */
public final class InvalidTaskData extends IOException {
    private static final long serialVersionUID = 1L;

    public InvalidTaskData(String message) {
        super(DisplayName.of(message));
    }

    public InvalidTaskData(String message, Throwable cause) {
        super(DisplayName.of(message), cause);
    }
}
