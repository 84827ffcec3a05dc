package org.steelworks.ops.remote.hub;

import com.sun.jna.LastErrorException;
import com.sun.jna.Library;
import com.sun.jna.Native;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/**
 * An exclusive write lock on one cache blob. It uses {@code flock} like {@code huggingface_hub}, because on Linux
 * Java's file locks are independent of those. It also excludes other threads, and is released when the process exits.
 */
public final class BlobLock implements AutoCloseable {
    private static final int O_RDONLY_CLOEXEC = 0x80000;
    private static final int O_RDWR_CLOEXEC = 2 | O_RDONLY_CLOEXEC;
    private static final int GROUP_WRITABLE = 0664;
    private static final int LOCK_EX_NB = 2 | 4;
    private static final int EWOULDBLOCK = 11;
    private static final Libc LIBC = Native.load("c", Libc.class);

    interface Libc extends Library {
        int open(String path, int flags) throws LastErrorException;

        int flock(int descriptor, int operation) throws LastErrorException;

        int fchmod(int descriptor, int mode);

        int close(int descriptor);
    }

    private final int descriptor;

    private BlobLock(int descriptor) {
        this.descriptor = descriptor;
    }

    /** Tries to acquire the lock. Returns empty if it is already held. */
    public static Optional<BlobLock> tryAcquire(Path file) throws IOException {
        Files.createDirectories(file.getParent());
        if (!Files.exists(file)) {
            Files.write(file, new byte[0], StandardOpenOption.CREATE);
        }
        BlobLock lock;
        try {
            lock = new BlobLock(LIBC.open(file.toString(), Files.isWritable(file) ? O_RDWR_CLOEXEC : O_RDONLY_CLOEXEC));
        } catch (LastErrorException e) {
            if (!Files.exists(file)) {
                return Optional.empty();
            }
            throw new IOException(file + ": " + e.getMessage(), e);
        }
        // Use the same mode as huggingface_hub, so that a group can share the cache. This has no effect on another
        // user's file.
        LIBC.fchmod(lock.descriptor, GROUP_WRITABLE);
        boolean held = false;
        try {
            held = lock.acquire(file);
            return held ? Optional.of(lock) : Optional.empty();
        } finally {
            if (!held) {
                lock.close();
            }
        }
    }

    private boolean acquire(Path file) throws IOException {
        try {
            LIBC.flock(descriptor, LOCK_EX_NB);
            // some versions of Python's filelock delete the file when they release it
            return Files.isSameFile(Path.of("/proc/self/fd/" + descriptor), file);
        } catch (NoSuchFileException e) {
            return false;
        } catch (LastErrorException e) {
            // on a file system without locks, each download has its own partial file
            return e.getErrorCode() != EWOULDBLOCK;
        }
    }

    @Override
    public void close() {
        LIBC.close(descriptor);
    }
}
