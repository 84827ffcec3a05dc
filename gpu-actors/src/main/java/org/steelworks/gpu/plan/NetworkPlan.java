package org.steelworks.gpu.plan;

/**
 * Estimates the time that traffic between machines adds to a step. Pure.
 *
 * @param linkBytesPerSecond a machine's bandwidth in each direction
 * @param cpuSecondsPerByte the CPU time to send one byte and receive one byte
 * @param threads the number of transfer threads per machine
 */
public record NetworkPlan(double linkBytesPerSecond, double cpuSecondsPerByte, int threads) {
    /** An Ethernet frame of 1,514 bytes carries 1,448 bytes of a TCP stream. */
    private static final double PAYLOAD_FRACTION = 1448.0 / 1514;

    /** The fraction of the last micro-batch that overlaps with gradient transfers: about half of its backward pass. */
    private static final double OVERLAP_FRACTION = 1.0 / 3;

    /**
     * The ratio of a transfer's CPU cost during training to its cost in isolation. Transfers and kernels evict each
     * other's data from the CPU caches. In measurements, the transfer threads account for half of the cost and slower
     * kernels for the rest.
     */
    private static final double CONTENTION_FACTOR = 2.5;

    /** The rate at which a machine's threads copy and encrypt. */
    public double dataPlaneBytesPerSecond() {
        return threads / cpuSecondsPerByte;
    }

    /** Duration of a step's transfers, at the link's rate or the data plane's, whichever is lower. */
    public double seconds(TrafficPlan traffic) {
        return traffic.seconds(Math.min(linkBytesPerSecond * PAYLOAD_FRACTION, dataPlaneBytesPerSecond()));
    }

    /**
     * The seconds that transfers add to a step, through waiting and through CPU contention.
     *
     * @param stepSeconds the step time without transfers
     * @param microBatches the busiest worker's micro-batches per step
     * @param busyCores the cores used by a machine's workers
     * @param cores the cores of a machine, which may be fractional if machines share a host
     */
    public double addedSeconds(
            TrafficPlan traffic, double stepSeconds, long microBatches, double busyCores, double cores) {
        double seconds = seconds(traffic);
        double delay = seconds - Math.min(seconds / 2, stepSeconds / microBatches * OVERLAP_FRACTION);
        double cpuSeconds = (traffic.reduceBytes() + traffic.broadcastBytes()) * cpuSecondsPerByte * CONTENTION_FACTOR;
        double idleCpuSeconds = stepSeconds * Math.max(0, cores - busyCores);
        return Math.max(delay, (cpuSeconds - idleCpuSeconds) / cores);
    }
}
