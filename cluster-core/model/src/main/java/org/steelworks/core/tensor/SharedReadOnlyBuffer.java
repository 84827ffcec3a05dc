package org.steelworks.core.tensor;

import java.io.IOException;
import java.nio.ByteBuffer;

/** An immutable buffer that several processes may share. Closing it releases this reference. */
public interface SharedReadOnlyBuffer extends AutoCloseable {
    /** Returns the content. It must not be modified, or read after {@link #close}. */
    ByteBuffer bytes();

    @Override
    void close();

    /** Writes the initial content. */
    @FunctionalInterface
    interface Filler {
        /**
         * @param buffer a zeroed buffer with the guarantees of {@link AlignedBuffers#allocate(long)}. It is valid only
         *     during the call
         */
        void fill(ByteBuffer buffer) throws IOException;
    }

    /** Creates and fills a buffer in private memory. */
    static SharedReadOnlyBuffer allocatePrivate(long bytes, Filler filler) throws IOException {
        ByteBuffer buffer = AlignedBuffers.allocate(bytes);
        filler.fill(buffer);
        return new SharedReadOnlyBuffer() {
            @Override
            public ByteBuffer bytes() {
                return buffer;
            }

            @Override
            public void close() {}
        };
    }
}
