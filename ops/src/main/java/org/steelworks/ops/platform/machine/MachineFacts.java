package org.steelworks.ops.platform.machine;

/**
 * What this machine has.
 *
 * @param cores that this process may use
 * @param memoryBytes of the machine, or the limit of this process's cgroup
 * @param availableBytes of memory that are free or can be freed
 */
public record MachineFacts(int cores, long memoryBytes, long availableBytes) {
    public static MachineFacts read() {
        SystemMemory memory = SystemMemory.read();
        return new MachineFacts(Runtime.getRuntime().availableProcessors(), memory.total(), memory.available());
    }
}
