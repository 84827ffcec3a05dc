package org.steelworks.core.job.scheduler;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import org.h2.store.fs.FileBaseDefault;
import org.h2.store.fs.FilePath;
import org.h2.store.fs.FilePathWrapper;
import org.jspecify.annotations.NullUnmarked;
import org.steelworks.core.io.Disk;

/** An H2 file system, with the scheme {@code cut:}, that keeps a copy of the database file as it was last flushed. */
@NullUnmarked
public final class PowerCutFileSystem extends FilePathWrapper {
    static final String SCHEME = "cut";
    static final AtomicInteger FLUSHES = new AtomicInteger();
    /** A flush waits while another thread holds this lock. */
    static final ReentrantLock DISK = new ReentrantLock();

    private static volatile byte[] flushed;

    /** Registers the scheme with H2. */
    static void mount() {
        flushed = new byte[0];
        FilePath.register(new PowerCutFileSystem());
    }

    /** The file's content after a power cut at this moment. */
    static byte[] afterPowerCut() {
        return flushed;
    }

    @Override
    public String getScheme() {
        return SCHEME;
    }

    @Override
    public FileChannel open(String mode) throws IOException {
        FileChannel file = getBase().open(mode);
        return name.endsWith(".mv.db") ? new CachingChannel(file) : file;
    }

    private static final class CachingChannel extends FileBaseDefault {
        private final FileChannel file;

        CachingChannel(FileChannel file) {
            this.file = file;
        }

        @Override
        public void force(boolean metaData) throws IOException {
            DISK.lock();
            try {
                ByteBuffer content = ByteBuffer.allocate((int) file.size());
                Disk.read(file, content, 0);
                flushed = content.array();
                FLUSHES.incrementAndGet();
            } finally {
                DISK.unlock();
            }
        }

        @Override
        public synchronized int write(ByteBuffer source, long position) throws IOException {
            return file.write(source, position);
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
        public FileLock tryLock(long position, long size, boolean shared) throws IOException {
            return file.tryLock(position, size, shared);
        }

        @Override
        protected void implTruncate(long size) throws IOException {
            file.truncate(size);
        }

        @Override
        protected void implCloseChannel() throws IOException {
            file.close();
        }
    }
}
