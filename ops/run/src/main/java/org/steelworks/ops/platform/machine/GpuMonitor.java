package org.steelworks.ops.platform.machine;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.steelworks.core.io.Daemons;

/**
 * Samples the GPUs that this node's workers use, in the workers' order. Each GPU has at most one reading in progress,
 * on its own thread. A call that hangs therefore costs one thread and delays one sample. Thread-safe.
 */
public final class GpuMonitor {
    /** One per process, so that Xid counts outlive the node's actor system. */
    public static final GpuMonitor LOCAL = new GpuMonitor();

    /** Shorter than the sampling interval. A slower reading continues, and a later sample uses it. */
    private static final Duration WAIT = Duration.ofSeconds(4);

    private final ExecutorService threads = Executors.newCachedThreadPool(Daemons.named("steel-nvml"));
    private final List<NvmlDevice> devices = new ArrayList<>();
    private final Map<NvmlDevice, Future<NodeFigures.Device>> readings = new HashMap<>();

    private GpuMonitor() {}

    public synchronized List<NodeFigures.Device> sample(long nowMs) {
        if (devices.isEmpty()) {
            for (String uuid : CudaDevices.detect().uuids()) {
                devices.add(new NvmlDevice("cuda:" + devices.size(), uuid));
            }
        }
        Set<NvmlDevice> overdue = Set.copyOf(readings.keySet());
        for (NvmlDevice device : devices) {
            if (!overdue.contains(device)) {
                readings.put(device, threads.submit(() -> device.read(nowMs)));
            }
        }
        long deadlineNs = System.nanoTime() + WAIT.toNanos();
        return devices.stream()
                .map(device -> collect(device, overdue.contains(device) ? 0 : deadlineNs - System.nanoTime()))
                .toList();
    }

    private NodeFigures.Device collect(NvmlDevice device, long waitNs) {
        try {
            NodeFigures.Device figures = readings.get(device).get(waitNs, TimeUnit.NANOSECONDS);
            readings.remove(device);
            return figures;
        } catch (TimeoutException e) {
            return device.unreadable("NVML does not answer; if that lasts, check nvidia-smi and dmesg on the node");
        } catch (ExecutionException e) {
            readings.remove(device);
            return device.unreadable("NVML cannot be called: " + e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return device.unreadable("The node is stopping");
        }
    }
}
