package org.steelworks.ops.run.plan;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.generation.Base;
import org.steelworks.core.model.ParameterInit;
import org.steelworks.core.model.ParameterPiece;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.gpu.state.StateSource;

/**
 * Dummy weights for benchmarks. Each parameter is tiled with a short run of its initial values, because sampling
 * billions of random values takes minutes.
 */
record RepeatingWeights(ParameterTable table, long seed) implements StateSource {
    /** A prime, so that the rows of a matrix differ. */
    private static final int PERIOD = 16_381;

    /** Fills only the weights. The Adam moments keep their initial value of zero. */
    @Override
    public void read(Base base, Bucket bucket, ByteBuffer weights, ByteBuffer firstMoment, ByteBuffer secondMoment) {
        FloatBuffer bucketWeights =
                weights.duplicate().order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer();
        for (ParameterPiece piece : table.pieces()) {
            long from = Math.max(piece.offset(), bucket.offset());
            long to = Math.min(piece.offset() + piece.length(), bucket.offset() + bucket.length());
            if (piece.vector() == bucket.vector() && from < to) {
                FloatBuffer range = bucketWeights.slice((int) (from - bucket.offset()), (int) (to - from));
                float[] pattern = new float[Math.min(PERIOD, range.remaining())];
                ParameterInit.fill(
                        piece.parameter(), seed, piece.first() + from - piece.offset(), FloatBuffer.wrap(pattern));
                while (range.hasRemaining()) {
                    range.put(pattern, 0, Math.min(pattern.length, range.remaining()));
                }
            }
        }
    }

    @Override
    public StateSource frozenBaseSource() {
        return new RepeatingWeights(table.base(), seed);
    }
}
