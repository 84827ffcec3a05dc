package org.steelworks.gpu.selftest;

import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.agrona.BufferUtil;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.ParameterPiece;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.EndTokenMove;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.Shape;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.Divergence;
import org.steelworks.gpu.model.GradientTarget;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.model.SectionListener;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.objective.TokenObjective;
import org.steelworks.gpu.plan.PassShape;

/**
 * A micro-batch of a run, on one layer of each type: with the run's shapes, adapter, base format, layout and loss.
 * Libraries choose their matrix products, softmax and sorting by shape, so the small {@link SelfTestCase} reaches other
 * code than a run. Device thread only.
 *
 * @param table the model with those layers
 * @param distill the loss and a teacher with one layer of each type, or empty
 * @param runBytes the device memory of the whole run's weights and gradient, which is still free during the self-test
 */
public record RealMicroBatch(
        ParameterTable table,
        TrainSpec.Precision precision,
        Arithmetic arithmetic,
        int rows,
        int length,
        SelfTestRows layout,
        Optional<DistillSpec> distill,
        long runBytes) {

    /** About so many elements of a large gradient are compared. The digest covers all. */
    private static final int SAMPLES = 1 << 15;

    /**
     * The norm of a token's gradient is about 1 for the cross-entropy, and about this over the root of the vocabulary's
     * size for the divergence between two random models.
     */
    private static final double DIVERGENCE_GRADIENT = 0.5;

    /**
     * The results of a computation.
     *
     * @param gradients evenly spaced elements of each parameter's gradient. They are scaled so that their norm is the
     *     whole gradient's norm times the deviation of the parameter's values, which makes parameters comparable.
     */
    record Result(Digest128 digest, float[] losses, Map<String, float[]> gradients) {}

    public static RealMicroBatch of(RunSetup setup) {
        ModelSpec model = setup.model();
        TrainSpec train = setup.train();
        PassShape pass = PassShape.of(model, train, setup.objective(), setup.sequenceLength());
        // Shared prompts make a pass of GRPO smaller than its rows, and the memory plan relies on that.
        long tokens = Math.min(pass.tokens(), pass.logitRows());
        int length = (int) Math.min(pass.length(), tokens);
        RealMicroBatch batch = of(model, train.precision(), setup.arithmetic(), (int) (tokens / length), length)
                .with(SelfTestRows.of(setup.objective()));
        return train.distill()
                .map(spec -> batch.withTeacher(
                        spec, spec.endTokenMove(model, setup.traits().kind()).isPresent()))
                .orElse(batch);
    }

    /** Creates a micro-batch of pretraining. */
    public static RealMicroBatch of(
            ModelSpec model, TrainSpec.Precision precision, Arithmetic arithmetic, int rows, int length) {
        return new RealMicroBatch(
                ParameterTable.of(SelfTestSize.oneOfEachType(model)),
                precision,
                arithmetic,
                rows,
                length,
                SelfTestRows.TEXT,
                Optional.empty(),
                SelfTestSize.weightAndGradientBytes(model, precision));
    }

    RealMicroBatch with(SelfTestRows other) {
        return new RealMicroBatch(table, precision, arithmetic, rows, length, other, distill, runBytes);
    }

    /** @param movesEnds whether the loss moves the probability of end tokens */
    RealMicroBatch withTeacher(DistillSpec spec, boolean movesEnds) {
        ModelSpec teacher = spec.teacher().base();
        DistillSpec sample = new DistillSpec(
                        SelfTestSize.oneOfEachType(teacher),
                        spec.weight(),
                        spec.beta(),
                        spec.temperature(),
                        0,
                        1,
                        List.of())
                .withTeacherEnds(movesEnds ? List.of(1) : List.of())
                .withAnswerEnds(List.of(0));
        long teacherBytes = PassShape.computeWeightBytes(ParameterTable.of(teacher), precision);
        return new RealMicroBatch(
                table, precision, arithmetic, rows, length, layout, Optional.of(sample), runBytes + teacherBytes);
    }

    /** Returns the same pass with other sizes. */
    RealMicroBatch resized(ParameterTable student, UnaryOperator<ModelSpec> teacher, int newRows, int newLength) {
        Optional<DistillSpec> resized = distill.map(spec -> spec.withTeacher(teacher.apply(spec.teacher()), ""));
        return new RealMicroBatch(student, precision, arithmetic, newRows, newLength, layout, resized, runBytes);
    }

    /** Whether the library multiplies matrices of the student or the teacher in bf16. */
    boolean hasBf16Products(KernelLibrary library) {
        return precision == TrainSpec.Precision.BF16_MIXED
                && (!library.upcastsMatmuls(table)
                        || distill.filter(spec -> !library.upcastsMatmuls(ParameterTable.of(spec.teacher())))
                                .isPresent());
    }

    /**
     * Computes the micro-batch as the run would.
     *
     * @param draw selects the random weights and tokens
     */
    Result compute(KernelLibrary library, int draw) {
        return compute(library, draw, precision, false);
    }

    /** Computes the same draw in fp32, and without the kernel that expands a 4-bit base. */
    Result reference(KernelLibrary library, int draw) {
        return compute(library, draw, TrainSpec.Precision.FP32, true);
    }

    private Result compute(KernelLibrary library, int draw, TrainSpec.Precision type, boolean expanded) {
        try (SteelDecoder decoder = new SteelDecoder(library, table, type, arithmetic);
                SteelDecoder teacher = distill.map(
                                spec -> new SteelDecoder(library, ParameterTable.of(spec.teacher()), type, arithmetic))
                        .orElse(null);
                SeededWeights seeded = new SeededWeights(library, decoder, 2L * draw, length);
                SeededWeights teacherSeeded =
                        teacher == null ? null : new SeededWeights(library, teacher, 2L * draw + 1, length)) {
            DeviceVectors weights = seeded.load(type, expanded);
            DeviceVectors teacherWeights = teacher == null ? null : teacherSeeded.load(type, expanded);
            DeviceVectors gradient = seeded.gradient();
            List<MicroBatch> batches = layout.batches(rows, length, table.spec().vocabSize(), draw);
            float[] losses = new float[batches.size()];
            for (int i = 0; i < losses.length; i++) {
                MicroBatch batch = batches.get(i);
                // The gradients of random tokens add up like a random walk. The small micro-batch gets half the norm
                // of the large one, so that neither hides the other.
                double targets = (double) batch.countTargets(layout.ignoreIndex());
                Pass pass = new Pass(decoder, weights, gradient, i > 0, targets, 1 / (Math.sqrt(targets) * (i + 1)));
                losses[i] = (float)
                        (teacher != null
                                ? distill(pass, batch, teacher, teacherWeights)
                                : layout == SelfTestRows.ANSWERS ? weigh(pass, batch) : predict(pass, batch));
            }
            return summarize(losses, gradient, seeded);
        } finally {
            library.memory().emptyCache();
        }
    }

    /** @param scale the factor of each target's gradient */
    private record Pass(
            SteelDecoder decoder,
            DeviceVectors weights,
            DeviceVectors gradient,
            boolean accumulates,
            double targets,
            double scale) {
        GradientTarget target(double factor) {
            return new GradientTarget(gradient, accumulates, factor * scale);
        }

        /** A run may have memory for the activations of only one layer. */
        int recomputeLayers() {
            return decoder.table().spec().layers() - 1;
        }
    }

    private double predict(Pass pass, MicroBatch batch) {
        // This loss is a mean.
        CausalLmLoss loss = CausalLmLoss.plain(layout.ignoreIndex());
        GradientTarget target = pass.target(pass.targets);
        return pass.decoder
                .forwardBackward(
                        batch, pass.weights, loss, target, pass.recomputeLayers(), SectionListener.NONE, () -> false)
                .value();
    }

    private static double weigh(Pass pass, MicroBatch batch) {
        TokenObjective objective = scores -> {
            float[] tokenWeights = new float[scores.unmasked().length];
            double loss = 0;
            for (int i = 0; i < tokenWeights.length; i++) {
                if (scores.unmasked()[i]) {
                    tokenWeights[i] = -0.5f - i % 5 / 4f;
                    loss += tokenWeights[i] * scores.logProbs()[i];
                }
            }
            return new TokenObjective.LossGradients(
                    loss, 1, tokenWeights, new float[tokenWeights.length], new double[0]);
        };
        GradientTarget target = pass.target(1);
        return pass.decoder
                .forwardBackward(
                        batch,
                        pass.weights,
                        objective,
                        target,
                        pass.recomputeLayers(),
                        SectionListener.NONE,
                        () -> false)
                .value();
    }

    private double distill(Pass pass, MicroBatch batch, SteelDecoder teacher, DeviceVectors teacherWeights) {
        DistillSpec run = distill.orElseThrow();
        // With the run's own weight, the cross-entropy would hide the divergence's gradient.
        double weight = run.weight() == 1
                ? 1
                : 1 - DIVERGENCE_GRADIENT / Math.sqrt(table.spec().vocabSize());
        DistillSpec spec = new DistillSpec(run.teacher(), weight, run.beta(), run.temperature(), 0, 1, List.of());
        Optional<EndTokenMove> move = run.endTokenMove(table.spec(), RunKind.SFT);
        try (Divergence divergence =
                teacher.teach(batch, layout.ignoreIndex(), teacherWeights, spec, move, () -> false)) {
            Divergence.Sums sums = pass.decoder.forwardBackward(
                    divergence,
                    pass.weights,
                    pass.target(1),
                    pass.recomputeLayers(),
                    SectionListener.NONE,
                    () -> false);
            return (1 - weight) * sums.crossEntropy() + weight * sums.divergence();
        }
    }

    private Result summarize(float[] losses, DeviceVectors gradient, SeededWeights weights) {
        ByteBuffer lossBytes = ByteBuffer.allocate(losses.length * Float.BYTES);
        lossBytes.asFloatBuffer().put(losses);
        DigestStream digest = new DigestStream().put(lossBytes);
        Map<String, float[]> samples = new LinkedHashMap<>();
        Iterator<FlatVector> vectors = table.vectors().iterator();
        ByteBuffer staging = ByteBuffer.allocateDirect(
                gradient.placement().sharesHostMemory() ? 0 : Math.toIntExact(table.maxVectorLength() * Float.BYTES));
        try {
            for (int section = 0; section < table.sections(); section++) {
                gradient.read(section, bytes -> staging.slice(0, bytes).order(ByteOrder.LITTLE_ENDIAN), values -> {
                    int vector = vectors.next().ordinal();
                    for (ParameterPiece piece : table.pieces()) {
                        if (piece.vector() == vector) {
                            samples.put(
                                    name(piece),
                                    sample(values.asFloatBuffer(), piece, weights.deviation(piece.parameter())));
                        }
                    }
                    digest.put(values);
                });
            }
        } finally {
            BufferUtil.free(staging);
        }
        return new Result(digest.digest(), losses, samples);
    }

    private String name(ParameterPiece piece) {
        String name = "gradient of " + piece.parameter().name();
        return piece.first() == 0
                ? name
                : name + " from row " + piece.first() / table.spec().hiddenSize();
    }

    private static float[] sample(FloatBuffer vector, ParameterPiece piece, double deviation) {
        Shape shape = piece.parameter().shape();
        BigInteger width = BigInteger.valueOf(shape.extent(shape.rank() - 1));
        int distance = (int) Math.max(1, piece.length() / SAMPLES);
        // A distance without a common factor with the width reaches all columns.
        while (!width.gcd(BigInteger.valueOf(distance)).equals(BigInteger.ONE)) {
            distance++;
        }
        float factor = (float) (deviation * Math.sqrt(distance));
        float[] sample = new float[(int) (piece.length() / distance)];
        for (int i = 0; i < sample.length; i++) {
            sample[i] = factor * vector.get((int) piece.offset() + i * distance);
        }
        return sample;
    }
}
