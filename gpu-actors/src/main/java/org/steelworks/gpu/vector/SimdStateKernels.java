package org.steelworks.gpu.vector;

import jdk.incubator.vector.FloatVector;
import jdk.incubator.vector.VectorSpecies;

/**
 * The state kernels implemented with the Vector API. Each SIMD lane computes one channel or value, so results are
 * bit-identical to {@link ScalarStateKernels}. As in {@link SimdKernels}, the loops call no helper methods.
 */
final class SimdStateKernels implements StateKernels {
    private static final VectorSpecies<Float> FLOATS =
            FloatVector.SPECIES_PREFERRED.length() > 16 ? FloatVector.SPECIES_512 : FloatVector.SPECIES_PREFERRED;
    private static final int LANES = FLOATS.length();

    @Override
    public void multiplyAdd(float[] a, int a0, float[] b, int b0, float[] y, int y0, int count) {
        int whole = count - count % LANES;
        for (int i = 0; i < whole; i += LANES) {
            FloatVector.fromArray(FLOATS, a, a0 + i)
                    .fma(FloatVector.fromArray(FLOATS, b, b0 + i), FloatVector.fromArray(FLOATS, y, y0 + i))
                    .intoArray(y, y0 + i);
        }
        for (int i = whole; i < count; i++) {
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
        FloatVector decays = FloatVector.broadcast(FLOATS, decay);
        FloatVector strengths = FloatVector.broadcast(FLOATS, strength);
        for (int lane = 0; lane < Kernels.PANEL; lane += 4 * LANES) {
            FloatVector a = FloatVector.zero(FLOATS);
            FloatVector b = FloatVector.zero(FLOATS);
            FloatVector c = FloatVector.zero(FLOATS);
            FloatVector d = FloatVector.zero(FLOATS);
            for (int k = 0; k < keySize; k++) {
                int at = offset + k * Kernels.PANEL + lane;
                FloatVector keys = FloatVector.broadcast(FLOATS, x[key + k]);
                a = FloatVector.fromArray(FLOATS, memory, at).fma(keys, a);
                b = FloatVector.fromArray(FLOATS, memory, at + LANES).fma(keys, b);
                c = FloatVector.fromArray(FLOATS, memory, at + 2 * LANES).fma(keys, c);
                d = FloatVector.fromArray(FLOATS, memory, at + 3 * LANES).fma(keys, d);
            }
            int to = value + lane;
            FloatVector writeA =
                    FloatVector.fromArray(FLOATS, x, to).sub(a.mul(decays)).mul(strengths);
            FloatVector writeB = FloatVector.fromArray(FLOATS, x, to + LANES)
                    .sub(b.mul(decays))
                    .mul(strengths);
            FloatVector writeC = FloatVector.fromArray(FLOATS, x, to + 2 * LANES)
                    .sub(c.mul(decays))
                    .mul(strengths);
            FloatVector writeD = FloatVector.fromArray(FLOATS, x, to + 3 * LANES)
                    .sub(d.mul(decays))
                    .mul(strengths);
            a = FloatVector.zero(FLOATS);
            b = FloatVector.zero(FLOATS);
            c = FloatVector.zero(FLOATS);
            d = FloatVector.zero(FLOATS);
            for (int k = 0; k < keySize; k++) {
                int at = offset + k * Kernels.PANEL + lane;
                FloatVector keys = FloatVector.broadcast(FLOATS, x[key + k]);
                FloatVector queries = FloatVector.broadcast(FLOATS, x[query + k]);
                FloatVector updated = writeA.fma(
                        keys, FloatVector.fromArray(FLOATS, memory, at).mul(decays));
                updated.intoArray(memory, at);
                a = updated.fma(queries, a);
                updated = writeB.fma(
                        keys, FloatVector.fromArray(FLOATS, memory, at + LANES).mul(decays));
                updated.intoArray(memory, at + LANES);
                b = updated.fma(queries, b);
                updated = writeC.fma(
                        keys,
                        FloatVector.fromArray(FLOATS, memory, at + 2 * LANES).mul(decays));
                updated.intoArray(memory, at + 2 * LANES);
                c = updated.fma(queries, c);
                updated = writeD.fma(
                        keys,
                        FloatVector.fromArray(FLOATS, memory, at + 3 * LANES).mul(decays));
                updated.intoArray(memory, at + 3 * LANES);
                d = updated.fma(queries, d);
            }
            a.intoArray(x, to);
            b.intoArray(x, to + LANES);
            c.intoArray(x, to + 2 * LANES);
            d.intoArray(x, to + 3 * LANES);
        }
    }
}
