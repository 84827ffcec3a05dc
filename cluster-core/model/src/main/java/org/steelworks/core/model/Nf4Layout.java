package org.steelworks.core.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.Nf4;

/**
 * How a flat vector of a model in {@link Nf4} is stored: the scales of all blocks, their codes, and then the values
 * that are not quantized. Each matrix starts a new block. Two codes share a byte, the earlier one in its low bits.
 *
 * @param ranges the vector's parameters, in order
 * @param keptType the element type of the values that are not quantized, and of the expanded vector
 */
public record Nf4Layout(FlatVector vector, List<Range> ranges, DType keptType) {
    /** The bytes of a block's codes. */
    public static final int CODE_BYTES = Nf4.BLOCK / 2;

    /**
     * @param offset the position in the vector
     * @param stored the index of the first block if the range is quantized, and otherwise among the kept values
     */
    public record Range(long offset, long length, boolean quantized, long stored) {
        public long blocks() {
            return quantized ? (length + Nf4.BLOCK - 1) / Nf4.BLOCK : 0;
        }
    }

    /** Whether a parameter is stored in 4 bits. As in transformers, these are the linear modules of the layers. */
    public static boolean quantizes(ParameterTable table, Parameter parameter) {
        return table.isLayerMatrix(parameter) && parameter.name().endsWith(".weight");
    }

    /** Returns the layout of each vector of a model without an adapter. */
    public static List<Nf4Layout> of(ParameterTable table, DType matrixType) {
        Map<Integer, List<ParameterPiece>> pieces =
                table.pieces().stream().collect(Collectors.groupingBy(ParameterPiece::vector));
        List<Nf4Layout> layouts = new ArrayList<>();
        for (FlatVector vector : table.vectors()) {
            List<Range> ranges = new ArrayList<>();
            long blocks = 0;
            long kept = 0;
            for (ParameterPiece piece : pieces.get(vector.ordinal())) {
                boolean quantized = quantizes(table, piece.parameter());
                Range range = new Range(piece.offset(), piece.length(), quantized, quantized ? blocks : kept);
                ranges.add(range);
                blocks += range.blocks();
                kept += quantized ? 0 : range.length;
            }
            layouts.add(
                    new Nf4Layout(vector, List.copyOf(ranges), vector.kind().hasMatrixType() ? matrixType : DType.F32));
        }
        return layouts;
    }

    public long blocks() {
        return ranges.stream().mapToLong(Range::blocks).sum();
    }

    public long keptElements() {
        return ranges.stream()
                .filter(range -> !range.quantized)
                .mapToLong(Range::length)
                .sum();
    }

    public long codesOffset() {
        return blocks() * Float.BYTES;
    }

    public long keptOffset() {
        return codesOffset() + blocks() * CODE_BYTES;
    }

    public long bytes() {
        return keptOffset() + keptElements() * keptType.bytes();
    }
}
