package org.steelworks.ops.platform.machine;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.steelworks.core.id.WorkerId;

/** The newest GPU readings that a control node has received from each node. Thread-safe. */
public final class GpuReadings {
    /** A node reports every 5 s, and waits up to 4 s for NVML. */
    private static final long MAX_AGE_MS = 15_000;

    private final Map<String, NodeFigures> byNode = new ConcurrentHashMap<>();

    /**
     * The load on a group of GPUs. A value is NaN if it is unknown.
     *
     * @param utilization the mean, as a fraction
     * @param memoryGib the used memory of the fullest GPU, including that of other programs
     */
    public record Load(double utilization, double memoryGib) {
        public static final Load UNKNOWN = new Load(Double.NaN, Double.NaN);
    }

    /** @param figures with their time of receipt */
    public void add(NodeFigures figures) {
        byNode.put(figures.node(), figures);
        byNode.values().removeIf(other -> other.heardMs() < figures.heardMs() - MAX_AGE_MS);
    }

    /** Returns the load on the workers' GPUs. Readings that are stale, or that arrived before {@code sinceMs}, do not count. */
    public Load of(Collection<WorkerId> workers, long sinceMs, long nowMs) {
        List<NodeFigures.Device> gpus = new ArrayList<>();
        for (WorkerId worker : workers) {
            NodeFigures node = byNode.get(worker.node());
            if (node != null && !node.devices().isEmpty() && node.heardMs() >= Math.max(sinceMs, nowMs - MAX_AGE_MS)) {
                gpus.add(node.devices().get(worker.slot() % node.devices().size()));
            }
        }
        gpus.removeIf(gpu -> gpu.health().problem() != null);
        // NVML has no utilization for a MIG instance, and an unsupported value reads as 0.
        double utilization = gpus.stream()
                .filter(gpu -> !gpu.health().uuid().startsWith("MIG-"))
                .mapToDouble(NodeFigures.Device::busy)
                .average()
                .orElse(Double.NaN);
        double bytes = gpus.stream()
                .filter(gpu -> gpu.memoryTotal() > 0)
                .mapToDouble(gpu -> (double) gpu.memoryUsed())
                .max()
                .orElse(Double.NaN);
        return new Load(rounded(utilization), rounded(bytes / (1L << 30)));
    }

    /** Short numbers keep the metrics of a long run small. */
    private static double rounded(double value) {
        return Math.rint(value * 1000) / 1000;
    }
}
