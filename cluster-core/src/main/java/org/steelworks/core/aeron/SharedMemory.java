package org.steelworks.core.aeron;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.lang.ref.Cleaner;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.agrona.BufferUtil;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.steelworks.core.frame.LocationFrame;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.core.tensor.SharedReadOnlyBuffer;

/**
 * Allocates buffers that local peers can read. Each is a memory-mapped file in the node's folder. The data plane sends
 * a local peer only an item's location, and the peer reads the item later with {@link SharedReader}.
 *
 * <p>A sender must call {@link #invalidate} before overwriting a buffer. As in a seqlock, this increments the file's
 * version, and a reader that sees a changed version discards what it read.
 *
 * <p>If shared memory runs low, buffers are private and their contents are copied to peers. A file is deleted when its
 * buffer is garbage-collected. Thread-safe.
 */
final class SharedMemory implements BufferSource, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SharedMemory.class);
    private static final VarHandle LONGS = MethodHandles.byteBufferViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final Cleaner CLEANER = Cleaner.create();
    private static final int ZERO_CHUNK_BYTES = 1 << 16;
    /** Numbers the files of all instances in this process. */
    private static final AtomicInteger FILES = new AtomicInteger();

    private final boolean sharingEnabled;
    private final SharedFiles files;
    private final long pid = ProcessHandle.current().pid();
    private final long processStartTime;
    /** Keyed by the address of the first byte after the header. */
    private final NavigableMap<Long, Region> regions = new ConcurrentSkipListMap<>();

    private volatile boolean closed;
    private volatile boolean fallbackLogged;

    /** @param mapped the mapping of the whole file, which lives as long as the buffer is referenced */
    private record Region(int file, long address, long bytes, WeakReference<MappedByteBuffer> mapped) {}

    SharedMemory(boolean sharingEnabled, SharedFiles files) {
        this.sharingEnabled = sharingEnabled;
        this.files = files;
        try {
            this.processStartTime = ProcessStart.of(pid).orElseThrow();
            files.removeStale();
            new CommonFiles(files.folder()).removeUnused();
            GroupMemory.removeUnused(files.folder());
        } catch (IOException e) {
            throw new UncheckedIOException("the folder " + files.folder() + " of the node cannot be read: " + e, e);
        }
    }

    @Override
    public ByteBuffer allocate(long bytes) {
        if (bytes < 1 || bytes > Integer.MAX_VALUE - SharedFiles.HEADER_BYTES) {
            return AlignedBuffers.allocate(bytes);
        }
        try {
            SharedSpaceRule.Decision decision = decide(bytes);
            if (decision.share()) {
                return allocateShared((int) bytes);
            }
            logFallbackOnce(decision.reason());
        } catch (IOException e) {
            logFallbackOnce(files.folder() + " cannot hold a buffer of " + bytes + " bytes: " + e);
        }
        return AlignedBuffers.allocate(bytes);
    }

    @Override
    public SharedReadOnlyBuffer sharedReadOnly(String name, long bytes, SharedReadOnlyBuffer.Filler filler)
            throws IOException {
        SharedSpaceRule.Decision decision = decide(bytes);
        if (!decision.share()) {
            LOG.info("{} is in this process's private memory: {}", name, decision.reason());
            return SharedReadOnlyBuffer.allocatePrivate(bytes, filler);
        }
        try {
            return new CommonFiles(files.folder()).map(name, bytes, filler);
        } catch (OverlappingFileLockException e) {
            LOG.debug("{} is in use by another run of this process", name);
            return SharedReadOnlyBuffer.allocatePrivate(bytes, filler);
        }
    }

    /** See {@link DataPlane#joinGroup}. */
    Optional<GroupMemory> joinGroup(GroupMemory.Membership group) {
        String reason;
        try {
            SharedSpaceRule.Decision decision = decide(
                    group.bufferBytes().stream().mapToLong(Long::longValue).sum());
            if (decision.share()) {
                return Optional.of(GroupMemory.join(files.folder(), group));
            }
            reason = decision.reason();
        } catch (IOException e) {
            reason = files.folder() + " cannot hold it: " + e;
        }
        LOG.info("{} is not shared: {}", group.name(), reason);
        return Optional.empty();
    }

    private SharedSpaceRule.Decision decide(long bytes) throws IOException {
        long free = Files.getFileStore(files.folder()).getUsableSpace();
        return SharedSpaceRule.decide(sharingEnabled && !closed, bytes, free);
    }

    @Override
    public boolean isShared(ByteBuffer buffer) {
        return region(buffer, buffer.position(), buffer.remaining()) != null;
    }

    @Override
    public boolean hasSharedCapacity(long bytes) {
        try {
            return decide(bytes).share();
        } catch (IOException e) {
            LOG.debug("cannot check whether {} has room for {} bytes: {}", files.folder(), bytes, e.toString());
            return false;
        }
    }

    private ByteBuffer allocateShared(int bytes) throws IOException {
        int fileNumber = FILES.incrementAndGet();
        Path file = files.file(pid, processStartTime, fileNumber);
        MappedByteBuffer mapped;
        try (FileChannel channel = FileChannel.open(
                file, StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            preallocate(channel, SharedFiles.HEADER_BYTES + (long) bytes);
            mapped = channel.map(FileChannel.MapMode.READ_WRITE, 0, SharedFiles.HEADER_BYTES + (long) bytes);
        } catch (IOException e) {
            Files.deleteIfExists(file);
            throw e;
        }
        long address = BufferUtil.address(mapped) + SharedFiles.HEADER_BYTES;
        Region region = new Region(fileNumber, address, bytes, new WeakReference<>(mapped));
        regions.put(address, region);
        CLEANER.register(mapped, () -> release(region));
        return mapped.slice(SharedFiles.HEADER_BYTES, bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    /**
     * Writes zeros to allocate every page now. A store to an unallocated page would crash the process if the file
     * system were full.
     */
    static void preallocate(FileChannel channel, long bytes) throws IOException {
        ByteBuffer zeros = ByteBuffer.allocateDirect(ZERO_CHUNK_BYTES);
        for (long fileOffset = 0; fileOffset < bytes; fileOffset += zeros.limit()) {
            zeros.clear().limit((int) Math.min(ZERO_CHUNK_BYTES, bytes - fileOffset));
            while (zeros.hasRemaining()) {
                channel.write(zeros);
            }
        }
    }

    private void logFallbackOnce(String reason) {
        if (!fallbackLogged) {
            fallbackLogged = true;
            LOG.atLevel(sharingEnabled && !closed ? Level.WARN : Level.INFO)
                    .log("items are copied instead of shared between the workers of this machine: {}", reason);
        }
    }

    private void release(Region region) {
        regions.remove(region.address, region);
        delete(region);
    }

    private void delete(Region region) {
        Path file = files.file(pid, processStartTime, region.file);
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            LOG.warn(
                    "the shared memory {} could not be removed; it is removed when its node stops: {}",
                    file,
                    e.toString());
        }
    }

    @Override
    public void invalidate(ByteBuffer buffer) {
        Region region = region(buffer, buffer.position(), buffer.remaining());
        if (region == null) {
            return;
        }
        MappedByteBuffer mapped = region.mapped.get();
        if (mapped != null) {
            LONGS.getAndAdd(mapped, 0, 1L);
        }
        // The new version must be visible before any later store.
        VarHandle.fullFence();
    }

    /** Returns the region that contains these bytes, or null if they are not in shared memory. */
    private Region region(ByteBuffer buffer, int offset, int length) {
        if (!buffer.isDirect() || length == 0 || regions.isEmpty()) {
            return null;
        }
        long address = BufferUtil.address(buffer) + offset;
        Map.Entry<Long, Region> floor = regions.floorEntry(address);
        return floor == null || address + length > floor.getKey() + floor.getValue().bytes ? null : floor.getValue();
    }

    /** Returns the location at which peers can read these bytes, or null if they are not in shared memory. */
    LocationFrame find(ByteBuffer payload, int offset, int length) {
        Region region = region(payload, offset, length);
        MappedByteBuffer mapped = region == null ? null : region.mapped.get();
        if (mapped == null) {
            // The bytes are not shared, or the mapping was freed and its addresses were reused.
            return null;
        }
        long fileOffset = SharedFiles.HEADER_BYTES + BufferUtil.address(payload) + offset - region.address;
        return new LocationFrame(pid, processStartTime, region.file, fileOffset, (long) LONGS.getVolatile(mapped, 0));
    }

    /**
     * Runs a garbage collection to unmap unreferenced buffers. Otherwise they would stay mapped until the heap fills
     * up.
     */
    void reclaim() {
        if (!regions.isEmpty()) {
            System.gc();
        }
    }

    /** Deletes the files, so that peers can no longer open them. Existing buffers stay usable. */
    @Override
    public void close() {
        closed = true;
        regions.values().forEach(this::delete);
        regions.clear();
    }
}
