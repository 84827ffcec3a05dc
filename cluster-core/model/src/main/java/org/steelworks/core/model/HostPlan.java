package org.steelworks.core.model;

import org.steelworks.core.spec.TrainSpec;

/**
 * The host memory traffic of a step on GPUs, for which they wait. A machine's workers share its memory bandwidth, so
 * more of them can make a step slower. Pure.
 *
 * @param workers the run's workers
 * @param workersOnMachine those of one machine
 * @param replicas the holders of each bucket that the recipe asks for
 * @param sumsOnHost whether a worker copies each leaf's gradient to the host, and not only their sum
 */
public record HostPlan(
        ParameterTable table, TrainSpec train, int workers, int workersOnMachine, int replicas, boolean sumsOnHost) {
    /** The assumed bandwidth of a desktop's memory. */
    private static final double MIN_BYTES_PER_SECOND = 50e9;

    /** A server with eight GPUs is assumed to reach 200 GB/s. */
    private static final double BYTES_PER_SECOND_PER_GPU = 25e9;

    /** The weight and both moments are read and written in fp32. */
    private static final int STATE_BYTES = 3 * 2 * Float.BYTES;

    /** The assumed memory bandwidth of a machine with so many GPUs. */
    public static double bytesPerSecond(int gpus) {
        return Math.max(MIN_BYTES_PER_SECOND, gpus * BYTES_PER_SECOND_PER_GPU);
    }

    /** The busiest worker's micro-batches in a step. */
    public int microBatches() {
        return leaves() * train.accumulate();
    }

    private int leaves() {
        return (train.leaves() + workers - 1) / workers;
    }

    /** The bytes of the copies to and from the GPUs, the sums, and the weights that the workers share. */
    public double exchangeBytes() {
        double gradient =
                (double) table.elements() * train.reduceDtype().dtype().bytes();
        double weights = (double) table.elements() * Float.BYTES - bf16Elements() * Short.BYTES;
        // Each further leaf is copied, and then read with the sum, which is written.
        int hostLeaves = sumsOnHost ? leaves() - 1 : 0;
        return workersOnMachine * (weights + gradient * (1 + 4 * hostLeaves))
                + (workersOnMachine + 1) * gradient
                + (workersOnMachine > 1 ? 2 * weights : 0);
    }

    /** The bytes with which this machine updates one replica of its share of the weights. */
    public double updateBytes() {
        double bytes = (double) table.elements() * (train.reduceDtype().dtype().bytes() + STATE_BYTES)
                + bf16Elements() * Short.BYTES;
        return bytes * workersOnMachine / workers;
    }

    private double bf16Elements() {
        return train.precision() == TrainSpec.Precision.FP32
                ? 0
                : table.vectors().stream()
                        .filter(vector -> vector.kind().hasMatrixType())
                        .mapToLong(FlatVector::length)
                        .sum();
    }

    /**
     * The time of a step in which the GPUs wait. With AdamW, the first forward pass hides a part of the update. The
     * micro-batches before the first one that writes to the host hide the update of the other replicas.
     */
    public double idleSeconds(double microBatchSeconds, double bytesPerSecond) {
        double update = updateBytes() / bytesPerSecond;
        double hiding = train.optimizer().name().usesDevice() ? 0 : microBatchSeconds;
        int besideReplicas = (sumsOnHost ? train.accumulate() : microBatches()) - 1;
        return exchangeBytes() / bytesPerSecond
                + Math.max(0, update - hiding * FlopCount.FORWARD_FRACTION)
                + Math.max(0, (Math.min(replicas, workers) - 1) * update - hiding * besideReplicas);
    }
}
