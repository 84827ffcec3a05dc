package org.steelworks.gpu.vector;

import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.ModelSpec;

/**
 * Multiplies values by a function of their gates. It holds scratch buffers, so each thread needs its own instance. The
 * operands are copied there, because the JIT compiler vectorizes only loops with equal indices in all arrays.
 */
final class Gating {
    /** The tanh form of GELU is x * sigmoid(GELU_FACTOR * (x + GELU_CUBIC * x^3)). */
    private static final float GELU_FACTOR = (float) (2 * StrictMath.sqrt(2 / Math.PI));

    private static final float GELU_CUBIC = 0.044715f;
    /** A lower argument of that sigmoid would give subnormal results, with which a CPU is slow. */
    private static final float GELU_FLOOR = -50;

    /** A function of a gate. */
    enum Curve {
        SIGMOID,
        SILU,
        GELU;

        static Curve ofMlp(ModelSpec spec) {
            return spec.blocks().has(BlockSpec.Option.GELU) ? GELU : SILU;
        }
    }

    private float[] gates = {};
    private float[] values = {};
    private float[] exps = {};

    /** Computes {@code y = curve(gate) * value} for {@code count} elements. The ranges may overlap. */
    void multiply(Curve curve, float[] gate, int gate0, float[] value, int value0, float[] y, int y0, int count) {
        load(curve, gate, gate0, count);
        float[] numerators = gates;
        float[] factors = values;
        float[] e = exps;
        System.arraycopy(value, value0, factors, 0, count);
        if (curve == Curve.SIGMOID) {
            for (int i = 0; i < count; i++) {
                factors[i] /= 1 + e[i];
            }
        } else {
            for (int i = 0; i < count; i++) {
                factors[i] = numerators[i] / (1 + e[i]) * factors[i];
            }
        }
        System.arraycopy(factors, 0, y, y0, count);
    }

    /** Applies SiLU in place. */
    void silu(float[] x, int from, int count) {
        load(Curve.SILU, x, from, count);
        float[] results = gates;
        float[] e = exps;
        for (int i = 0; i < count; i++) {
            results[i] /= 1 + e[i];
        }
        System.arraycopy(results, 0, x, from, count);
    }

    /** The sigmoid of a single number, with the same bits on every machine. */
    static float sigmoid(float x) {
        return (float) (1 / (1 + StrictMath.exp(-x)));
    }

    /** Copies the gates, and computes the exponentials in the denominators of their sigmoids. */
    private void load(Curve curve, float[] gate, int from, int count) {
        int padded = PackedMatrix.padded(count);
        if (gates.length < padded) {
            gates = new float[padded];
            values = new float[padded];
            exps = new float[padded];
        }
        float[] x = gates;
        float[] e = exps;
        System.arraycopy(gate, from, x, 0, count);
        if (curve == Curve.GELU) {
            for (int i = 0; i < count; i++) {
                e[i] = Math.max(GELU_FLOOR, GELU_FACTOR * (x[i] + GELU_CUBIC * x[i] * x[i] * x[i]));
            }
        }
        KernelChoice.current(WeightFormat.FP32).exp(curve == Curve.GELU ? e : x, 0, padded, 0, -1, e, 0);
    }
}
