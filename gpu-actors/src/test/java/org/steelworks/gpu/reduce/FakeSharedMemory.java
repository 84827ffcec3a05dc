package org.steelworks.gpu.reduce;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.agrona.BufferUtil;
import org.steelworks.core.aeron.RemoteItem;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.BufferSource;

/** A fake shared-memory allocator. A sent buffer stays valid for its reader until it is invalidated. */
final class FakeSharedMemory implements BufferSource {
    private final List<Buffer> buffers = new ArrayList<>();

    /** The remaining capacity in bytes. */
    long capacity = Long.MAX_VALUE;

    private static final class Buffer {
        private final ByteBuffer bytes;
        private int version;

        Buffer(ByteBuffer bytes) {
            this.bytes = bytes;
        }

        boolean contains(ByteBuffer slice) {
            long offset = BufferUtil.address(slice) + slice.position() - BufferUtil.address(bytes);
            return offset >= 0 && offset + slice.remaining() <= bytes.capacity();
        }
    }

    /** A reader's reference to a buffer at the version that was sent. */
    final class SentBuffer implements RemoteItem {
        private final ByteBuffer bytes;
        private final Buffer buffer;
        private final int version;
        int open;

        private SentBuffer(ByteBuffer bytes) {
            this.bytes = bytes;
            this.buffer = find(bytes);
            this.version = buffer.version;
        }

        @Override
        public View open() {
            open++;
            return new View() {
                @Override
                public ByteBuffer bytes() {
                    return bytes.asReadOnlyBuffer().order(bytes.order());
                }

                @Override
                public boolean intact() {
                    return buffer.version == version;
                }

                @Override
                public void close() {
                    open--;
                }
            };
        }
    }

    SentBuffer send(ByteBuffer bytes) {
        return new SentBuffer(bytes);
    }

    int allocationCount() {
        return buffers.size();
    }

    private Buffer find(ByteBuffer slice) {
        return buffers.stream()
                .filter(buffer -> buffer.contains(slice))
                .findFirst()
                .orElse(null);
    }

    @Override
    public ByteBuffer allocate(long bytes) {
        ByteBuffer buffer = AlignedBuffers.allocate(bytes);
        buffers.add(new Buffer(buffer));
        return buffer;
    }

    @Override
    public boolean isShared(ByteBuffer buffer) {
        return find(buffer) != null;
    }

    @Override
    public boolean hasSharedCapacity(long bytes) {
        return bytes <= capacity;
    }

    @Override
    public void invalidate(ByteBuffer buffer) {
        Buffer found = find(buffer);
        if (found != null) {
            found.version++;
        }
    }
}
