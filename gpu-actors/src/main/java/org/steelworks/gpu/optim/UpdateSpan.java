package org.steelworks.gpu.optim;

import java.nio.ByteBuffer;
import org.agrona.BufferUtil;
import org.agrona.UnsafeApi;
import org.steelworks.core.tensor.Bfloat16;
import org.steelworks.core.tensor.DType;

/**
 * The addresses of consecutive elements in a bucket's buffers. They are valid only while those buffers are reachable.
 *
 * @param gradientBytes the size of one element of the gradient
 * @param bf16Weight 0 if the weights have no bf16 copy
 */
record UpdateSpan(
        long weight,
        long gradient,
        int gradientBytes,
        long firstMoment,
        long secondMoment,
        long bf16Weight,
        int length) {

    static UpdateSpan of(Optimizer.BucketState state, UpdatePlan.Range range) {
        DType gradientType = state.hasBf16Gradient() ? DType.BF16 : DType.F32;
        return new UpdateSpan(
                address(range.slice(state.weight(), DType.F32)),
                address(range.slice(state.gradient(), gradientType)),
                gradientType.bytes(),
                address(range.slice(state.firstMoment(), DType.F32)),
                address(range.slice(state.secondMoment(), DType.F32)),
                state.hasBf16Weight() ? address(range.slice(state.bf16Weight(), DType.BF16)) : 0,
                range.length());
    }

    static long address(ByteBuffer buffer) {
        return BufferUtil.address(buffer) + buffer.position();
    }

    /** Rounds to the nearest bf16, with ties to even. Unlike {@link Bfloat16#of}, it has no case for NaN, like the vector form. */
    static short toBf16(float value) {
        int bits = Float.floatToRawIntBits(value);
        return (short) ((bits + 0x7fff + ((bits >>> 16) & 1)) >>> 16);
    }

    float gradientAt(long i) {
        return gradientBytes == Short.BYTES
                ? Bfloat16.value(UnsafeApi.getShort(gradient + i * Short.BYTES))
                : UnsafeApi.getFloat(gradient + i * Float.BYTES);
    }

    void putWeight(long i, float value) {
        UnsafeApi.putFloat(weight + i * Float.BYTES, value);
        if (bf16Weight != 0) {
            UnsafeApi.putShort(bf16Weight + i * Short.BYTES, toBf16(value));
        }
    }
}
