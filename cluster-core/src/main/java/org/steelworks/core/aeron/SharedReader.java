package org.steelworks.core.aeron;

import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import org.agrona.IoUtil;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.frame.LocationFrame;

/**
 * Reads items from the {@link SharedMemory} of other processes. A file is mapped on first use and stays mapped until
 * {@link #unmapAll}, because every step reads the same locations, and mapping a bucket costs more than reading it.
 * Thread-safe.
 */
final class SharedReader {
    private static final Logger LOG = LoggerFactory.getLogger(SharedReader.class);
    private static final VarHandle LONGS = MethodHandles.byteBufferViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private final SharedFiles files;
    private final Map<FileId, MappedFile> mappedFiles = new HashMap<>();

    /** Identifies a shared file by its process and number. */
    private record FileId(long pid, long processStartTime, int file) {}

    SharedReader(SharedFiles files) {
        this.files = files;
    }

    /** See {@link RemoteItem#open}. */
    synchronized RemoteItem.View open(LocationFrame location, int length) {
        FileId fileId = new FileId(location.pid(), location.processStartTicks(), location.fileNumber());
        try {
            MappedFile file = mappedFiles.get(fileId);
            if (file == null) {
                file = map(fileId);
                mappedFiles.put(fileId, file);
            }
            return file.item(location, length);
        } catch (IOException e) {
            // The sender died or freed the memory. Treat the item as lost in transit.
            LOG.debug("{} cannot be read: {}", location, e.toString());
            return null;
        }
    }

    private MappedFile map(FileId fileId) throws IOException {
        try (FileChannel file = FileChannel.open(
                files.file(fileId.pid, fileId.processStartTime, fileId.file), StandardOpenOption.READ)) {
            return new MappedFile(file.map(FileChannel.MapMode.READ_ONLY, 0, file.size()));
        }
    }

    /**
     * Copies an item to the remaining bytes of {@code destination}, without changing its position.
     *
     * @return whether the item was still valid after the copy; if false, the copied bytes are garbage
     */
    boolean copy(LocationFrame location, ByteBuffer destination) {
        try (RemoteItem.View item = open(location, destination.remaining())) {
            if (item == null) {
                return false;
            }
            destination.put(destination.position(), item.bytes(), 0, destination.remaining());
            return item.intact();
        }
    }

    /**
     * Unmaps each file as soon as it has no readers. Called when membership changes, since some files may belong to
     * dead peers.
     */
    synchronized void unmapAll() {
        mappedFiles.values().forEach(MappedFile::drop);
        mappedFiles.clear();
    }

    /** A reference-counted mapping. It is unmapped once it is dropped and has no readers. */
    private final class MappedFile {
        private final MappedByteBuffer bytes;
        private int readers;
        private boolean dropped;

        MappedFile(MappedByteBuffer bytes) {
            this.bytes = bytes;
        }

        RemoteItem.View item(LocationFrame location, int length) throws IOException {
            if (location.offset() > bytes.capacity() - length) {
                throw new IOException("its file has " + bytes.capacity() + " bytes, but the item has " + length
                        + " bytes at offset " + location.offset());
            }
            readers++;
            return new MappedItem(this, bytes.slice((int) location.offset(), length), location.fileVersion());
        }

        void drop() {
            dropped = true;
            unmapIfUnused();
        }

        void close() {
            synchronized (SharedReader.this) {
                readers--;
                unmapIfUnused();
            }
        }

        private void unmapIfUnused() {
            if (dropped && readers == 0) {
                IoUtil.unmap(bytes);
            }
        }
    }

    private static final class MappedItem implements RemoteItem.View {
        private final MappedFile file;
        private final ByteBuffer bytes;
        private final long version;
        private boolean closed;

        MappedItem(MappedFile file, ByteBuffer bytes, long version) {
            this.file = file;
            this.bytes = bytes;
            this.version = version;
        }

        @Override
        public ByteBuffer bytes() {
            return bytes.duplicate().order(ByteOrder.LITTLE_ENDIAN);
        }

        @Override
        public boolean intact() {
            // Read the version after the data, because the writer changes it before the data.
            VarHandle.fullFence();
            return (long) LONGS.getVolatile(file.bytes, 0) == version;
        }

        @Override
        public void close() {
            if (!closed) {
                closed = true;
                file.close();
            }
        }
    }
}
