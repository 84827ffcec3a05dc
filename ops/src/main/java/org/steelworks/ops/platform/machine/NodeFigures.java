package org.steelworks.ops.platform.machine;

import java.util.List;
import org.steelworks.ops.platform.health.StatusMessage;

/**
 * What a node reads of its machine, every few seconds.
 *
 * @param node its name
 * @param atMs wall-clock time of the reading, milliseconds since 1970
 * @param controlNodes that the cluster should have by this node's settings
 * @param cores of the machine
 * @param busy share of the cores that worked since the last reading, null at first
 * @param memoryTotal bytes
 * @param memoryFree bytes that programs can still have
 * @param disks what the node and its runs write to
 * @param devices accelerators, none on most machines
 * @param processors what its workers can compute with
 * @param version of its program; null where that is too old to say
 * @param build of its program: equal where the code is; null where that is too old to say
 * @param heardMs time of the reader's own clock when it heard of this; 0 as long as nobody has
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
        long heardMs)
        implements StatusMessage {
    public NodeFigures {
        disks = List.copyOf(disks);
        devices = List.copyOf(devices);
    }

    /** The same, heard now. */
    public NodeFigures heard(long nowMs) {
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
                nowMs);
    }

    /** How far the node's clock is ahead of that of whoever heard of it, a moment too little; negative: behind. */
    public long clockAheadMs() {
        return heardMs == 0 ? 0 : atMs - heardMs;
    }

    /**
     * A file system.
     *
     * @param path one of the folders on it
     * @param shared whether it is the memory that workers hand gradients over in
     * @param total bytes
     * @param free bytes that this user can still write
     */
    public record Disk(String path, boolean shared, long total, long free) {}

    /**
     * An accelerator.
     *
     * @param name such as {@code cuda:0}
     * @param busy share of the time that it computed
     * @param memoryTotal bytes
     * @param memoryUsed bytes
     */
    public record Device(String name, double busy, long memoryTotal, long memoryUsed) {}
}
