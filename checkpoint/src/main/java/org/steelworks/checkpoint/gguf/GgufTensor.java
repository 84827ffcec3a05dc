package org.steelworks.checkpoint.gguf;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.function.DoubleUnaryOperator;
import java.util.function.IntUnaryOperator;
import org.steelworks.core.tensor.Shape;

/**
 * A tensor of a GGUF file. Its transformations take effect when it is read.
 *
 * @param shape the shape in Hugging Face order; the GGUF directory lists dimensions in reverse
 * @param chunkElements the number of elements read at a time, a multiple of the row length
 */
record GgufTensor(String name, Shape shape, TensorType type, int chunkElements, Values values) {

    /** Reads the tensor's elements in GGUF storage order. */
    @FunctionalInterface
    interface Values {

        /**
         * Fills {@code out} up to its limit with little-endian fp32. {@code first} is a multiple of the tensor's chunk
         * size.
         */
        void read(long first, ByteBuffer out) throws IOException;
    }

    long bytes() {
        return type.bytes(shape.elements());
    }

    GgufTensor withType(TensorType other) {
        return new GgufTensor(name, shape, other, chunkElements, values);
    }

    /** Applies a function to each element. */
    GgufTensor map(DoubleUnaryOperator function) {
        return new GgufTensor(name, shape, type, chunkElements, (first, out) -> {
            values.read(first, out);
            for (int at = 0; at < out.limit(); at += Float.BYTES) {
                out.putFloat(at, (float) function.applyAsDouble(out.getFloat(at)));
            }
        });
    }

    /** Fills each group of {@code rows} rows from the group that {@code source} gives for its index. */
    GgufTensor reorderGroups(int rows, IntUnaryOperator source) {
        int group = rows * rowLength();
        return new GgufTensor(
                name,
                shape,
                type,
                group,
                (first, out) -> values.read((long) source.applyAsInt((int) (first / group)) * group, out));
    }

    /** Reorders the rows within each group of {@code rows} rows. */
    GgufTensor reorderRows(int rows, IntUnaryOperator source) {
        return new GgufTensor(name, shape, type, rows * rowLength(), reordered(rows, rowLength(), source));
    }

    /** Reorders the groups of {@code columns} columns. */
    GgufTensor reorderColumns(int columns, IntUnaryOperator source) {
        return new GgufTensor(name, shape, type, chunkElements, reordered(rowLength() / columns, columns, source));
    }

    /** Reorders the pieces within each run of {@code pieces} pieces. A read must cover whole runs. */
    private Values reordered(int pieces, int pieceElements, IntUnaryOperator source) {
        int pieceBytes = pieceElements * Float.BYTES;
        return (first, out) -> {
            ByteBuffer original = ByteBuffer.allocate(out.remaining()).order(ByteOrder.LITTLE_ENDIAN);
            values.read(first, original);
            for (int run = 0; run < original.capacity(); run += pieces * pieceBytes) {
                for (int piece = 0; piece < pieces; piece++) {
                    out.put(original.array(), run + source.applyAsInt(piece) * pieceBytes, pieceBytes);
                }
            }
        };
    }

    private int rowLength() {
        return Math.toIntExact(shape.elements() / shape.extent(0));
    }
}
