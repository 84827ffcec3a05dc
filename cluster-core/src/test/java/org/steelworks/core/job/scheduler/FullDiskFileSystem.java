package org.steelworks.core.job.scheduler;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.h2.store.fs.FileBaseDefault;
import org.h2.store.fs.FilePath;
import org.h2.store.fs.FilePathWrapper;
import org.jspecify.annotations.NullUnmarked;

/** An H2 file system, with the scheme {@code short:}, that simulates a full disk on demand. */
@NullUnmarked
public final class FullDiskFileSystem extends FilePathWrapper {
    static final String SCHEME = "short";
    static final AtomicBoolean FULL = new AtomicBoolean();

    /** The bytes that truncation has freed on the full disk. */
    private static final AtomicLong FREED = new AtomicLong();

    /** Registers the scheme with H2. */
    static void mount() {
        FULL.set(false);
        FREED.set(0);
        FilePath.register(new FullDiskFileSystem());
    }

    @Override
    public String getScheme() {
        return SCHEME;
    }

    @Override
    public FileChannel open(String mode) throws IOException {
        return new FullDiskChannel(getBase().open(mode));
    }

    private static final class FullDiskChannel extends FileBaseDefault {
        private final FileChannel file;

        FullDiskChannel(FileChannel file) {
            this.file = file;
        }

        @Override
        public synchronized int write(ByteBuffer source, long position) throws IOException {
            if (FULL.get()) {
                if (FREED.get() < source.remaining()) {
                    throw new IOException("No space left on device");
                }
                FREED.addAndGet(-source.remaining());
            }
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
        public void force(boolean metaData) throws IOException {
            file.force(metaData);
        }

        @Override
        public FileLock tryLock(long position, long size, boolean shared) throws IOException {
            return file.tryLock(position, size, shared);
        }

        @Override
        protected void implTruncate(long size) throws IOException {
            FREED.addAndGet(FULL.get() ? Math.max(0, file.size() - size) : 0);
            file.truncate(size);
        }

        @Override
        protected void implCloseChannel() throws IOException {
            file.close();
        }
    }
}
