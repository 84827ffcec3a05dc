package org.steelworks.gpu.model;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RopeSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceTensor;

/**
 * The cosines and sines of the rotary embedding, fp32 [positions, rotary size], with equal halves. The table grows on
 * demand.
 *
 * <p>Each angle is position x {@linkplain RotaryFrequencies frequency}, rounded to fp32 as in Steel-LLM.
 * {@link StrictMath} makes the table identical on every machine.
 */
final class RotaryTable {
    private static final int GROWTH_STEP = 256;

    private final KernelLibrary library;
    private final int width;
    private final float[] frequencies;
    private final float attentionFactor;
    private final String maxPositionsKey;
    private final int maxPositions;
    private ByteBuffer cos = AlignedBuffers.allocate(0);
    private ByteBuffer sin = AlignedBuffers.allocate(0);
    private int cachedPositions;

    RotaryTable(KernelLibrary library, ModelSpec spec, RopeSpec rope, LayerType type) {
        int headSize = spec.attentionOf(type).headSize();
        this.library = library;
        this.width = rope.rotarySize(headSize);
        this.frequencies = RotaryFrequencies.of(rope, headSize);
        this.attentionFactor = (float) rope.attentionFactor();
        this.maxPositionsKey = spec.maxPositionsKey();
        this.maxPositions = spec.maxPositions();
    }

    /** Cosines of positions {@code [from, to)} on the device; the caller owns the tensor. */
    DeviceTensor cos(int from, int to) {
        ensureCapacity(to);
        return view(cos, from, to);
    }

    /** Sines of positions {@code [from, to)} on the device; the caller owns the tensor. */
    DeviceTensor sin(int from, int to) {
        ensureCapacity(to);
        return view(sin, from, to);
    }

    /**
     * Returns the cosines for explicit position ids, with shape [rows, sequence length, rotary size]. The caller owns the
     * tensor.
     */
    DeviceTensor cosAt(int rows, int... positionIds) {
        return gather(true, rows, positionIds);
    }

    /**
     * Returns the sines for explicit position ids, with shape [rows, sequence length, rotary size]. The caller owns the
     * tensor.
     */
    DeviceTensor sinAt(int rows, int... positionIds) {
        return gather(false, rows, positionIds);
    }

    private DeviceTensor gather(boolean cosines, int count, int... positionIds) {
        ensureCapacity(Arrays.stream(positionIds).max().orElse(0) + 1);
        ByteBuffer table = cosines ? cos : sin;
        int rowBytes = width * Float.BYTES;
        ByteBuffer rows = AlignedBuffers.allocate(DType.F32, (long) positionIds.length * width);
        for (int i = 0; i < positionIds.length; i++) {
            rows.put(i * rowBytes, table, positionIds[i] * rowBytes, rowBytes);
        }
        return library.toDevice(rows, DType.F32, count, positionIds.length / count, width);
    }

    private DeviceTensor view(ByteBuffer table, int from, int to) {
        int rowBytes = width * Float.BYTES;
        ByteBuffer slice = table.slice(from * rowBytes, (to - from) * rowBytes).order(table.order());
        return library.toDevice(slice, DType.F32, to - from, width);
    }

    private void ensureCapacity(int needed) {
        if (needed > maxPositions) {
            throw new IllegalArgumentException(
                    "a sequence of " + needed + " positions is longer than " + maxPositionsKey + " " + maxPositions);
        }
        if (needed <= cachedPositions) {
            return;
        }
        int count = Math.min(maxPositions, (needed + GROWTH_STEP - 1) / GROWTH_STEP * GROWTH_STEP);
        cos = AlignedBuffers.allocate(DType.F32, (long) count * width);
        sin = AlignedBuffers.allocate(DType.F32, (long) count * width);
        for (int k = 0; k < width / 2; k++) {
            for (int position = 0; position < count; position++) {
                float angle = position * frequencies[k];
                put(cos, position, k, (float) StrictMath.cos(angle) * attentionFactor);
                put(sin, position, k, (float) StrictMath.sin(angle) * attentionFactor);
            }
        }
        cachedPositions = count;
    }

    private void put(ByteBuffer table, int position, int k, float value) {
        int first = (position * width + k) * Float.BYTES;
        table.putFloat(first, value);
        table.putFloat(first + width / 2 * Float.BYTES, value);
    }
}
