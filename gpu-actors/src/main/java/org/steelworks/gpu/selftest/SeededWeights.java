package org.steelworks.gpu.selftest;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.agrona.BufferUtil;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.LoraAdapter;
import org.steelworks.core.model.Nf4Layout;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterPiece;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.Bfloat16;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.Nf4;
import org.steelworks.core.tensor.Shape;
import org.steelworks.gpu.kernel.DeviceProgress;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.Nf4Loader;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.tensor.FlatVectors;

/**
 * Random weights of any size for the self-test, which it owns together with their gradient. Every parameter has the
 * magnitude at which it matters, but does not amplify rounding errors. Device thread only.
 */
final class SeededWeights implements AutoCloseable {
    /** The values of a parameter repeat after so many elements. It is a prime, so that the rows of a matrix differ. */
    private static final int PERIOD = 100_003;

    /** The period of a quantized matrix, a prime number of blocks. */
    private static final int NF4_PERIOD = 1_567 * Nf4.BLOCK;

    /** With this standard deviation times the root of the inputs, attention is far from uniform. */
    private static final double MATRIX_SCALE = 0.8;

    /** The size of an adapter's output, relative to its input. */
    private static final double ADAPTER_SCALE = 0.4;

    /** A larger embedding would hide a block's wrong output, and a smaller one would amplify its rounding errors. */
    private static final double EMBEDDING_DEVIATION = 0.5;

    private static final double VECTOR_DEVIATION = 0.25;

    /** The delta rule remembers about ten tokens. With a slower decay, the gradients of its rates would be tiny. */
    private static final double LOG_RATE = -2.5;

    private static final String EMBEDDING = "model.embed_tokens.weight";

    private final KernelLibrary library;
    private final SteelDecoder decoder;
    private final long seed;
    private final int length;
    private final List<DeviceVectors> vectors = new ArrayList<>();

    /** Freed on closing. The garbage collector might otherwise keep them while the run loads. */
    private final List<ByteBuffer> buffers = new ArrayList<>();

    /** @param length the length of the rows that the model reads */
    SeededWeights(KernelLibrary library, SteelDecoder decoder, long seed, int length) {
        this.library = library;
        this.decoder = decoder;
        this.seed = seed;
        this.length = length;
    }

    /**
     * Returns the weights that a pass takes: the model's, or its adapter on the base.
     *
     * @param expanded whether Java expands a 4-bit base, so that the values do not depend on the device's kernel
     */
    DeviceVectors load(TrainSpec.Precision precision, boolean expanded) {
        ParameterTable table = decoder.table();
        DType matrixType = precision == TrainSpec.Precision.FP32 ? DType.F32 : DType.BF16;
        try {
            DeviceVectors base = own(
                    table.spec().hasNf4Base() && !expanded ? quantized(matrixType) : dense(table.base(), matrixType));
            if (!table.spec().hasLora()) {
                return base;
            }
            DeviceVectors adapter = own(dense(table, matrixType));
            adapter.attachToBase(base);
            return adapter;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Allocates a gradient. A CPU's can be read without a copy. */
    DeviceVectors gradient() {
        return own(onHost() ? decoder.bind(hostVectors(decoder.table(), DType.F32)) : decoder.deviceOnlyGradient());
    }

    /** The standard deviation of a parameter's values. */
    double deviation(Parameter parameter) {
        ModelSpec model = decoder.table().spec();
        BlockSpec.Multipliers multipliers = model.blocks().multipliers();
        Shape shape = parameter.shape();
        if (parameter.name().equals(EMBEDDING)) {
            return EMBEDDING_DEVIATION / multipliers.embedding();
        }
        if (isFinalGain(parameter)) {
            // The logits have the deviation 1.
            double headScale =
                    model.tied() ? EMBEDDING_DEVIATION * Math.sqrt(model.hiddenSize()) / multipliers.embedding() : 1;
            return multipliers.logitDivisor() / headScale;
        }
        if (shape.rank() == 1) {
            return VECTOR_DEVIATION * gainFactor(parameter);
        }
        // A router's matrices, which are no linear modules, have their inputs first.
        long inputs = shape.extent(parameter.name().endsWith(".weight") ? shape.rank() - 1 : 0);
        double scale = parameter.name().endsWith(LoraAdapter.B_SUFFIX)
                ? ADAPTER_SCALE / model.lora().scale()
                : MATRIX_SCALE;
        return scale / Math.sqrt((double) inputs);
    }

    private double mean(Parameter parameter) {
        if (isFinalGain(parameter)) {
            // With gains of one sign, a tied head would predict each token itself.
            return -decoder.table().spec().blocks().gainOffset();
        }
        return parameter.init().logarithm() ? LOG_RATE : parameter.init().mean() * gainFactor(parameter);
    }

    private boolean isFinalGain(Parameter parameter) {
        return parameter.name().equals(decoder.table().spec().finalNormWeight());
    }

    /** A slot of softmoe_v2 is a sum over a row's tokens. A small gain keeps it from amplifying rounding errors. */
    private double gainFactor(Parameter parameter) {
        boolean feedsSlots = decoder.table().spec().feedForward().kind() == FeedForwardKind.SOFTMOE_V2
                && parameter.name().endsWith("post_attention_layernorm.weight");
        return feedsSlots ? 1 / Math.sqrt(length) : 1;
    }

    private boolean onHost() {
        return library.memory().placement().sharesHostMemory();
    }

    private DeviceVectors own(DeviceVectors created) {
        vectors.add(created);
        return created;
    }

    private DeviceVectors dense(ParameterTable table, DType matrixType) throws IOException {
        DeviceVectors.Reader reader = (vector, out) -> {
            for (ParameterPiece piece : pieces(table, vector)) {
                generate(piece, FlatVectors.type(vector, matrixType), isQuantized(piece), out::put);
            }
        };
        if (!onHost()) {
            return DeviceVectors.upload(library, table, matrixType, reader);
        }
        FlatVectors host = hostVectors(table, matrixType);
        for (FlatVector vector : table.vectors()) {
            reader.read(vector, host.bytes(vector.ordinal()));
        }
        return decoder.bind(host);
    }

    private DeviceVectors quantized(DType matrixType) throws IOException {
        ParameterTable base = decoder.table().base();
        return Nf4Loader.load(
                library,
                base,
                matrixType,
                (vector, sink) -> pieces(base, vector).forEach(piece -> generate(piece, DType.F32, false, sink)),
                matrix -> Optional.empty(),
                (vector, bytes, filler) -> {
                    ByteBuffer stored = allocate(bytes);
                    filler.fill(stored.duplicate().order(ByteOrder.LITTLE_ENDIAN));
                    return stored;
                });
    }

    private static List<ParameterPiece> pieces(ParameterTable table, FlatVector vector) {
        return table.pieces().stream()
                .filter(piece -> piece.vector() == vector.ordinal())
                .toList();
    }

    private boolean isQuantized(ParameterPiece piece) {
        ParameterTable table = decoder.table();
        return table.spec().hasNf4Base()
                && table.base().find(piece.parameter().name()) != null
                && Nf4Layout.quantizes(table.base(), piece.parameter());
    }

    /** Passes a piece's values to the sink, period by period. */
    private void generate(ParameterPiece piece, DType dtype, boolean roundsToNf4, Consumer<ByteBuffer> sink) {
        DeviceProgress.advance();
        int period = (int) Math.min(piece.length(), isQuantized(piece) ? NF4_PERIOD : PERIOD);
        ByteBuffer whole = values(piece, period, dtype, roundsToNf4);
        for (long i = 0; i < piece.length() / period; i++) {
            sink.accept(whole.duplicate().order(ByteOrder.LITTLE_ENDIAN));
        }
        if (piece.length() % period != 0) {
            // An incomplete block has its own scale.
            sink.accept(values(piece, (int) (piece.length() % period), dtype, roundsToNf4));
        }
    }

    /** Returns the first values of a piece. Before their rounding to NF4, bf16 holds them exactly. */
    private ByteBuffer values(ParameterPiece piece, int count, DType dtype, boolean roundsToNf4) {
        Parameter parameter = piece.parameter();
        SplittableRandom random =
                new SplittableRandom((seed << Integer.SIZE) + parameter.name().hashCode() + piece.first());
        double mean = mean(parameter);
        double bound = Math.sqrt(3) * deviation(parameter);
        float[] values = new float[count];
        double blockBound = 0;
        for (int i = 0; i < count; i++) {
            if (i % Nf4.BLOCK == 0) {
                // Blocks of different magnitudes reveal a misread scale.
                blockBound = bound * (0.5 + random.nextDouble());
            }
            values[i] = Bfloat16.value(Bfloat16.of((float) (mean + blockBound * (2 * random.nextDouble() - 1))));
        }
        if (roundsToNf4) {
            Nf4.round(FloatBuffer.wrap(values));
        }
        ByteBuffer bytes = ByteBuffer.allocate(count * dtype.bytes()).order(ByteOrder.LITTLE_ENDIAN);
        if (dtype == DType.BF16) {
            for (float value : values) {
                bytes.putShort(Bfloat16.of(value));
            }
        } else {
            bytes.asFloatBuffer().put(values);
        }
        return bytes.clear();
    }

    private FlatVectors hostVectors(ParameterTable table, DType matrixType) {
        return FlatVectors.filled(
                table,
                matrixType,
                table.vectors().stream()
                        .map(vector -> allocate(vector.length()
                                * FlatVectors.type(vector, matrixType).bytes()))
                        .toList());
    }

    private ByteBuffer allocate(long bytes) {
        ByteBuffer raw = ByteBuffer.allocateDirect(Math.toIntExact(bytes + AlignedBuffers.ALIGNMENT - 1));
        buffers.add(raw);
        return AlignedBuffers.alignedPart(raw);
    }

    @Override
    public void close() {
        vectors.forEach(DeviceVectors::close);
        buffers.forEach(BufferUtil::free);
    }
}
