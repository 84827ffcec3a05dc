package org.steelworks.gpu.plan;

/**
 * What the traffic between machines adds to a step. Pure.
 *
 * @param linkBytesPerSecond of a machine, in each direction
 * @param cpuSecondsPerByte for sending a byte and receiving one
 * @param threads of a machine that move bytes
 */
public record NetworkPlan(double linkBytesPerSecond, double cpuSecondsPerByte, int threads) {
    /** An Ethernet frame of 1,514 bytes carries 1,448 bytes of a TCP stream. */
    private static final double PAYLOAD = 1448.0 / 1514;

    /** Share of the last micro-batch during which gradients already travel: about half of its backward pass. */
    private static final double OVERLAP = 1.0 / 3;

    /**
     * How much more CPU time a byte costs a training step than a transfer alone. Transfers and kernels evict each other's data from the
     * CPU's caches. Measured in the lab: the transfer threads account for half of it, and slower kernels for the rest.
     */
    private static final double CONTENTION = 2.5;

    /** The rate at which a machine's threads copy and encrypt. */
    public double dataPlaneBytesPerSecond() {
        return threads / cpuSecondsPerByte;
    }

    /** Duration of a step's transfers, at the link's rate or the data plane's, whichever is lower. */
    public double seconds(TrafficPlan traffic) {
        return traffic.seconds(Math.min(linkBytesPerSecond * PAYLOAD, dataPlaneBytesPerSecond()));
    }

    /**
     * Seconds that the transfers add to a step. They delay it, and they take CPU time from it.
     *
     * @param stepSeconds without transfers
     * @param microBatches of the busiest worker in a step
     * @param busyCores that a machine's workers use meanwhile
     * @param cores of a machine; a fraction if machines share a host
     */
    public double added(TrafficPlan traffic, double stepSeconds, long microBatches, double busyCores, double cores) {
        double seconds = seconds(traffic);
        double delay = seconds - Math.min(seconds / 2, stepSeconds / microBatches * OVERLAP);
        double cpuSeconds = (traffic.gradients() + traffic.results()) * cpuSecondsPerByte * CONTENTION;
        double idleCpuSeconds = stepSeconds * Math.max(0, cores - busyCores);
        return Math.max(delay, (cpuSeconds - idleCpuSeconds) / cores);
    }
}
