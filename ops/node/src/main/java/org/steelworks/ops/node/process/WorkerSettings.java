package org.steelworks.ops.node.process;

import java.nio.file.Path;
import java.util.List;

/**
 * The settings for starting this node's worker processes.
 *
 * @param node the node's name
 * @param dir the node's folder, whose subfolder {@code logs} receives the logs
 * @param aeronDir the folder of the node's media driver
 * @param machine the name of the media driver in endpoints
 * @param udpHosts each slot's {@code host:port} for traffic from other machines, or an empty string for none
 * @param runsMayMove whether a run may move from this node to one that does not share its folders
 * @param waitsForGpuMemory whether a job waits while other programs have the GPU memory that it needs. On the node of a
 *     single command, the job tries at once
 * @param threads the number of compute threads per worker
 * @param heapMb the maximum Java heap of a worker
 * @param directMb the maximum direct memory of a worker, which holds all model state and frames
 * @param mainClass the worker's main class
 * @param jvmFlags extra JVM flags, such as system properties
 */
public record WorkerSettings(
        String node,
        Path dir,
        Path aeronDir,
        String machine,
        List<String> udpHosts,
        boolean runsMayMove,
        boolean waitsForGpuMemory,
        int threads,
        int heapMb,
        long directMb,
        String mainClass,
        List<String> jvmFlags) {
    /** The worker's entry point. */
    public static final String MAIN_CLASS = "org.steelworks.ops.node.wiring.WorkerMain";

    public WorkerSettings {
        udpHosts = List.copyOf(udpHosts);
        jvmFlags = List.copyOf(jvmFlags);
        if (threads < 1 || heapMb < 16 || directMb < 1) {
            throw new IllegalArgumentException("a worker needs at least 1 thread, 16 MB of heap and 1 MB of direct"
                    + " memory, the settings say " + threads + ", " + heapMb + " and " + directMb);
        }
    }

    /** Number of slots. */
    public int slots() {
        return udpHosts.size();
    }

    /** File that a slot's processes write their output to. */
    Path log(int slot) {
        return log(dir, slot);
    }

    /** @param dir the node's folder */
    public static Path log(Path dir, int slot) {
        return dir.resolve("logs").resolve("worker-" + slot + ".log");
    }
}
