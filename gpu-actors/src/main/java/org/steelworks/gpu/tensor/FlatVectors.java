package org.steelworks.gpu.tensor;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterInit;
import org.steelworks.core.model.ParameterPiece;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.model.VectorKind;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.HostTensor;

/**
 * One buffer per flat vector of a model, holding weights, a gradient or a moment. Buffers are fp32, except that the
 * compute matrices of bf16-mixed and whole gradient sums may be bf16. They are aligned and direct, so kernels, the
 * network and files use them without copying. Not thread-safe.
 */
public final class FlatVectors {
    private final ParameterTable table;
    private final List<ByteBuffer> buffers;
    private final DType matrixType;
    private final DType otherType;

    private FlatVectors(ParameterTable table, List<ByteBuffer> buffers, DType matrixType) {
        this(table, buffers, matrixType, DType.F32);
    }

    private FlatVectors(ParameterTable table, List<ByteBuffer> buffers, DType matrixType, DType otherType) {
        this.table = table;
        this.buffers = buffers;
        this.matrixType = matrixType;
        this.otherType = otherType;
    }

    /** Zeroed fp32 buffers. */
    public static FlatVectors zeros(ParameterTable table) {
        return zeros(table, DType.F32, BufferSource.PRIVATE);
    }

    /**
     * Zeroed buffers.
     *
     * @param matrixType see {@link VectorKind#hasMatrixType}: F32 or BF16; the others are fp32
     */
    public static FlatVectors zeros(ParameterTable table, DType matrixType) {
        return zeros(table, matrixType, BufferSource.PRIVATE);
    }

    /** Like {@link #zeros(ParameterTable, DType)}, but allocates each buffer from {@code source}. */
    public static FlatVectors zeros(ParameterTable table, DType matrixType, BufferSource source) {
        List<ByteBuffer> buffers = new ArrayList<>();
        for (FlatVector vector : table.vectors()) {
            buffers.add(source.allocate(Math.multiplyExact(
                    vector.length(), (long) type(vector, matrixType).bytes())));
        }
        return new FlatVectors(table, buffers, matrixType);
    }

    /** Zeroed buffers from {@code source} that all have one element type. */
    public static FlatVectors zerosOfType(ParameterTable table, DType dtype, BufferSource source) {
        List<ByteBuffer> buffers = table.vectors().stream()
                .map(vector -> source.allocate(vector.length() * dtype.bytes()))
                .toList();
        return new FlatVectors(table, buffers, dtype, dtype);
    }

    /**
     * Wraps buffers that already hold data, with element types as in {@link #zeros(ParameterTable, DType)}.
     *
     * @param buffers one per vector, allocated by a {@link BufferSource} with exactly the vector's size
     */
    public static FlatVectors filled(ParameterTable table, DType matrixType, List<ByteBuffer> buffers) {
        return new FlatVectors(table, List.copyOf(buffers), matrixType);
    }

    /** Wraps other buffers with the sizes and element types of these. */
    public FlatVectors withBuffers(List<ByteBuffer> others) {
        return new FlatVectors(table, List.copyOf(others), matrixType, otherType);
    }

    /** The element type of a vector, given that of the matrices. */
    public static DType type(FlatVector vector, DType matrixType) {
        return vector.kind().hasMatrixType() ? matrixType : DType.F32;
    }

    /** Returns randomly initialized weights for a seed. */
    public static FlatVectors initial(ParameterTable table, long seed) {
        FlatVectors weights = zeros(table);
        for (ParameterPiece piece : table.pieces()) {
            ParameterInit.fill(
                    piece.parameter(), seed, piece.first(), weights.bytes(piece).asFloatBuffer());
        }
        return weights;
    }

    /**
     * Creates benchmark weights quickly. All vectors share one buffer, which is filled with a repeating pattern.
     *
     * @param pattern 16-bit words that are sensible both as bf16 values and as halves of fp32 values
     */
    public static FlatVectors repeating(ParameterTable table, DType matrixType, ByteBuffer pattern) {
        List<Integer> sizes = table.vectors().stream()
                .map(vector -> Math.toIntExact(
                        vector.length() * type(vector, matrixType).bytes()))
                .toList();
        ByteBuffer memory = AlignedBuffers.allocate(Collections.max(sizes));
        while (memory.hasRemaining()) {
            memory.put(pattern.slice(0, Math.min(pattern.limit(), memory.remaining())));
        }
        return new FlatVectors(
                table, sizes.stream().map(size -> memory.slice(0, size)).toList(), matrixType);
    }

    public ParameterTable table() {
        return table;
    }

    /** Element type of a vector. */
    public DType dtype(int vector) {
        return table.vectors().get(vector).kind().hasMatrixType() ? matrixType : otherType;
    }

    /** Returns views of all vectors in order, each with an independent position. */
    public List<ByteBuffer> buffers() {
        return buffers.stream()
                .map(buffer -> buffer.duplicate().order(ByteOrder.LITTLE_ENDIAN))
                .toList();
    }

    /** Returns a little-endian view of a whole vector, with an independent position. */
    public ByteBuffer bytes(int vector) {
        return buffers.get(vector).duplicate().order(ByteOrder.LITTLE_ENDIAN);
    }

    /** Returns a little-endian view of a bucket. */
    public ByteBuffer bytes(Bucket bucket) {
        return slice(bucket.vector(), bucket.offset(), bucket.length());
    }

    /** Returns a little-endian view of a parameter piece. */
    public ByteBuffer bytes(ParameterPiece piece) {
        return slice(piece.vector(), piece.offset(), piece.length());
    }

    /** Returns a little-endian view of a parameter, which must be stored in a single vector. */
    public ByteBuffer bytes(Parameter parameter) {
        if (parameter.length() > table.vectors().get(parameter.vector()).length()) {
            throw new IllegalArgumentException(parameter.name() + " of shape " + parameter.shape()
                    + " is larger than 2 GiB, which a single tensor of results cannot hold; ask for no gradients");
        }
        return slice(parameter.vector(), parameter.offset(), parameter.length());
    }

    /** Views of all parameters by Hugging Face name, in order of the table. */
    public Map<String, HostTensor> tensors() {
        Map<String, HostTensor> tensors = new LinkedHashMap<>();
        for (Parameter parameter : table.parameters()) {
            tensors.put(
                    parameter.name(), new HostTensor(parameter.name(), DType.F32, parameter.shape(), bytes(parameter)));
        }
        return tensors;
    }

    private ByteBuffer slice(int vector, long offset, long length) {
        int size = dtype(vector).bytes();
        return buffers.get(vector)
                .slice(Math.toIntExact(offset * size), Math.toIntExact(length * size))
                .order(ByteOrder.LITTLE_ENDIAN);
    }
}
