package org.steelworks.core.spec;

/**
 * The worker requirements of a run.
 *
 * @param minWorkers the number of free workers that the run waits for
 * @param maxWorkers the maximum number of workers
 * @param replicas holders per bucket, or {@link #ALL} for every member
 * @param threadsPerWorker the fixed thread count of a worker's kernels, which is part of a CPU run's fingerprint
 * @param otherMachines the policy when no available worker has the run's fingerprint
 * @param auditEvery the steps between audits, {@link #AUDIT_AUTO} or {@link #AUDIT_OFF}
 */
public record ClusterSpec(
        int minWorkers,
        int maxWorkers,
        int replicas,
        int threadsPerWorker,
        FingerprintMismatchPolicy otherMachines,
        long auditEvery) {
    /** The policy when no available worker has the run's fingerprint. */
    public enum FingerprintMismatchPolicy implements Keyed {
        /** Wait for matching workers. */
        WAIT,
        /** Continue on the available workers in a new chapter. */
        CHAPTER
    }

    /** Every member holds every bucket. */
    public static final int ALL = Integer.MAX_VALUE;

    /** The measured cost of an audit determines the steps between audits. */
    public static final long AUDIT_AUTO = 0;

    public static final long AUDIT_OFF = -1;

    /**
     * The default replica count on GPUs. Each replica costs an optimizer update on the host, and two is the minimum
     * that survives the loss of a worker.
     */
    public static final int CUDA_REPLICAS = 2;

    /**
     * The default CPU thread count of a GPU worker, used for gradient reduction and the optimizer. It is fixed because
     * results depend on it.
     */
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

    public ClusterSpec withAuditEvery(long steps) {
        return new ClusterSpec(minWorkers, maxWorkers, replicas, threadsPerWorker, otherMachines, steps);
    }
}
