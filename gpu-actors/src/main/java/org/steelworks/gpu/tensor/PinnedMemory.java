package org.steelworks.gpu.tensor;

import com.sun.jna.Native;
import com.sun.jna.Pointer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.core.tensor.SharedReadOnlyBuffer;

/**
 * Pins host memory so that a CUDA device can copy to and from it at full bus speed, without a staging buffer. It does
 * nothing for other devices. Memory that cannot be pinned still works, but copies are several times slower. Pinned
 * buffers stay reachable until {@link #close}. Device thread only.
 */
public final class PinnedMemory implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PinnedMemory.class);
    /** The environment variable that turns pinning on or off. */
    public static final String VARIABLE = "STEEL_GPU_PINNING";

    /** CU_MEMHOSTREGISTER_PORTABLE: the memory is pinned for all CUDA contexts. */
    private static final int PORTABLE = 1;

    private final boolean cuda;
    private final List<ByteBuffer> pinned = new ArrayList<>();
    private boolean warned;

    private PinnedMemory(boolean cuda) {
        this.cuda = cuda;
    }

    public static PinnedMemory of(Placement placement) {
        return new PinnedMemory(placement == Placement.CUDA && whyOff().isEmpty());
    }

    /** Returns why this process pins nothing, or empty if it does. */
    public static Optional<String> whyOff() {
        return whyOff(System.getenv().getOrDefault(VARIABLE, ""), System.getProperty("os.version"));
    }

    /** WSL allows as little as 0.5 GB of pinned memory. Beyond that, allocations on the GPU fail too. */
    static Optional<String> whyOff(String setting, String kernelRelease) {
        return switch (setting) {
            case "on" -> Optional.empty();
            case "off" -> Optional.of(VARIABLE + " is off");
            case "" ->
                kernelRelease.toLowerCase(Locale.ROOT).contains("microsoft")
                        ? Optional.of("WSL allows little pinned memory")
                        : Optional.empty();
            default -> throw new DeviceMissingException(VARIABLE + " must be on or off: correct it, or unset it");
        };
    }

    /** Pins a direct buffer if the device is a GPU. */
    public void pin(ByteBuffer buffer) {
        if (!cuda || buffer.remaining() == 0) {
            return;
        }
        try {
            int result = CudaDriver.call("cuMemHostRegister_v2", address(buffer), (long) buffer.remaining(), PORTABLE);
            if (result == CudaDriver.SUCCESS) {
                pinned.add(buffer);
            } else {
                warn("the driver reports: " + CudaDriver.error(result));
            }
        } catch (UnsatisfiedLinkError e) {
            // the message's other lines list the class path
            warn(e.getMessage().lines().findFirst().orElse(""));
        }
    }

    /** Wraps a source so that the buffers it allocates are pinned. */
    public BufferSource pinning(BufferSource source) {
        if (!cuda) {
            return source;
        }
        return new BufferSource() {
            @Override
            public ByteBuffer allocate(long bytes) {
                ByteBuffer buffer = source.allocate(bytes);
                pin(buffer);
                return buffer;
            }

            @Override
            public SharedReadOnlyBuffer sharedReadOnly(String name, long bytes, SharedReadOnlyBuffer.Filler filler)
                    throws IOException {
                return source.sharedReadOnly(name, bytes, filler);
            }

            @Override
            public boolean isShared(ByteBuffer buffer) {
                return source.isShared(buffer);
            }

            @Override
            public boolean hasSharedCapacity(long bytes) {
                return source.hasSharedCapacity(bytes);
            }

            @Override
            public void invalidate(ByteBuffer buffer) {
                source.invalidate(buffer);
            }
        };
    }

    /** Whether every attempt to pin memory has succeeded. */
    public boolean allPinned() {
        return !warned;
    }

    private void warn(String reason) {
        if (!warned) {
            LOG.warn("host memory cannot be pinned for the GPU, so copies will be slow: {}; see ulimit -l", reason);
            warned = true;
        }
    }

    private static Pointer address(ByteBuffer buffer) {
        return Native.getDirectBufferPointer(buffer.slice());
    }

    @Override
    public void close() {
        for (ByteBuffer buffer : pinned) {
            int result = CudaDriver.call("cuMemHostUnregister", address(buffer));
            if (result != CudaDriver.SUCCESS) {
                LOG.warn("the CUDA driver failed to unpin memory: error {}", result);
            }
        }
        pinned.clear();
    }
}
