package org.steelworks.gpu.vector;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterPiece;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.model.VectorKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.tensor.Bfloat16;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.Shape;
import org.steelworks.gpu.kernel.DeviceProgress;
import org.steelworks.gpu.tensor.FlatVectors;

/**
 * The weights of a dense model, packed for the CPU decoder. Several decoders may share them, except during
 * {@link #fill} and {@link #borrowLayerEmbeddings}.
 */
public final class PackedWeights {
    /** Models up to this parameter count do not wait for the SIMD warm-up, because the scalar kernels finish sooner. */
    private static final long SMALL_MODEL_PARAMETERS = 5_000_000;

    /** Reads a parameter's elements from index {@code first} as little-endian fp32, until the buffer is full. */
    public interface Source {
        void read(Parameter parameter, long first, ByteBuffer out) throws IOException;

        /** Weights that are in memory, in fp32 or bf16. */
        static Source of(FlatVectors weights) {
            Map<Parameter, List<ParameterPiece>> pieces =
                    weights.table().pieces().stream().collect(Collectors.groupingBy(ParameterPiece::parameter));
            return (parameter, first, out) -> {
                long end = first + out.remaining() / Float.BYTES;
                for (ParameterPiece piece : pieces.get(parameter)) {
                    int from = (int) Math.min(piece.length(), Math.max(0, first - piece.first()));
                    int to = (int) Math.max(from, Math.min(piece.length(), end - piece.first()));
                    ByteBuffer bytes = weights.bytes(piece);
                    if (weights.dtype(piece.vector()) == DType.F32) {
                        out.put(bytes.slice(from * Float.BYTES, (to - from) * Float.BYTES));
                        continue;
                    }
                    for (int i = from; i < to; i++) {
                        out.putFloat(Bfloat16.value(bytes.getShort(i * Short.BYTES)));
                    }
                }
            };
        }
    }

    private final ParameterTable table;
    private final Map<String, PackedMatrix> matrices = new HashMap<>();
    private final Map<String, float[]> vectors = new HashMap<>();
    /** The layers' own embeddings that are read in place, and are therefore not packed. */
    private final Map<String, Embedding> borrowed = new HashMap<>();

    /**
     * Allocates nothing large before {@link #fill}.
     *
     * @param int8 whether to quantize matrices to 8 bits. Otherwise each is stored in bf16 if that is lossless, or else
     *     in fp32.
     */
    public PackedWeights(ParameterTable table, boolean int8) {
        this.table = table;
        for (Parameter parameter : table.parameters()) {
            Shape shape = parameter.shape();
            if (shape.rank() == 2) {
                matrices.put(parameter.name(), new PackedMatrix((int) shape.extent(0), (int) shape.extent(1), int8));
            } else {
                vectors.put(parameter.name(), new float[(int) parameter.length()]);
            }
        }
    }

    /** Creates weights in fp32, for values that an update will make too precise for bf16. */
    public static PackedWeights inFp32(ParameterTable table) {
        PackedWeights weights = new PackedWeights(table, false);
        weights.matrices.values().forEach(PackedMatrix::preferFp32);
        return weights;
    }

    /** Returns whether the CPU decoder can run this model, which requires a gated MLP and a CPU with FMA. */
    public static boolean supports(ModelSpec spec) {
        return spec.feedForward().isSwiGlu() && KernelChoice.hasFma();
    }

    /** The heap bytes of a model after {@link #fill(Source)}, given the format of each matrix. */
    public static long bytes(ParameterTable table, Function<Parameter, WeightFormat> formats) {
        long bytes = 0;
        for (Parameter parameter : table.parameters()) {
            Shape shape = parameter.shape();
            bytes += shape.rank() == 2
                    ? PackedMatrix.bytes((int) shape.extent(0), (int) shape.extent(1), formats.apply(parameter))
                    : shape.elements() * Float.BYTES;
        }
        return bytes;
    }

    /** Reads every weight once, in the table's order. A later call reuses the memory. */
    public void fill(Source source) throws IOException {
        beginFill();
        borrowed.clear();
        Scratch scratch = new Scratch();
        for (Parameter parameter : table.parameters()) {
            fill(parameter, source, scratch);
        }
        endFill();
    }

    /**
     * Like {@link #fill(Source)}, for weights in memory. The threads pack different parameters. The layers' own
     * embeddings are {@linkplain #borrowLayerEmbeddings borrowed}.
     */
    public void fill(FlatVectors weights, int threads) {
        beginFill();
        borrowLayerEmbeddings(weights);
        Source source = Source.of(weights);
        List<Scratch> scratches = Stream.generate(Scratch::new).limit(threads).toList();
        List<Parameter> parameters = table.parameters().stream()
                .filter(parameter -> !borrowed.containsKey(parameter.name()))
                .toList();
        try (ComputeThreads packers = new ComputeThreads(threads)) {
            packers.run(parameters.size(), (index, thread) -> {
                try {
                    fill(parameters.get(index), source, scratches.get(thread));
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        }
        endFill();
    }

    /**
     * Makes later passes read the layers' own embeddings from these vectors, which must stay allocated while they run.
     * No matmul reads those embeddings, and they can be half of a model, so a packed copy would only take memory.
     */
    public void borrowLayerEmbeddings(FlatVectors weights) {
        List<FlatVector> flatVectors = weights.table().vectors();
        for (Parameter parameter : weights.table().parameters()) {
            if (flatVectors.get(parameter.vector()).kind() == VectorKind.LOOKUP) {
                borrowed.put(parameter.name(), Embedding.inPlace(weights, parameter));
            }
        }
    }

    /** One thread's memory for a panel or a vector. */
    private final class Scratch {
        private final float[] rows = new float
                [Math.max(
                        Kernels.PANEL
                                * matrices.values().stream()
                                        .mapToInt(matrix -> matrix.inFeatures)
                                        .max()
                                        .orElse(0),
                        vectors.values().stream()
                                .mapToInt(vector -> vector.length)
                                .max()
                                .orElse(0))];
        private final ByteBuffer bytes =
                ByteBuffer.allocate(rows.length * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    }

    /** Starts the warm-up of the kernels, which runs while the weights are read. */
    private void beginFill() {
        KernelChoice.current(WeightFormat.FP32);
        if (PagedCache.hasStates(spec())) {
            KernelChoice.currentForStates();
        }
    }

    private void fill(Parameter parameter, Source source, Scratch scratch) throws IOException {
        PackedMatrix matrix = matrices.get(parameter.name());
        int width = matrix == null ? (int) parameter.length() : matrix.inFeatures;
        ByteBuffer bytes = scratch.bytes;
        PackedMatrix.RowReader reader = (first, count, into) -> {
            source.read(parameter, (long) first * width, bytes.clear().limit(count * width * Float.BYTES));
            bytes.clear().asFloatBuffer().get(into, 0, count * width);
        };
        if (parameter.shape().rank() == 3) {
            reader.read(0, 1, scratch.rows);
            transposeTaps(scratch.rows, (int) parameter.shape().extent(0), vectors.get(parameter.name()));
        } else if (matrix == null) {
            reader.read(0, 1, vectors.get(parameter.name()));
        } else {
            matrix.fill(reader, scratch.rows);
            DeviceProgress.advance();
            KernelChoice.current(matrix.format());
        }
    }

    private void endFill() {
        if (table.elements() > SMALL_MODEL_PARAMETERS) {
            awaitVectorKernels();
        }
    }

    /** Changes the layout of a convolution's taps from [channel][tap] to [tap][channel]. */
    private static void transposeTaps(float[] from, int channels, float[] into) {
        int taps = into.length / channels;
        for (int i = 0; i < into.length; i++) {
            into[i] = from[i % channels * taps + i / channels];
        }
    }

    /** Blocks until the SIMD kernels for these weights have finished warming up. */
    public void awaitVectorKernels() {
        KernelChoice.awaitBest(WeightFormat.FP32);
        matrices.values().forEach(matrix -> KernelChoice.awaitBest(matrix.format()));
        if (PagedCache.hasStates(spec())) {
            KernelChoice.awaitBestForStates();
        }
    }

    public ModelSpec spec() {
        return table.spec();
    }

    /** Null if the model has no such parameter. */
    PackedMatrix matrix(String name) {
        return matrices.get(name);
    }

    /** The result is valid until the next fill or {@link #borrowLayerEmbeddings}. */
    Embedding embedding(String name) {
        return borrowed.getOrDefault(name, matrices.get(name));
    }

    /** Null if the model has no such parameter. */
    float[] vector(String name) {
        return vectors.get(name);
    }
}
