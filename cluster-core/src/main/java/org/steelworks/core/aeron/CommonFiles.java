package org.steelworks.core.aeron;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.agrona.BufferUtil;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.tensor.SharedReadOnlyBuffer;

/**
 * Named read-only buffers that a node's processes share through memory-mapped files. The first process to map a buffer
 * fills its file, and the last to close it deletes the file. A file holds a state byte, zero padding up to
 * {@link SharedFiles#HEADER_BYTES}, and the buffer.
 *
 * <p>The usage lock and the fill lock cover different bytes, so a process never waits for a reader. The kernel releases
 * the locks of a killed process.
 */
final class CommonFiles {
    private static final Logger LOG = LoggerFactory.getLogger(CommonFiles.class);
    private static final String PREFIX = "common-";
    private static final byte READY = 1;
    /** The file has been unlinked. A process that opened it earlier must reopen the path. */
    private static final byte REMOVED = 3;
    /** Position of the lock that all users share. Removal takes it exclusively, without waiting. */
    private static final long USE_LOCK = 0;
    /** Position of the exclusive lock under which a process checks the state and fills the file. */
    private static final long FILL_LOCK = 1;

    private final Path folder;

    CommonFiles(Path folder) {
        this.folder = folder;
    }

    private record Mapping(Path file, FileChannel channel, FileLock lock, ByteBuffer bytes)
            implements SharedReadOnlyBuffer {
        @Override
        public void close() {
            try (channel) {
                lock.release();
                removeUnused(file, channel);
            } catch (IOException e) {
                throw new UncheckedIOException("the shared memory " + file + " cannot be released: " + e, e);
            }
        }
    }

    private static void removeUnused(Path file, FileChannel channel) throws IOException {
        if (channel.tryLock(USE_LOCK, 1, false) != null && state(channel) != REMOVED) {
            // Unlink first, so that a kill between these calls cannot leave a REMOVED file at the path.
            Files.deleteIfExists(file);
            writeState(channel, REMOVED);
        }
    }

    /** Removes the files whose users have all been killed. */
    void removeUnused() throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, PREFIX + "*")) {
            for (Path file : files) {
                try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
                    removeUnused(file, channel);
                } catch (NoSuchFileException | OverlappingFileLockException e) {
                    LOG.debug("{} is left for another process to remove", file, e);
                }
            }
        }
    }

    /**
     * Maps the named buffer, and fills it if no process has done so yet.
     *
     * @throws OverlappingFileLockException if this process has already mapped it
     */
    SharedReadOnlyBuffer map(String name, long bytes, SharedReadOnlyBuffer.Filler filler) throws IOException {
        Path file = folder.resolve(PREFIX + name);
        while (true) {
            FileChannel channel = FileChannel.open(
                    file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
            boolean mappedSuccessfully = false;
            try {
                FileLock lock = channel.lock(USE_LOCK, 1, true);
                if (state(channel) != REMOVED) {
                    fillOnce(channel, bytes, filler);
                    MappedByteBuffer mapped =
                            channel.map(FileChannel.MapMode.READ_ONLY, SharedFiles.HEADER_BYTES, Math.max(1, bytes));
                    mappedSuccessfully = true;
                    return new Mapping(file, channel, lock, mapped.order(ByteOrder.LITTLE_ENDIAN));
                }
            } finally {
                if (!mappedSuccessfully) {
                    channel.close();
                }
            }
        }
    }

    private static void fillOnce(FileChannel channel, long bytes, SharedReadOnlyBuffer.Filler filler)
            throws IOException {
        FileLock fillLock = channel.lock(FILL_LOCK, 1, false);
        try (fillLock) {
            if (state(channel) != READY) {
                fill(channel, bytes, filler);
            }
        }
    }

    private static long size(long bytes) {
        return SharedFiles.HEADER_BYTES + Math.max(1, bytes);
    }

    private static void fill(FileChannel channel, long bytes, SharedReadOnlyBuffer.Filler filler) throws IOException {
        channel.truncate(0);
        SharedMemory.preallocate(channel, size(bytes));
        MappedByteBuffer writable = channel.map(FileChannel.MapMode.READ_WRITE, SharedFiles.HEADER_BYTES, bytes);
        try {
            filler.fill(writable.order(ByteOrder.LITTLE_ENDIAN));
        } finally {
            // A second mapping would count every page twice in the process's resident size, until a garbage collection.
            BufferUtil.free(writable);
        }
        writeState(channel, READY);
    }

    private static byte state(FileChannel channel) throws IOException {
        ByteBuffer state = ByteBuffer.allocate(1);
        return channel.read(state, 0) == 1 ? state.get(0) : 0;
    }

    private static void writeState(FileChannel channel, byte state) throws IOException {
        channel.write(ByteBuffer.wrap(new byte[] {state}), 0);
    }
}
