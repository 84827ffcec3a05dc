package org.steelworks.data.shard.format;

import java.io.IOException;

/** A shard or its index is missing or invalid. The message gives the file, cause and remedy. */
public final class InvalidShard extends IOException {
    public InvalidShard(String message) {
        super(message);
    }

    public InvalidShard(String message, Throwable cause) {
        super(message, cause);
    }
}
