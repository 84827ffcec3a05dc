package org.steelworks.core.database;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.util.SplittableRandom;
import org.h2.engine.Constants;
import org.h2.store.fs.FileBaseDefault;
import org.h2.store.fs.FilePath;
import org.h2.store.fs.FilePathWrapper;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.Disk;
import org.steelworks.core.io.Futures;

/**
 * The H2 file system of the journal. It flushes every write to the disk, because H2 does not flush a commit. H2 writes
 * all commits that arrive during one write in the next one, so they share a flush.
 *
 * <p>It also sets disk space aside, so that a run can replace a lost worker on a full disk.
 * The space is held by an unlinked file, which no backup sees and no crash leaves behind. It is released in small
 * pieces, because other writers take whatever becomes free.
 */
public final class JournalReserve extends FilePathWrapper {
    public static final String SCHEME = "reserve";

    private static final Logger LOG = LoggerFactory.getLogger(JournalReserve.class);
    private static final int RESERVE_BYTES = 4 << 20;
    /** A commit of a small event writes about this much. */
    private static final int PIECE_BYTES = 16 << 10;

    /** Registers the scheme with H2, and returns the name under which a database has a reserve. */
    public static String protect(String databaseName) {
        FilePath.register(new JournalReserve());
        return SCHEME + ":" + databaseName;
    }

    /** Performs a write to the journal's file, and returns its result once it is on the disk. */
    public static int writeDurably(FileChannel file, Futures.IoSupplier<Integer> write) throws IOException {
        int written = write.get();
        file.force(false);
        return written;
    }

    @Override
    public String getScheme() {
        return SCHEME;
    }

    @Override
    public FileChannel open(String mode) throws IOException {
        FileChannel file = getBase().open(mode);
        if (!name.endsWith(Constants.SUFFIX_MV_FILE)) {
            return file;
        }
        try {
            Disk.syncParent(localFile().toPath());
        } catch (IOException e) {
            file.close();
            throw e;
        }
        return new ReservingChannel(file);
    }

    private File localFile() {
        FilePath path = this;
        while (path instanceof FilePathWrapper) {
            path = path.unwrap();
        }
        return new File(path.toString());
    }

    private final class ReservingChannel extends FileBaseDefault {
        private final FileChannel file;
        /** Null until a write finds enough free space. */
        private @Nullable FileChannel reserve;

        ReservingChannel(FileChannel file) {
            this.file = file;
        }

        @Override
        public synchronized int write(ByteBuffer source, long position) throws IOException {
            return writeDurably(file, () -> writeWithReserve(source, position));
        }

        private int writeWithReserve(ByteBuffer source, long position) throws IOException {
            while (true) {
                try {
                    int written = file.write(source, position);
                    refill();
                    return written;
                } catch (IOException e) {
                    // Java does not tell a full disk from other errors. Those are thrown once the reserve is empty.
                    if (reserve == null || reserve.size() == 0) {
                        throw e;
                    }
                    reserve.truncate(Math.max(0, reserve.size() - Math.max(PIECE_BYTES, source.remaining())));
                    reserve.force(true);
                }
            }
        }

        /** Restores the reserve, taking at most half of the free space. */
        private void refill() {
            try {
                long held = reserve == null ? 0 : reserve.size();
                if (held >= RESERVE_BYTES) {
                    return;
                }
                long bytes = Math.min(RESERVE_BYTES - held, (localFile().getUsableSpace() - held) / 2);
                if (bytes < PIECE_BYTES) {
                    return;
                }
                if (reserve == null) {
                    FilePath path = FilePath.get(getBase() + "." + SCHEME);
                    reserve = path.open("rw");
                    path.delete();
                }
                // A file system that compresses would not store zeros.
                SplittableRandom random = new SplittableRandom();
                byte[] piece = new byte[PIECE_BYTES];
                for (long offset = held; offset < held + bytes; offset += PIECE_BYTES) {
                    random.nextBytes(piece);
                    reserve.write(ByteBuffer.wrap(piece), offset);
                }
            } catch (IOException e) {
                LOG.warn(
                        "no disk space could be reserved for {}; the next write tries again: {}",
                        getBase(),
                        e.toString());
            }
        }

        @Override
        public synchronized int read(ByteBuffer destination, long position) throws IOException {
            return file.read(destination, position);
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void force(boolean metaData) throws IOException {
            file.force(metaData);
        }

        @Override
        public FileLock tryLock(long position, long size, boolean shared) throws IOException {
            return file.tryLock(position, size, shared);
        }

        @Override
        protected void implTruncate(long size) throws IOException {
            file.truncate(size);
        }

        @Override
        protected synchronized void implCloseChannel() throws IOException {
            try (file) {
                if (reserve != null) {
                    reserve.close();
                }
            }
        }
    }
}
