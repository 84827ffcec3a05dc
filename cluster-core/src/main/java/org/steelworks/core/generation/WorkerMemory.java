package org.steelworks.core.generation;

/**
 * The host memory that a worker has and needs for a run, in bytes. No part depends on the generation, so a worker
 * reports it once. {@link RankCosts} derives a machine's need from it.
 *
 * @param machineBytes the memory of the worker's machine, or 0 if unknown
 * @param gradientBytes one gradient sum, such as a subtree root
 * @param privateBytes what each worker needs, whatever its leaves and buckets are
 * @param sharedBytes what the workers of one machine share
 * @param replicaBytes one replica of the state of all buckets, which is divided among the members
 * @param primaryBytes what the primaries of all buckets need in addition
 * @param maxDeviceLeaves the largest range whose partial sums stay on a GPU, or 0 if they are always on the host
 */
public record WorkerMemory(
        long machineBytes,
        long gradientBytes,
        long privateBytes,
        long sharedBytes,
        long replicaBytes,
        long primaryBytes,
        int maxDeviceLeaves) {
    /** Sets no limit and needs nothing. */
    public static final WorkerMemory UNKNOWN = new WorkerMemory(0, 0, 0, 0, 0, 0, 0);
}
