package org.steelworks.data.shard.foreign;

import java.io.IOException;
import java.nio.file.Path;
import org.steelworks.data.read.input.DisplayName;

/** Token input that cannot be converted. The message names the file, the position and a remedy. */
public final class InvalidTokens extends IOException {
    private static final long serialVersionUID = 1L;

    public InvalidTokens(String message) {
        super(message);
    }

    /** Describes an id that the tokenizer does not have. */
    public static String unknownId(String id, int vocabularySize) {
        return "the id " + id + " is outside the tokenizer's vocabulary of " + vocabularySize
                + " tokens; give the tokenizer that made the ids with --tokenizer";
    }

    /** A file that is not as long as its header or its index says. */
    static InvalidTokens wrongSize(Path file, long bytes, long expectedBytes, String promise) {
        return new InvalidTokens(DisplayName.of(file) + ": ends at byte " + bytes + ", but " + promise
                + ", which end at byte " + expectedBytes + ": the file "
                + (bytes < expectedBytes ? "is truncated" : "has other data after them") + "; copy or write it again");
    }
}
