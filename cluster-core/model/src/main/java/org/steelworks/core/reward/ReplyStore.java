package org.steelworks.core.reward;

import java.io.IOException;
import java.util.List;

/** The stored entries of a {@link ReplyRecord}. Blocks on disk I/O. */
public interface ReplyStore {
    /**
     * Returns a micro-batch's entries, oldest first.
     *
     * @throws DamagedRecord if an entry of the key's step cannot be read
     */
    List<String> entries(ReplyKey key) throws IOException;

    /** Appends an entry unless the key already has an equal one, and returns once it is durable. */
    void append(ReplyKey key, String entry) throws IOException;

    /** The message names the file and a remedy. */
    final class DamagedRecord extends IOException {
        private static final long serialVersionUID = 1L;

        public DamagedRecord(String message) {
            super(message);
        }
    }
}
