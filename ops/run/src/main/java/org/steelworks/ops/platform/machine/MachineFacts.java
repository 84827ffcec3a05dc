package org.steelworks.ops.platform.machine;

import org.steelworks.core.io.SystemMemory;

/**
 * This machine's CPU and memory resources.
 *
 * @param cores the number of cores that this process may use
 * @param memoryBytes the machine's memory, or the limit of this process's cgroup
 * @param availableBytes the memory that is free or reclaimable
 */
public record MachineFacts(int cores, long memoryBytes, long availableBytes) {
    public static MachineFacts read() {
        SystemMemory memory = SystemMemory.read();
        return new MachineFacts(Runtime.getRuntime().availableProcessors(), memory.total(), memory.available());
    }
}
