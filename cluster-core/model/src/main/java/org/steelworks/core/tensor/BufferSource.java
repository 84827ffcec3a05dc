package org.steelworks.core.tensor;

import java.io.IOException;
import java.nio.ByteBuffer;

/** Allocates large buffers, either in private memory or in memory shared with other processes on the machine. */
public interface BufferSource {
    /** Allocates only private memory. */
    BufferSource PRIVATE = new BufferSource() {
        @Override
        public ByteBuffer allocate(long bytes) {
            return AlignedBuffers.allocate(bytes);
        }

        @Override
        public boolean isShared(ByteBuffer buffer) {
            return false;
        }

        @Override
        public boolean hasSharedCapacity(long bytes) {
            return false;
        }

        @Override
        public void invalidate(ByteBuffer buffer) {}
    };

    /** Allocates a zeroed buffer with the guarantees of {@link AlignedBuffers#allocate(long)}. Thread-safe. */
    ByteBuffer allocate(long bytes);

    /**
     * Returns a read-only buffer that is shared by all processes on this machine that request the same name. Falls back
     * to a private copy if shared memory is short. Blocks while another process fills it.
     *
     * @param name identifies the content, using letters, digits and hyphens
     */
    default SharedReadOnlyBuffer sharedReadOnly(String name, long bytes, SharedReadOnlyBuffer.Filler filler)
            throws IOException {
        return SharedReadOnlyBuffer.allocatePrivate(bytes, filler);
    }

    /** Returns whether other processes can read this buffer, or slice of a buffer, in place. Thread-safe. */
    boolean isShared(ByteBuffer buffer);

    /** Returns whether this many bytes of shared memory are available. Thread-safe. */
    boolean hasSharedCapacity(long bytes);

    /**
     * Invalidates the items sent from a buffer. Call before overwriting its first byte. A receiver that has not
     * finished reading such an item does not get it. Thread-safe.
     *
     * @param buffer a buffer from this source, or a slice of one
     */
    void invalidate(ByteBuffer buffer);
}
