package org.steelworks.gpu.logits;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.HostTensor;
import org.steelworks.core.tensor.Shape;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientTarget;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.model.SectionListener;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.objective.TokenObjective;
import org.steelworks.gpu.tensor.FlatVectors;

/**
 * Computes a model's logits, losses and gradients for comparison with other implementations. All sequences run in one
 * forward pass, and the loss is the mean over all their targets. Device thread only.
 */
public final class ModelProbe implements AutoCloseable {
    /**
     * Loss and its gradients.
     *
     * @param loss NaN without any target
     * @param gradients by Hugging Face name, fp32
     */
    public record Gradients(double loss, Map<String, HostTensor> gradients) {}

    /**
     * A model's fp32 weights. They are not copied.
     *
     * @param trained the weights that have gradients: the model's, or an adapter's
     * @param base the adapter's base, or empty
     */
    public record Weights(FlatVectors trained, Optional<FlatVectors> base) {}

    private final SteelDecoder decoder;
    private final FlatVectors weights;
    private final Optional<DeviceVectors> base;

    /** Computes a model without an adapter in fp32. */
    public ModelProbe(KernelLibrary library, FlatVectors weights) {
        this(library, new Weights(weights, Optional.empty()), TrainSpec.Precision.FP32);
    }

    public ModelProbe(KernelLibrary library, Weights weights, TrainSpec.Precision precision) {
        this.weights = weights.trained();
        this.decoder = new SteelDecoder(library, weights.trained().table(), precision);
        this.base = weights.base().map(decoder::bind);
    }

    private DeviceVectors bind() {
        DeviceVectors bound = decoder.bind(weights);
        base.ifPresent(bound::attachToBase);
        return bound;
    }

    private DeviceVectors bindGradient(FlatVectors gradient) {
        return decoder.placement().sharesHostMemory()
                ? decoder.bindWithoutLoading(gradient)
                : decoder.deviceOnlyGradient();
    }

    /**
     * Logits fp32 [B, S, vocabulary], named {@code logits}.
     *
     * @param inputIds int64 or int32 [B, S]
     */
    public HostTensor logits(HostTensor inputIds, BooleanSupplier cancelled) {
        MicroBatch batch = batch(inputIds, inputIds);
        int vocabSize = decoder.table().spec().vocabSize();
        Shape shape = Shape.of(batch.batch(), batch.length(), vocabSize);
        ByteBuffer out = AlignedBuffers.allocate(DType.F32, shape.elements());
        try (DeviceVectors deviceWeights = bind()) {
            decoder.logits(batch, deviceWeights, out, cancelled);
        }
        return new HostTensor("logits", DType.F32, shape, out);
    }

    /** Returns the mean cross-entropy over the targets other than {@code ignoreIndex}, or NaN if there are none. */
    public double loss(HostTensor inputIds, HostTensor targets, int ignoreIndex, BooleanSupplier cancelled) {
        try (DeviceVectors deviceWeights = bind()) {
            return decoder.loss(batch(inputIds, targets), deviceWeights, CausalLmLoss.plain(ignoreIndex), cancelled)
                    .value();
        }
    }

    /** Loss as {@link #loss}, and its gradient with respect to every parameter. */
    public Gradients gradients(HostTensor inputIds, HostTensor targets, int ignoreIndex, BooleanSupplier cancelled) {
        FlatVectors gradient = FlatVectors.zeros(decoder.table());
        try (DeviceVectors deviceWeights = bind();
                DeviceVectors gradBuffers = bindGradient(gradient)) {
            double loss = decoder.forwardBackward(
                            batch(inputIds, targets),
                            deviceWeights,
                            CausalLmLoss.plain(ignoreIndex),
                            new GradientTarget(gradBuffers, false, 1),
                            0,
                            section -> gradBuffers.store(section, gradient),
                            cancelled)
                    .value();
            return new Gradients(loss, gradient.tensors());
        }
    }

    /**
     * The loss and gradients of one update.
     *
     * @param loss the mean over target tokens, pairs or answers
     * @param logProbs the summed target log-probabilities of each input row, fp32 [B], named {@code logps}
     * @param gradients the gradients as in {@link Gradients}, or empty if not requested
     */
    public record Update(double loss, HostTensor logProbs, Map<String, HostTensor> gradients) {}

    /**
     * Computes the loss and, optionally, the gradients of an update on the given rows.
     *
     * @param reference the reference model for DPO and GRPO, which may be this model
     * @throws IllegalArgumentException if an id is outside the vocabulary
     */
    public Update update(
            UpdateRows rows,
            ObjectiveSpec objective,
            ModelProbe reference,
            boolean computeGradients,
            BooleanSupplier cancelled) {
        FlatVectors gradient = FlatVectors.zeros(decoder.table());
        double loss;
        HostTensor logProbs;
        try (DeviceVectors deviceWeights = bind();
                DeviceVectors gradBuffers = bindGradient(gradient)) {
            SectionListener copyToHost = section -> gradBuffers.store(section, gradient);
            if (objective.kind().hasCrossEntropyLoss()) {
                logProbs = rows.sequenceLogProbs(decoder.tokenScores(rows.batch(), deviceWeights, cancelled));
                CausalLmLoss mean = CausalLmLoss.plain(MicroBatch.IGNORE_INDEX);
                GradientTarget target = new GradientTarget(gradBuffers, false, 1);
                loss = (computeGradients
                                ? decoder.forwardBackward(
                                        rows.batch(), deviceWeights, mean, target, 0, copyToHost, cancelled)
                                : decoder.loss(rows.batch(), deviceWeights, mean, cancelled))
                        .value();
            } else {
                TokenObjective tokenObjective = rows.objective(
                        objective, temperature -> reference.tokenScores(rows.batch(), temperature, cancelled));
                TokenObjective.TokenScores tokenScores = decoder.tokenScores(
                        rows.batch(),
                        deviceWeights,
                        tokenObjective.needsEntropy(),
                        tokenObjective.temperature(),
                        cancelled);
                logProbs = rows.sequenceLogProbs(tokenScores);
                TokenObjective.LossGradients result = tokenObjective.evaluate(tokenScores);
                loss = result.loss() / result.count();
                if (computeGradients) {
                    GradientTarget mean = new GradientTarget(gradBuffers, false, 1.0 / result.count());
                    decoder.forwardBackward(
                            rows.batch(), deviceWeights, tokenObjective, mean, 0, copyToHost, cancelled);
                }
            }
        }
        return new Update(loss, logProbs, computeGradients ? gradient.tensors() : Map.of());
    }

    private TokenObjective.TokenScores tokenScores(MicroBatch batch, double temperature, BooleanSupplier cancelled) {
        try (DeviceVectors deviceWeights = bind()) {
            return decoder.tokenScores(batch, deviceWeights, false, temperature, cancelled);
        }
    }

    private static MicroBatch batch(HostTensor inputIds, HostTensor targets) {
        if (inputIds.shape().rank() != 2 || !inputIds.shape().equals(targets.shape())) {
            throw new IllegalArgumentException("input_ids " + inputIds.shape() + " and targets " + targets.shape()
                    + " must have the same shape [B, S]");
        }
        int batch = Math.toIntExact(inputIds.shape().extent(0));
        return MicroBatch.of(longs(inputIds), longs(targets), batch);
    }

    private static long[] longs(HostTensor tensor) {
        long[] values = new long[Math.toIntExact(tensor.shape().elements())];
        ByteBuffer bytes = tensor.bytes().order(ByteOrder.LITTLE_ENDIAN);
        for (int i = 0; i < values.length; i++) {
            values[i] = switch (tensor.dtype()) {
                case I64 -> bytes.getLong();
                case I32 -> bytes.getInt();
                case F32, F64, BF16 ->
                    throw new IllegalArgumentException("tensor " + tensor.name()
                            + " holds token ids: it must be I64 or I32, not " + tensor.dtype());
            };
        }
        return values;
    }

    @Override
    public void close() {
        base.ifPresent(DeviceVectors::close);
        decoder.close();
    }
}
