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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.tensor.CommonBuffer;

/**
 * Memory that the processes of a node have in common: a file for each content, which whoever comes first fills while the others wait.
 * Who uses one holds a shared lock on it; the last one removes it. Locks end with their process, so one that is killed keeps nothing.
 * Bytes of a file: its state, zeros up to {@link SharedFiles#HEADER}, then the buffer.
 */
final class CommonFiles {
    private static final Logger LOG = LoggerFactory.getLogger(CommonFiles.class);
    private static final String PREFIX = "common-";
    private static final byte READY = 1;
    /** Removed; whoever opened it before looks for the new one. */
    private static final byte GONE = 2;

    private final Path folder;

    CommonFiles(Path folder) {
        this.folder = folder;
    }

    private record Used(Path file, FileChannel channel, FileLock lock, ByteBuffer bytes) implements CommonBuffer {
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
        FileLock last = channel.tryLock();
        if (last != null) {
            mark(channel, GONE);
            Files.deleteIfExists(file);
        }
    }

    /** Removes what only processes used that were killed. */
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
     * Maps the buffer of that name, and fills it where nobody has.
     *
     * @throws OverlappingFileLockException where this process has it already
     */
    CommonBuffer map(String name, long bytes, CommonBuffer.Filler filler) throws IOException {
        Path file = folder.resolve(PREFIX + name);
        while (true) {
            FileChannel channel = FileChannel.open(
                    file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
            boolean used = false;
            try {
                // waits while somebody fills it
                FileLock lock = channel.lock(0, Long.MAX_VALUE, true);
                if (state(channel) == READY) {
                    used = true;
                    MappedByteBuffer mapped =
                            channel.map(FileChannel.MapMode.READ_ONLY, SharedFiles.HEADER, Math.max(1, bytes));
                    return new Used(file, channel, lock, mapped.order(ByteOrder.LITTLE_ENDIAN));
                }
                lock.release();
                try (FileLock alone = channel.lock()) {
                    if (alone.isValid() && state(channel) == 0) {
                        fill(channel, bytes, filler);
                    }
                }
            } finally {
                if (!used) {
                    channel.close();
                }
            }
        }
    }

    private static long size(long bytes) {
        return SharedFiles.HEADER + Math.max(1, bytes);
    }

    private static void fill(FileChannel channel, long bytes, CommonBuffer.Filler filler) throws IOException {
        channel.truncate(0);
        SharedMemory.fill(channel, size(bytes));
        filler.fill(channel.map(FileChannel.MapMode.READ_WRITE, SharedFiles.HEADER, bytes)
                .order(ByteOrder.LITTLE_ENDIAN));
        mark(channel, READY);
    }

    private static byte state(FileChannel channel) throws IOException {
        ByteBuffer state = ByteBuffer.allocate(1);
        return channel.read(state, 0) == 1 ? state.get(0) : 0;
    }

    private static void mark(FileChannel channel, byte state) throws IOException {
        channel.write(ByteBuffer.wrap(new byte[] {state}), 0);
    }
}
