package org.steelworks.ops.platform.machine;

import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.steelworks.core.io.Daemons;
import org.steelworks.gpu.plan.GpuRoomRule;

/**
 * Measures who uses the memory of one slot's GPU. It asks NVML, which takes no memory itself, on a thread of its own.
 * Thread-safe.
 */
public final class GpuRoomProbe {
    /** Waking an idle GPU takes seconds. A run gives up on a slot whose worker is absent for 10 s. */
    private static final Duration PATIENCE = Duration.ofSeconds(6);

    private final int slot;
    private final ThreadPoolExecutor thread = new ThreadPoolExecutor(
            1, 1, 1, TimeUnit.MINUTES, new LinkedBlockingQueue<>(), Daemons.named("steel-gpu-room"));
    private @Nullable NvmlDevice device;

    public GpuRoomProbe(int slot) {
        this.slot = slot;
        thread.allowCoreThreadTimeOut(true);
    }

    /** Never fails. The result is empty if the slot has no GPU, or NVML does not answer in time. */
    public CompletableFuture<Optional<GpuRoomRule>> measure() {
        return CompletableFuture.supplyAsync(this::read, thread)
                .orTimeout(PATIENCE.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(failure -> {
                    LoggerFactory.getLogger(GpuRoomProbe.class)
                            .warn(
                                    "NVML does not tell the free memory of slot {} ({}), so its GPU counts as free",
                                    slot,
                                    failure.toString());
                    return Optional.empty();
                });
    }

    private synchronized Optional<GpuRoomRule> read() {
        if (device == null) {
            String uuid = CudaDevices.detect().uuidOf(slot);
            if (uuid.isEmpty()) {
                return Optional.empty();
            }
            device = new NvmlDevice("cuda:" + slot, uuid);
        }
        return device.room(ownProcesses());
    }

    /** This process and all that it has started, such as workers and evaluations. */
    static Set<Long> ownProcesses() {
        ProcessHandle node = ProcessHandle.current();
        return Stream.concat(Stream.of(node), node.descendants())
                .map(ProcessHandle::pid)
                .collect(Collectors.toSet());
    }
}
