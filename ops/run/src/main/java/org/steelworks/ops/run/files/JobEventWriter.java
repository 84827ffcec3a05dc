package org.steelworks.ops.run.files;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.Disk;
import org.steelworks.ops.run.folder.FolderLock;

/**
 * Appends the events of a preprocessing, evaluation or verification job to its {@code events.jsonl}, except progress
 * reports. Events are rare, so each is synced to disk. A write error does not stop the job: lines stay in a bounded
 * queue until the next event. Blocking, and not thread-safe.
 */
public final class JobEventWriter implements Consumer<RunObservation>, Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(JobEventWriter.class);
    private static final long LOCK_WAIT_NS = TimeUnit.SECONDS.toNanos(15);

    private final Path dir;
    private final FolderLock lock;
    private final EventFile events;
    private boolean writeFailing;

    private JobEventWriter(Path dir, FolderLock lock, EventFile events) {
        this.dir = dir;
        this.lock = lock;
        this.events = events;
    }

    /**
     * Locks the folder, waiting briefly for a previous owner to close it.
     *
     * @param dir the job folder; created if missing
     * @param fence the scheduler's fencing token, which keeps a replaced scheduler from writing
     * @throws IOException if the folder stays locked, a newer scheduler has used it, or the file cannot be opened
     */
    public static JobEventWriter open(Path dir, long fence) throws IOException {
        Disk.createFolders(dir);
        FolderLock lock = FolderLock.acquire(dir, fence, LOCK_WAIT_NS);
        try {
            return new JobEventWriter(dir, lock, EventFile.open(dir));
        } catch (IOException | RuntimeException e) {
            lock.close();
            throw e;
        }
    }

    @Override
    public void accept(RunObservation news) {
        if (news instanceof RunObservation.JobNotice event && !event.type().equals(RunObservation.JobNotice.PROGRESS)) {
            events.add(EventFile.line(event.time(), event.type(), null, event.node(), -1, event.cause()));
            write();
        }
    }

    private void write() {
        try {
            lock.checkNotFenced();
            while (events.queued() > 0) {
                events.writeNext();
            }
            events.sync();
            writeFailing = false;
        } catch (IOException e) {
            if (!writeFailing) {
                LOG.error(
                        "{} cannot be written; its lines stay queued: {}",
                        dir.resolve(EventFile.FILE),
                        e.toString(),
                        e);
            }
            writeFailing = true;
        }
    }

    /** Writes the queued lines and releases the folder lock. */
    @Override
    public void close() throws IOException {
        try (lock;
                events) {
            write();
        }
    }
}
