package org.steelworks.core.aeron;

import java.nio.ByteBuffer;

/** An item in the shared memory of another local process. Thread-safe. */
@FunctionalInterface
public interface RemoteItem {
    /** Opens a view, which the caller must close. Returns null if the sender has freed the memory. */
    View open();

    /** A temporary view of the item's bytes. Not thread-safe. */
    interface View extends AutoCloseable {
        /**
         * Returns a read-only, little-endian buffer, valid until the view is closed. The sender may overwrite it at any
         * time.
         */
        ByteBuffer bytes();

        /**
         * Whether all reads so far were valid. If false, the sender is reusing the buffer: discard anything computed
         * from it. The item will not become valid again.
         */
        boolean intact();

        @Override
        void close();
    }
}
