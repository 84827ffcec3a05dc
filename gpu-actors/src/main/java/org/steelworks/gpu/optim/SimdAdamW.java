package org.steelworks.gpu.optim;

import java.util.List;
import jdk.incubator.vector.FloatVector;
import jdk.incubator.vector.IntVector;
import jdk.incubator.vector.ShortVector;
import jdk.incubator.vector.VectorOperators;
import jdk.incubator.vector.VectorShape;
import jdk.incubator.vector.VectorSpecies;
import org.agrona.UnsafeApi;
import org.steelworks.gpu.tensor.VectorApi;

/**
 * {@link AdamWPass} with the Vector API. Each lane makes the operations of the scalar form, so the bits are equal.
 *
 * <p>Each block is copied to arrays and back. A block is short, so that the CPU prefetches the next one while it
 * computes.
 */
final class SimdAdamW implements AdamWPass {

    private static final int BLOCK = 128;
    private static final VectorSpecies<Float> FLOATS =
            FloatVector.SPECIES_PREFERRED.length() > 16 ? FloatVector.SPECIES_512 : FloatVector.SPECIES_PREFERRED;
    private static final VectorSpecies<Integer> INTS = FLOATS.withLanes(int.class);
    private static final VectorSpecies<Short> SHORTS =
            VectorSpecies.of(short.class, VectorShape.forBitSize(FLOATS.vectorBitSize() / 2));
    private static final int LANES = FLOATS.length();
    private static final long FLOAT_ARRAY = UnsafeApi.arrayBaseOffset(float[].class);
    private static final long SHORT_ARRAY = UnsafeApi.arrayBaseOffset(short[].class);

    /** Returns when the JIT compiler has compiled the vector loops. */
    SimdAdamW() {
        float[] values = new float[BLOCK];
        short[] halves = new short[BLOCK];
        Factors factors = new Factors(1, 1, 1, 1, 1, 1, 1, 1, 1);
        VectorApi.warmUp(List.of(
                call -> widen(halves, values),
                call -> update(values, values, values, values, factors),
                call -> narrow(values, halves)));
    }

    @Override
    public int lanes() {
        return LANES;
    }

    @Override
    public void run(UpdateSpan span, int from, int to, Factors factors) {
        float[] w = new float[BLOCK];
        float[] g = new float[BLOCK];
        float[] m = new float[BLOCK];
        float[] v = new float[BLOCK];
        short[] halves = new short[BLOCK];
        int end = to - (to - from) % BLOCK;
        for (long i = from; i < end; i += BLOCK) {
            long offset = i * Float.BYTES;
            read(span.weight() + offset, w);
            read(span.firstMoment() + offset, m);
            read(span.secondMoment() + offset, v);
            if (span.gradientBytes() == Short.BYTES) {
                UnsafeApi.copyMemory(null, span.gradient() + i * Short.BYTES, halves, SHORT_ARRAY, BLOCK * Short.BYTES);
                widen(halves, g);
            } else {
                read(span.gradient() + offset, g);
            }
            update(w, g, m, v, factors);
            write(w, span.weight() + offset);
            write(m, span.firstMoment() + offset);
            write(v, span.secondMoment() + offset);
            if (span.bf16Weight() != 0) {
                narrow(w, halves);
                UnsafeApi.copyMemory(
                        halves, SHORT_ARRAY, null, span.bf16Weight() + i * Short.BYTES, BLOCK * Short.BYTES);
            }
        }
        AdamWPass.scalar(span, end, to, factors);
    }

    private static void read(long address, float[] values) {
        UnsafeApi.copyMemory(null, address, values, FLOAT_ARRAY, BLOCK * Float.BYTES);
    }

    private static void write(float[] values, long address) {
        UnsafeApi.copyMemory(values, FLOAT_ARRAY, null, address, BLOCK * Float.BYTES);
    }

    private static void update(float[] weights, float[] gradients, float[] first, float[] second, Factors f) {
        for (int i = 0; i < BLOCK; i += LANES) {
            FloatVector g = FloatVector.fromArray(FLOATS, gradients, i).mul(f.clip());
            FloatVector m =
                    FloatVector.fromArray(FLOATS, first, i).mul(f.beta1()).add(g.mul(f.oneMinusBeta1()));
            FloatVector v = FloatVector.fromArray(FLOATS, second, i)
                    .mul(f.beta2())
                    .add(g.mul(f.oneMinusBeta2()).mul(g));
            m = m.blend(0f, m.abs().lt(Float.MIN_NORMAL));
            v = v.blend(0f, v.lt(Float.MIN_NORMAL));
            m.intoArray(first, i);
            v.intoArray(second, i);
            FloatVector change =
                    m.div(v.sqrt().mul(f.rootCorrection()).add(f.eps())).mul(f.stepSize());
            FloatVector.fromArray(FLOATS, weights, i).mul(f.decay()).sub(change).intoArray(weights, i);
        }
    }

    private static void widen(short[] halves, float[] values) {
        for (int i = 0; i < BLOCK; i += LANES) {
            ((IntVector) ShortVector.fromArray(SHORTS, halves, i).convertShape(VectorOperators.S2I, INTS, 0))
                    .lanewise(VectorOperators.LSHL, 16)
                    .reinterpretAsFloats()
                    .intoArray(values, i);
        }
    }

    private static void narrow(float[] values, short[] halves) {
        for (int i = 0; i < BLOCK; i += LANES) {
            IntVector bits = FloatVector.fromArray(FLOATS, values, i).reinterpretAsInts();
            IntVector rounded =
                    bits.add(0x7fff).add(bits.lanewise(VectorOperators.LSHR, 16).and(1));
            ((ShortVector) rounded.lanewise(VectorOperators.LSHR, 16).convertShape(VectorOperators.I2S, SHORTS, 0))
                    .intoArray(halves, i);
        }
    }
}
