package org.steelworks.gpu.model;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.util.Arrays;
import org.steelworks.core.model.Nf4Layout;
import org.steelworks.core.tensor.Bfloat16;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.Nf4;

/** Stores a vector in its {@link Nf4Layout}, from fp32 values that arrive in order and in pieces of any length. */
final class Nf4Encoder {
    private final Nf4Layout layout;
    private final ByteBuffer out;
    private final int codesOffset;
    private final int keptOffset;
    private final float[] block = new float[Nf4.BLOCK];
    private final byte[] codes = new byte[Nf4.BLOCK];
    private final byte[] pairs = new byte[Nf4Layout.CODE_BYTES];
    private int rangeIndex;

    /** The number of values of the current range that have arrived. */
    private long position;

    Nf4Encoder(Nf4Layout layout, ByteBuffer out) {
        this.layout = layout;
        this.out = out.duplicate().order(ByteOrder.LITTLE_ENDIAN);
        this.codesOffset = Math.toIntExact(layout.codesOffset());
        this.keptOffset = Math.toIntExact(layout.keptOffset());
    }

    /** Takes the little-endian values between the buffer's position and its limit. */
    void put(ByteBuffer values) {
        for (int from = values.position(); from < values.limit(); ) {
            Nf4Layout.Range range = layout.ranges().get(rangeIndex);
            int count = (int) Math.min(range.length() - position, (values.limit() - from) / Float.BYTES);
            ByteBuffer part = values.slice(from, count * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
            if (range.quantized()) {
                quantize(range, part.asFloatBuffer());
            } else {
                keep(range, part, count);
            }
            from += count * Float.BYTES;
            if (position == range.length()) {
                rangeIndex++;
                position = 0;
            }
        }
    }

    private void keep(Nf4Layout.Range range, ByteBuffer values, int count) {
        int size = layout.keptType().bytes();
        ByteBuffer into = out.slice(Math.toIntExact(keptOffset + (range.stored() + position) * size), count * size)
                .order(ByteOrder.LITTLE_ENDIAN);
        if (layout.keptType() == DType.BF16) {
            Bfloat16.narrow(values, into);
        } else {
            into.put(values);
        }
        position += count;
    }

    private void quantize(Nf4Layout.Range range, FloatBuffer values) {
        while (values.hasRemaining()) {
            int filled = (int) (position % Nf4.BLOCK);
            int index = (int) (range.stored() + position / Nf4.BLOCK);
            int count = Math.min(Nf4.BLOCK - filled, values.remaining());
            values.get(block, filled, count);
            position += count;
            if (filled + count == Nf4.BLOCK || position == range.length()) {
                writeBlock(index, filled + count);
            }
        }
    }

    private void writeBlock(int index, int count) {
        out.putFloat(index * Float.BYTES, Nf4.quantize(block, count, codes));
        Arrays.fill(codes, count, Nf4.BLOCK, (byte) 0);
        for (int i = 0; i < pairs.length; i++) {
            pairs[i] = (byte) (codes[2 * i] | (codes[2 * i + 1] << 4));
        }
        out.put(codesOffset + index * Nf4Layout.CODE_BYTES, pairs);
    }
}
