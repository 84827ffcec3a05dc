package org.steelworks.gpu.generate;

import java.util.List;
import jdk.incubator.vector.DoubleVector;
import jdk.incubator.vector.FloatVector;
import jdk.incubator.vector.VectorOperators;
import jdk.incubator.vector.VectorShape;
import jdk.incubator.vector.VectorSpecies;
import org.steelworks.gpu.tensor.VectorApi;

/** {@link WeightPass} with the Vector API. The loops are short, because the JIT compiler inlines only so much. */
final class SimdWeightPass implements WeightPass {
    private static final VectorSpecies<Double> DOUBLES =
            DoubleVector.SPECIES_PREFERRED.length() > 8 ? DoubleVector.SPECIES_512 : DoubleVector.SPECIES_PREFERRED;
    private static final VectorSpecies<Float> FLOATS =
            VectorSpecies.of(float.class, VectorShape.forBitSize(DOUBLES.vectorBitSize() / 2));
    private static final int LANES = DOUBLES.length();
    private static final double LN_2 = StrictMath.log(2);
    private static final int MANTISSA_BITS = 52;

    /** Adding this rounds a small number to an integer, and leaves it with a double's exponent bias in the low bits. */
    private static final double ROUNDER = 0x1.8p52 + Double.MAX_EXPONENT;

    /** Returns when the JIT compiler has compiled the vector loops. */
    SimdWeightPass() {
        float[] logits = new float[BLOCK];
        double[] weights = new double[BLOCK];
        VectorApi.warmUp(List.of(
                call -> divide(logits, 2), call -> subtract(logits, 1, weights), call -> exponentiate(weights, 2)));
    }

    @Override
    public double weigh(float[] logits, double temperature, double maxLogit, double maxDistance, double[] weights) {
        if (temperature != 1) {
            divide(logits, temperature);
        }
        subtract(logits, maxLogit, weights);
        exponentiate(weights, maxDistance);
        return sum(weights);
    }

    private static DoubleVector widen(float[] values, int from) {
        return (DoubleVector) FloatVector.fromArray(FLOATS, values, from).convertShape(VectorOperators.F2D, DOUBLES, 0);
    }

    private static void divide(float[] logits, double temperature) {
        for (int i = 0; i < BLOCK; i += LANES) {
            ((FloatVector) widen(logits, i).div(temperature).convertShape(VectorOperators.D2F, FLOATS, 0))
                    .intoArray(logits, i);
        }
    }

    private static void subtract(float[] logits, double maxLogit, double[] differences) {
        for (int i = 0; i < BLOCK; i += LANES) {
            widen(logits, i).sub(maxLogit).intoArray(differences, i);
        }
    }

    /** Splits off a power of two. The series of the rest is within 2e-11, because the rest is at most ln(2) / 2. */
    private static void exponentiate(double[] values, double maxDistance) {
        for (int i = 0; i < BLOCK; i += LANES) {
            DoubleVector x = DoubleVector.fromArray(DOUBLES, values, i);
            DoubleVector rounded = x.mul(1 / LN_2).add(ROUNDER);
            DoubleVector rest = x.sub(rounded.sub(ROUNDER).mul(LN_2));
            DoubleVector square = rest.mul(rest);
            DoubleVector even = square.mul(1 / 40_320.0)
                    .add(1 / 720.0)
                    .mul(square)
                    .add(1 / 24.0)
                    .mul(square)
                    .add(0.5);
            DoubleVector odd = square.mul(1 / 362_880.0)
                    .add(1 / 5040.0)
                    .mul(square)
                    .add(1 / 120.0)
                    .mul(square)
                    .add(1 / 6.0);
            DoubleVector series = odd.mul(rest).add(even).mul(square).add(rest.add(1.0));
            DoubleVector power = rounded.reinterpretAsLongs()
                    .lanewise(VectorOperators.LSHL, MANTISSA_BITS)
                    .reinterpretAsDoubles();
            DoubleVector.zero(DOUBLES)
                    .blend(series.mul(power), x.compare(VectorOperators.GE, -maxDistance))
                    .intoArray(values, i);
        }
    }

    /** Is scalar, because the JIT compiler allocates a vector that a loop carries, once it has inlined the other loops. */
    private static double sum(double[] values) {
        double sum = 0;
        for (int i = 0; i < BLOCK; i += 4) {
            sum += (values[i] + values[i + 1]) + (values[i + 2] + values[i + 3]);
        }
        return sum;
    }
}
