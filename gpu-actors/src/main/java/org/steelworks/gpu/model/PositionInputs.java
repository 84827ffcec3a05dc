package org.steelworks.gpu.model;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RopeSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * Builds the positional inputs of a pass, for the general block or for the kernels of Llama's layer. The given scope
 * owns the tensors. Device thread only.
 */
final class PositionInputs {
    private final KernelLibrary library;
    private final BlockSpec.@Nullable QueryScale queryScale;
    private final RotaryTable rotary;
    private final @Nullable RotaryTable slidingRotary;

    PositionInputs(KernelLibrary library, ModelSpec spec) {
        RopeSpec slidingRope = spec.blocks().slidingRope();
        this.library = library;
        this.queryScale = spec.blocks().queryScale();
        this.rotary = new RotaryTable(library, spec, spec.rope(), LayerType.FULL_ATTENTION);
        this.slidingRotary = slidingRope == null && spec.blocks().fullHeadSize() == 0
                ? null
                : new RotaryTable(
                        library, spec, slidingRope == null ? spec.rope() : slidingRope, LayerType.SLIDING_ATTENTION);
    }

    /** For rows that all have the positions {@code [from, to)}. */
    Layer.Positions ofRange(boolean general, int from, int to, TensorScope scope) {
        if (general) {
            return ofIds(true, 1, IntStream.range(from, to).toArray(), new long[0], scope);
        }
        return new DecoderLayer.PositionInfo(scope.own(rotary.cos(from, to)), scope.own(rotary.sin(from, to)), null);
    }

    /** For rows of Llama's layer that have the positions {@code [0, length)}, and attention segments. */
    Layer.Positions ofSegmentedRange(int length, long[] segments, TensorScope scope) {
        return new DecoderLayer.PositionInfo(
                scope.own(rotary.cos(0, length)), scope.own(rotary.sin(0, length)), integers(segments, scope));
    }

    /**
     * For tokens with a position each.
     *
     * @param segments see {@link RowLayout#segments}; empty if each row is one sequence
     */
    Layer.Positions ofIds(boolean general, int rows, int[] ids, long[] segments, TensorScope scope) {
        DeviceTensor cos = scope.own(rotary.cosAt(rows, ids));
        DeviceTensor sin = scope.own(rotary.sinAt(rows, ids));
        if (!general) {
            return new DecoderLayer.PositionInfo(cos, sin, segments.length == 0 ? null : integers(segments, scope));
        }
        return new BlockLayer.Positions(
                cos,
                sin,
                slidingRotary == null ? cos : scope.own(slidingRotary.cosAt(rows, ids)),
                slidingRotary == null ? sin : scope.own(slidingRotary.sinAt(rows, ids)),
                scope.own(queryScales(rows, ids)),
                integers(segments.length == 0 ? segments : Spans.ofSegments(segments, rows, ids.length / rows), scope),
                null);
    }

    private DeviceTensor queryScales(int rows, int... ids) {
        if (queryScale == null) {
            return library.memory().zeros(0);
        }
        ByteBuffer scales = AlignedBuffers.allocate(DType.F32, ids.length);
        Arrays.stream(ids).forEach(position -> scales.putFloat(queryScale.at(position)));
        return library.toDevice(scales.flip(), DType.F32, rows, ids.length / rows, 1);
    }

    private DeviceTensor integers(long[] values, TensorScope scope) {
        return scope.own(library.memory().integers(values));
    }
}
