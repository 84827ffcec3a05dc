package org.steelworks.gpu.state;

import com.sun.jna.Native;
import com.sun.jna.NativeLibrary;
import com.sun.jna.Platform;
import com.sun.jna.Pointer;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Releases the physical pages of direct buffers with {@code madvise}. Dropping a buffer is not enough, because a worker
 * rarely runs an old-generation GC, and the native allocator retains freed memory. The addresses stay valid until the
 * buffer is collected, so a late reader sees zeros and does not crash.
 */
public final class UnusedPages {
    private static final Logger LOG = LoggerFactory.getLogger(UnusedPages.class);
    private static final int MADV_DONTNEED = 4;

    private UnusedPages() {}

    /** Releases the pages of all memory that has been freed, but that the native allocator still retains. */
    public static void releaseFreed() {
        if (!Platform.isLinux()) {
            return;
        }
        try {
            NativeLibrary.getInstance(Platform.C_LIBRARY_NAME)
                    .getFunction("malloc_trim")
                    .invokeInt(new Object[] {0L});
        } catch (LinkageError e) {
            LOG.warn("freed memory stays with this worker, because the C library cannot be called", e);
        }
    }

    /** The contents of the buffers are undefined afterwards. */
    public static void release(List<ByteBuffer> buffers) {
        if (!Platform.isLinux()) {
            return;
        }
        try {
            NativeLibrary libc = NativeLibrary.getInstance(Platform.C_LIBRARY_NAME);
            long pageSize = libc.getFunction("getpagesize").invokeInt(new Object[0]);
            for (ByteBuffer buffer : buffers) {
                // the first and the last page may also hold other allocations
                long address = Pointer.nativeValue(Native.getDirectBufferPointer(buffer));
                long from = (address + pageSize - 1) / pageSize * pageSize;
                long to = (address + buffer.capacity()) / pageSize * pageSize;
                if (from < to
                        && libc.getFunction("madvise").invokeInt(new Object[] {from, to - from, MADV_DONTNEED}) != 0) {
                    LOG.warn(
                            "unused memory stays with this worker: madvise failed with error {}",
                            Native.getLastError());
                    return;
                }
            }
        } catch (LinkageError e) {
            LOG.warn("unused memory stays with this worker, because the C library cannot be called", e);
        } finally {
            Reference.reachabilityFence(buffers);
        }
    }
}
