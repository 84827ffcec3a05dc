package org.steelworks.ops.platform.machine;

import java.util.List;
import org.steelworks.ops.platform.health.StatusMessage;

/**
 * The machine metrics that a node samples every few seconds.
 *
 * @param node the node's name
 * @param atMs the sampling time in epoch milliseconds
 * @param controlNodes the number of control nodes in this node's settings
 * @param cores the machine's core count
 * @param busy the CPU utilization since the last sample, as a fraction; null in the first sample
 * @param memoryTotal bytes
 * @param memoryFree available bytes
 * @param disks the file systems that the node and its runs write to
 * @param devices the accelerators, if any
 * @param processors the compute capabilities of its workers
 * @param version the Steelworks version; null if the node is too old to report it
 * @param build an id that is equal for identical code; null if the node is too old to report it
 * @param commit the commit that was built; null if the node is too old to report it
 * @param heardMs the time of receipt on the receiver's clock; 0 until received
 */
public record NodeFigures(
        String node,
        long atMs,
        int controlNodes,
        int cores,
        Double busy,
        long memoryTotal,
        long memoryFree,
        List<Disk> disks,
        List<Device> devices,
        Processors processors,
        String version,
        String build,
        String commit,
        long heardMs)
        implements StatusMessage {
    public NodeFigures {
        disks = List.copyOf(disks);
        devices = List.copyOf(devices);
    }

    /** Returns a copy with the time of receipt. */
    public NodeFigures receivedAt(long nowMs) {
        return new NodeFigures(
                node,
                atMs,
                controlNodes,
                cores,
                busy,
                memoryTotal,
                memoryFree,
                disks,
                devices,
                processors,
                version,
                build,
                commit,
                nowMs);
    }

    /** How far the node's clock is ahead of the receiver's, minus the message latency. Negative if it lags. */
    public long clockAheadMs() {
        return heardMs == 0 ? 0 : atMs - heardMs;
    }

    /**
     * A file system.
     *
     * @param path one of the folders on it
     * @param shared whether it is the shared memory through which workers exchange gradients
     * @param total bytes
     * @param free bytes that this user can still write
     */
    public record Disk(String path, boolean shared, long total, long free) {}

    /**
     * An accelerator.
     *
     * @param name such as {@code cuda:0}, the GPU of worker {@code w0}
     * @param busy its utilization as a fraction, or 0 if it is unknown
     * @param memoryTotal bytes
     * @param memoryUsed bytes
     */
    public record Device(String name, double busy, long memoryTotal, long memoryUsed, GpuHealth health) {}
}
