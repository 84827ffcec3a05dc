package org.steelworks.gpu.vector;

/** The micro-kernels of the layers that have a state. Only models with such layers wait for their warm-up. */
interface StateKernels {
    /** Adds the products of {@code a} and {@code b} to {@code y}, with fused multiply-adds. */
    void multiplyAdd(float[] a, int a0, float[] b, int b0, float[] y, int y0, int count);

    /**
     * Feeds one token to a panel of the delta rule's memory, which has the layout [keySize][64 values]:
     *
     * <pre>
     * write = (value - decay * key memory) * strength
     * memory = decay * memory + key^T write
     * value = query memory
     * </pre>
     *
     * Each sum is a chain of fused multiply-adds in the order of the key. The panel stays in the CPU's cache between its
     * two loops, so main memory is read and written once.
     *
     * @param x has the query, the key and the 64 values at the three offsets that follow
     */
    void deltaStep(
            float[] memory,
            int offset,
            int keySize,
            float[] x,
            int query,
            int key,
            int value,
            float decay,
            float strength);
}
