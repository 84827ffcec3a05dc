package org.steelworks.ops.run.folder;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * An exclusive write lock on a run folder. The lock file also stores the newest fencing token, so that a coordinator
 * that was replaced during a network partition can no longer write.
 *
 * <p>A process that holds the lock must not open the file elsewhere: POSIX releases all of a process's locks on a file
 * when the process closes any descriptor of it.
 */
public final class FolderLock implements Closeable {
    /** The lock file's name in the run folder. */
    public static final String FILE = "run.lock";

    private static final long RETRY_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(50);
    /** The file has the fencing token in this many bytes, and then the name of a holder that has stored it. */
    private static final int FENCE_BYTES = 64;

    private static final int MAX_HOLDER_BYTES = 200;
    private static volatile String holderName =
            "process " + ProcessHandle.current().pid();
    /** The files that this process has locked or is trying to lock. */
    private static final Set<Path> LOCKED_FILES = ConcurrentHashMap.newKeySet();

    private final FileChannel channel;
    private final FileLock lock;
    private final Path file;
    private final long fence;

    /**
     * What another process can see of a lock.
     *
     * @param holder who holds it, or empty if it is free
     * @param fence the stored fencing token, or 0. It is 0 too while this process holds the lock
     */
    public record State(String holder, long fence) {}

    /** Names this process in the locks that it takes. */
    public static void nameHolder(String node) {
        holderName = "node " + node + " (process " + ProcessHandle.current().pid() + ")";
    }

    private FolderLock(FileChannel channel, FileLock lock, Path file, long fence) {
        this.channel = channel;
        this.lock = lock;
        this.file = file;
        this.fence = fence;
    }

    /**
     * Acquires the lock and stores the fencing token. Waits up to {@code waitNs} for a previous owner to close.
     *
     * @throws IOException if the folder stays locked, or has a newer fencing token
     */
    public static FolderLock acquire(Path dir, long fence, long waitNs) throws IOException {
        String lockedMessage =
                dir.resolve(FILE) + " is locked: another coordinator is using this folder. Stop it first, or give the"
                        + " run another folder";
        FolderLock acquired = open(dir, fence, waitNs, lockedMessage);
        try {
            acquired.checkNotFenced();
            String text = String.format("%020d%n%43s%s%n", fence, "", holderName);
            int length = acquired.channel.write(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)), 0);
            acquired.channel.truncate(length);
            acquired.channel.force(true);
            return acquired;
        } catch (IOException | RuntimeException e) {
            acquired.close();
            throw e;
        }
    }

    /**
     * Locks a stopped run's folder for a change outside the scheduler. Leaves the fencing token unchanged.
     *
     * @throws IOException if a coordinator is using the folder
     */
    public static FolderLock acquireUnfenced(Path dir) throws IOException {
        String lockedMessage =
                dir + " has a run that is active or starting: use its cluster (steel data add ID, steel data mix"
                        + " ID), or stop it first";
        return open(dir, Long.MAX_VALUE, 0, lockedMessage);
    }

    /** Locks a control node's copy of a run folder, and waits up to {@code waitNs}. Leaves the fencing token unchanged. */
    public static FolderLock acquireForCopy(Path dir, long waitNs) throws IOException {
        String lockedMessage = dir + " is locked, because another copy or a run is writing to it. If this"
                + " message repeats, check that no other process uses the folder";
        return open(dir, Long.MAX_VALUE, waitNs, lockedMessage);
    }

    /** The folders that this process has locked or is trying to lock. */
    public static List<Path> lockedFolders() {
        return LOCKED_FILES.stream().map(Path::getParent).toList();
    }

    /** Whether any live process, including this one, holds the lock. Needs no write permission. */
    public static boolean isLocked(Path dir) throws IOException {
        return !inspect(dir).holder().isEmpty();
    }

    /** Reads the state of a folder's lock without taking it. Needs no write permission. */
    public static State inspect(Path dir) throws IOException {
        Path file = dir.toRealPath().resolve(FILE);
        if (!Files.exists(file)) {
            return new State("", 0);
        }
        if (!LOCKED_FILES.add(file)) {
            return new State(holderName, 0);
        }
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            boolean free = channel.tryLock(0, Long.MAX_VALUE, true) != null;
            String holder = text(channel, FENCE_BYTES, MAX_HOLDER_BYTES).replaceAll("[^\\w ()-]", "");
            String fence = text(channel, 0, FENCE_BYTES);
            return new State(
                    free ? "" : holder.isEmpty() ? "another process" : holder,
                    fence.matches("0*[0-9]{1,18}") ? Long.parseLong(fence) : 0);
        } finally {
            LOCKED_FILES.remove(file);
        }
    }

    private static FolderLock open(Path dir, long fence, long waitNs, String lockedMessage) throws IOException {
        long deadline = System.nanoTime() + waitNs;
        Path file = dir.toRealPath().resolve(FILE);
        while (!LOCKED_FILES.add(file)) {
            sleepOrTimeOut(deadline, lockedMessage);
        }
        FileChannel channel = null;
        try {
            channel = FileChannel.open(
                    file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
            FileLock lock = channel.tryLock();
            while (lock == null) {
                sleepOrTimeOut(deadline, lockedMessage);
                lock = channel.tryLock();
            }
            return new FolderLock(channel, lock, file, fence);
        } catch (IOException | RuntimeException e) {
            if (channel != null) {
                channel.close();
            }
            LOCKED_FILES.remove(file);
            throw e;
        }
    }

    private static void sleepOrTimeOut(long deadline, String lockedMessage) throws IOException {
        if (System.nanoTime() - deadline >= 0) {
            throw new IOException(lockedMessage);
        }
        LockSupport.parkNanos(RETRY_INTERVAL_NS);
    }

    /**
     * Throws if a newer scheduler's coordinator has taken over. This can happen on file systems whose locks do not span
     * machines.
     */
    public void checkNotFenced() throws IOException {
        long newest = storedFence(channel);
        if (newest > fence) {
            throw new IOException(file + " has fencing number " + newest + ", this coordinator has " + fence
                    + ": a newer one owns the run");
        }
    }

    private static long storedFence(FileChannel channel) throws IOException {
        String text = text(channel, 0, FENCE_BYTES);
        return text.isEmpty() ? 0 : Long.parseLong(text);
    }

    private static String text(FileChannel channel, long from, int maxBytes) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(maxBytes);
        int read = channel.read(bytes, from);
        return new String(bytes.array(), 0, Math.max(0, read), StandardCharsets.UTF_8).strip();
    }

    @Override
    public void close() throws IOException {
        try (channel) {
            lock.release();
        } finally {
            LOCKED_FILES.remove(file);
        }
    }
}
