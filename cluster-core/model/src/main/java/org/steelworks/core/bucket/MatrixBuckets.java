package org.steelworks.core.bucket;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.steelworks.core.model.ParameterPiece;
import org.steelworks.core.model.ParameterTable;

/**
 * Cuts the buckets of a Muon run. A bucket holds either whole matrices, or a part of one matrix and nothing else.
 * Stored checkpoints and digests depend on these cuts.
 */
final class MatrixBuckets {
    /** A small model gets smaller buckets, so that workers can share its iterations evenly. */
    private static final int MIN_BUCKETS = 8;

    private static final int MIN_TARGET_ELEMENTS = 1 << 16;

    private final List<Bucket> buckets = new ArrayList<>();
    private final BitSet continuing = new BitSet();

    MatrixBuckets(ParameterTable table) {
        long target = Math.min(
                BucketPlan.MAX_ELEMENTS,
                Math.max(MIN_TARGET_ELEMENTS, Long.highestOneBit(table.elements() / MIN_BUCKETS)));
        for (ParameterPiece piece : table.pieces()) {
            int last = buckets.size() - 1;
            if (piece.offset() > 0 && !continuing.get(last) && buckets.get(last).length() + piece.length() <= target) {
                Bucket open = buckets.get(last);
                buckets.set(last, new Bucket(last, open.vector(), open.offset(), open.length() + (int) piece.length()));
            } else if (table.isLayerMatrix(piece.parameter())) {
                cut(piece, BucketPlan.MAX_ELEMENTS);
                continuing.set(last + 2, buckets.size());
            } else {
                cut(piece, target);
            }
        }
    }

    private void cut(ParameterPiece piece, long size) {
        for (long first = 0; first < piece.length(); first += size) {
            int length = (int) Math.min(size, piece.length() - first);
            buckets.add(new Bucket(buckets.size(), piece.vector(), piece.offset() + first, length));
        }
    }

    List<Bucket> buckets() {
        return buckets;
    }

    UpdateUnits units() {
        return new UpdateUnits(buckets.size(), continuing);
    }
}
