package org.steelworks.core.tensor;

import java.io.IOException;
import java.nio.ByteBuffer;

/** A buffer that nobody changes any more, maybe one memory for several processes. Closing it gives it back. */
public interface CommonBuffer extends AutoCloseable {
    /** Its content: to be read, and not after {@link #close}. */
    ByteBuffer bytes();

    @Override
    void close();

    /** Makes the content. */
    @FunctionalInterface
    interface Filler {
        /** @param buffer zeroed, with all the promises of {@link AlignedBuffers#allocate(long)} */
        void fill(ByteBuffer buffer) throws IOException;
    }

    /** One in memory of this process alone. */
    static CommonBuffer alone(long bytes, Filler filler) throws IOException {
        ByteBuffer buffer = AlignedBuffers.allocate(bytes);
        filler.fill(buffer);
        return new CommonBuffer() {
            @Override
            public ByteBuffer bytes() {
                return buffer;
            }

            @Override
            public void close() {}
        };
    }
}
