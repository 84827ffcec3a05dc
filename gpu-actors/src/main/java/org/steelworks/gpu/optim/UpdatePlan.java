package org.steelworks.gpu.optim;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterPiece;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.Shape;
import org.steelworks.gpu.tensor.DeviceMemory;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * Divides each bucket into ranges that the optimizer treats alike. Adjacent parameters with equal settings share a
 * range, so a uniform bucket takes one kernel call. The ranges, and with them the results, depend only on the model and
 * the recipe.
 */
public final class UpdatePlan {
    /**
     * Elements {@code [from, from + length)} of a bucket.
     *
     * @param lrScale the factor on the learning rate
     * @param matrix the shape of each matrix if the optimizer updates them as wholes, otherwise null
     */
    public record Range(int from, int length, double weightDecay, double lrScale, Shape matrix) {
        /** Creates a range for AdamW at the scheduled learning rate. */
        public Range(int from, int length, double weightDecay) {
            this(from, length, weightDecay, 1, null);
        }

        private boolean hasSettingsOf(Range other) {
            return weightDecay == other.weightDecay && lrScale == other.lrScale && Objects.equals(matrix, other.matrix);
        }

        /** Returns a tensor over this range of a bucket's fp32 buffer. */
        DeviceTensor view(ByteBuffer bucket, DeviceMemory memory, TensorScope scope) {
            return scope.own(memory.view(slice(bucket, DType.F32), length));
        }

        ByteBuffer slice(ByteBuffer bucket, DType dtype) {
            return bucket.slice(bucket.position() + from * dtype.bytes(), length * dtype.bytes())
                    .order(ByteOrder.LITTLE_ENDIAN);
        }
    }

    private final List<List<Range>> ranges;

    private UpdatePlan(List<List<Range>> ranges) {
        this.ranges = ranges;
    }

    public static UpdatePlan of(ParameterTable table, BucketPlan buckets, TrainSpec.Optimizer optimizer) {
        List<ParameterPiece> pieces = table.pieces();
        List<List<Range>> all = new ArrayList<>();
        for (Bucket bucket : buckets.buckets()) {
            List<Range> ranges = new ArrayList<>();
            for (ParameterPiece piece : pieces) {
                long from = Math.max(0, piece.offset() - bucket.offset());
                long to = Math.min(bucket.length(), piece.offset() + piece.length() - bucket.offset());
                if (piece.vector() == bucket.vector() && from < to) {
                    Parameter parameter = piece.parameter();
                    boolean isWholeMatrix = optimizer.name().updatesWholeMatrices() && table.isLayerMatrix(parameter);
                    append(
                            ranges,
                            new Range(
                                    (int) from,
                                    (int) (to - from),
                                    table.isBuffer(parameter) ? 0 : optimizer.weightDecayOf(parameter.name()),
                                    optimizer.lrScaleOf(parameter.name()),
                                    isWholeMatrix ? parameter.shape() : null));
                }
            }
            all.add(List.copyOf(ranges));
        }
        return new UpdatePlan(List.copyOf(all));
    }

    private static void append(List<Range> ranges, Range next) {
        int last = ranges.size() - 1;
        if (last >= 0 && ranges.get(last).hasSettingsOf(next)) {
            Range previous = ranges.get(last);
            ranges.set(
                    last,
                    new Range(
                            previous.from, previous.length + next.length, next.weightDecay, next.lrScale, next.matrix));
        } else {
            ranges.add(next);
        }
    }

    /** Returns the ranges that cover a bucket, in order. */
    public List<Range> ranges(int bucket) {
        return ranges.get(bucket);
    }

    /** Returns one range for each distinct input that Muon's iteration gets: one large matrix, or several small ones. */
    List<Range> muonInputs() {
        return ranges.stream()
                .flatMap(List::stream)
                .filter(range -> range.matrix != null)
                .map(range -> new Range(
                        0,
                        Math.toIntExact(Math.max(range.length, range.matrix.extent(0) * range.matrix.extent(1))),
                        0,
                        1,
                        range.matrix))
                .distinct()
                .toList();
    }
}
