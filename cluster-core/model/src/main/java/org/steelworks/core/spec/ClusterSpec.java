package org.steelworks.core.spec;

/**
 * Which workers a run wants, and how many.
 *
 * @param minWorkers it waits until so many are free
 * @param maxWorkers it takes no more
 * @param replicas holders per bucket, {@link #ALL} for every member
 * @param threadsPerWorker fixed thread count of a worker's kernels; part of the fingerprint
 * @param otherMachines what follows when all workers there are have another fingerprint than the run's
 */
public record ClusterSpec(
        int minWorkers, int maxWorkers, int replicas, int threadsPerWorker, OtherMachines otherMachines) {
    /** What a run does when only workers of another fingerprint are there. */
    public enum OtherMachines implements Keyed {
        /** It does not go on with them. */
        WAIT,
        /** It goes on with them, in a new chapter. */
        CHAPTER
    }

    /** Every member holds every bucket. */
    public static final int ALL = Integer.MAX_VALUE;

    /** The default on GPUs. The host updates each replica, and two are the fewest that survive the loss of a worker. */
    public static final int CUDA_REPLICAS = 2;

    /** The default on GPUs, for the host's sums and optimizer. It is fixed, because results depend on it. */
    public static final int CUDA_THREADS = 8;

    public ClusterSpec {
        if (minWorkers < 1 || maxWorkers < minWorkers) {
            throw new IllegalArgumentException(
                    "cluster.workers must have 1 <= min <= max, it has min " + minWorkers + " and max " + maxWorkers);
        }
        if (replicas < 1 || threadsPerWorker < 1) {
            throw new IllegalArgumentException("cluster.replicas and cluster.threads_per_worker must be at least 1");
        }
    }
}
