package org.steelworks.gpu.vector;

/** The state kernels as plain loops. They are the reference, and run until the JIT has compiled the vector kernels. */
final class ScalarStateKernels implements StateKernels {
    @Override
    public void multiplyAdd(float[] a, int a0, float[] b, int b0, float[] y, int y0, int count) {
        for (int i = 0; i < count; i++) {
            y[y0 + i] = Math.fma(a[a0 + i], b[b0 + i], y[y0 + i]);
        }
    }

    @Override
    public void deltaStep(
            float[] memory,
            int offset,
            int keySize,
            float[] x,
            int query,
            int key,
            int value,
            float decay,
            float strength) {
        for (int lane = 0; lane < Kernels.PANEL; lane++) {
            float recalled = 0;
            for (int k = 0; k < keySize; k++) {
                recalled = Math.fma(memory[offset + k * Kernels.PANEL + lane], x[key + k], recalled);
            }
            float write = (x[value + lane] - recalled * decay) * strength;
            float result = 0;
            for (int k = 0; k < keySize; k++) {
                int at = offset + k * Kernels.PANEL + lane;
                memory[at] = Math.fma(write, x[key + k], memory[at] * decay);
                result = Math.fma(memory[at], x[query + k], result);
            }
            x[value + lane] = result;
        }
    }
}
