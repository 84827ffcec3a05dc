package org.steelworks.gpu.selftest;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import org.agrona.BufferUtil;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.LayerSamples;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.model.VectorKind;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.Bfloat16;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.kernel.DeviceProgress;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientTarget;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.model.MicroBatchLoss;
import org.steelworks.gpu.model.SectionListener;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.plan.PassShape;
import org.steelworks.gpu.tensor.FlatVectors;

/**
 * One micro-batch with a run's real shapes, on one layer of each type. A GPU chooses its matrix products, softmax and
 * sorting by shape, so the small {@link SelfTestCase} launches other kernels than a run. Device thread only.
 *
 * @param table the model with those layers
 */
public record RealMicroBatch(
        ParameterTable table, TrainSpec.Precision precision, Arithmetic arithmetic, int rows, int length) {
    /** About so many elements of each gradient vector are compared. The digest covers all. */
    private static final int SAMPLES = 1 << 18;

    /** A prime, so that the rows of a matrix differ. */
    private static final int PATTERN_LENGTH = 100_003;

    /** With this standard deviation times the root of the width, attention is far from uniform. */
    private static final double WEIGHT_SCALE = 0.8;

    /**
     * The loss and the gradient.
     *
     * @param samples the loss, and evenly spaced elements of each vector of the gradient
     */
    record Result(Digest128 digest, Map<String, float[]> samples) {}

    /** The kinds of sections. */
    private enum Section {
        EMBEDDING,
        LAYER,
        HEAD;

        static Section of(int section, ModelSpec model) {
            return section == 0 ? EMBEDDING : section <= model.layers() ? LAYER : HEAD;
        }
    }

    public static RealMicroBatch of(RunSetup setup) {
        ModelSpec model = setup.model();
        PassShape pass = PassShape.of(model, setup.train(), setup.objective(), setup.sequenceLength());
        // Shared prompts make a pass of GRPO smaller than its rows, and the memory plan relies on that.
        long tokens = Math.min(pass.tokens(), pass.logitRows());
        int length = (int) Math.min(pass.length(), tokens);
        return of(model, setup.train().precision(), setup.arithmetic(), (int) (tokens / length), length);
    }

    public static RealMicroBatch of(
            ModelSpec model, TrainSpec.Precision precision, Arithmetic arithmetic, int rows, int length) {
        return new RealMicroBatch(
                ParameterTable.of(LayerSamples.oneOfEachType(model)), precision, arithmetic, rows, length);
    }

    /** Computes the micro-batch with seeded weights and tokens, and returns its GPU memory to the driver. */
    Result compute(KernelLibrary gpu) {
        int[] tokens = new Random(1)
                .ints(rows * (length + 1L), 0, table.spec().vocabSize())
                .toArray();
        try (SteelDecoder decoder = new SteelDecoder(gpu, table, precision, arithmetic);
                DeviceVectors base = weights(gpu, table.base());
                DeviceVectors adapter = table.spec().hasLora() ? weights(gpu, table) : null;
                DeviceVectors gradient = decoder.deviceOnlyGradient()) {
            if (adapter != null) {
                adapter.attachToBase(base);
            }
            MicroBatchLoss loss = decoder.forwardBackward(
                    MicroBatch.ofBlocks(tokens, rows, length),
                    adapter == null ? base : adapter,
                    CausalLmLoss.plain(MicroBatch.NO_IGNORE_INDEX),
                    new GradientTarget(gradient, false, 1),
                    // A run may have memory for the activations of only one layer.
                    table.spec().layers() - 1,
                    SectionListener.NONE,
                    () -> false);
            return summarize((float) loss.value(), gradient);
        } finally {
            gpu.memory().emptyCache();
        }
    }

    private DeviceVectors weights(KernelLibrary gpu, ParameterTable model) {
        DType matrixType = precision == TrainSpec.Precision.FP32 ? DType.F32 : DType.BF16;
        try {
            return DeviceVectors.upload(gpu, model, matrixType, (vector, out) -> {
                DeviceProgress.advance();
                ByteBuffer pattern = pattern(vector, FlatVectors.type(vector, matrixType), deviation(model, vector));
                while (out.hasRemaining()) {
                    out.put(pattern.slice(0, Math.min(pattern.capacity(), out.remaining())));
                }
            });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the standard deviation of a vector's weights. An adapter's vectors are fp32, but hold matrices. */
    private double deviation(ParameterTable model, FlatVector vector) {
        Section section = Section.of(vector.section(), model.spec());
        boolean holdsNorms = vector.kind() == VectorKind.FP32
                && section != Section.EMBEDDING
                && !model.spec().hasLora();
        if (!holdsNorms) {
            return WEIGHT_SCALE / Math.sqrt(table.spec().hiddenSize());
        }
        if (section == Section.LAYER && table.spec().feedForward().kind() == FeedForwardKind.SOFTMOE_V2) {
            // A slot is a sum over a row's tokens. Small norm weights keep it from amplifying rounding errors.
            return 1 / Math.sqrt(length);
        }
        return 1;
    }

    private static ByteBuffer pattern(FlatVector vector, DType dtype, double deviation) {
        Random random = new Random(vector.ordinal());
        ByteBuffer pattern = AlignedBuffers.allocate(dtype, Math.min(PATTERN_LENGTH, vector.length()));
        while (pattern.hasRemaining()) {
            float value = (float) (deviation * random.nextGaussian());
            if (dtype == DType.BF16) {
                pattern.putShort(Bfloat16.of(value));
            } else {
                pattern.putFloat(value);
            }
        }
        return pattern;
    }

    private Result summarize(float loss, DeviceVectors gradient) {
        DigestStream digest =
                new DigestStream().put(ByteBuffer.allocate(Float.BYTES).putFloat(0, loss));
        Map<String, float[]> samples = new LinkedHashMap<>(Map.of("loss", new float[] {loss}));
        ByteBuffer staging = ByteBuffer.allocateDirect(Math.toIntExact(table.maxVectorLength() * Float.BYTES));
        try {
            for (int section = 0; section < table.sections(); section++) {
                String part = Section.of(section, table.spec()).name().toLowerCase(Locale.ROOT);
                gradient.read(section, bytes -> staging.slice(0, bytes).order(ByteOrder.LITTLE_ENDIAN), values -> {
                    samples.put(
                            "gradient of the " + part + ", vector " + samples.size(), sample(values.asFloatBuffer()));
                    digest.put(values);
                });
            }
        } finally {
            BufferUtil.free(staging);
        }
        return new Result(digest.digest(), samples);
    }

    private static float[] sample(FloatBuffer values) {
        // An odd distance reaches all columns of a matrix whose width is a power of two.
        int distance = values.remaining() / SAMPLES | 1;
        float[] sample = new float[values.remaining() / distance];
        for (int i = 0; i < sample.length; i++) {
            sample[i] = values.get(i * distance);
        }
        return sample;
    }
}
