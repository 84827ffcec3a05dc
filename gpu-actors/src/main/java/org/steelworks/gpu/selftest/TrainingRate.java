package org.steelworks.gpu.selftest;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RopeSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.Bfloat16;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientTarget;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.model.SectionListener;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.tensor.FlatVectors;

/**
 * Measures the throughput of forward and backward passes with random weights and tokens, excluding a step's host-side
 * work. Device thread only.
 */
public final class TrainingRate {
    /** Steel-LLM's published model, with 1.12 B parameters. */
    public static final ModelSpec STEEL_LLM = ModelSpec.builder()
            .vocabSize(151_936)
            .hiddenSize(1792)
            .layers(18)
            .maxPositions(32_768)
            .heads(32, 32)
            .feedForward(FeedForwardSpec.steel(FeedForwardKind.SOFTMOE_V3, MlpKind.SENET, 1792, 4, 6, 1))
            .rope(RopeSpec.unscaled(1e6))
            .build();

    private static final int TIMED_PASSES = 4;
    private static final int PATTERN_WORDS = 100_002;

    /**
     * @param layerSeconds the time of one pass without its head: the layers and the embedding
     * @param headSeconds the time of the final norm, the LM head and the cross-entropy in one pass
     */
    public record Times(double tokensPerSecond, double layerSeconds, double headSeconds) {}

    private TrainingRate() {}

    /** Creates benchmark weights cheaply by repeating a random pattern. */
    public static FlatVectors weights(ParameterTable table, TrainSpec.Precision precision) {
        Random random = new Random(1);
        ByteBuffer pattern = AlignedBuffers.allocate(DType.BF16, PATTERN_WORDS);
        while (pattern.hasRemaining()) {
            pattern.putShort(
                    Bfloat16.of((float) (random.nextGaussian() * table.spec().initializerRange())));
        }
        return FlatVectors.repeating(
                table, precision == TrainSpec.Precision.FP32 ? DType.F32 : DType.BF16, pattern.flip());
    }

    /**
     * Times micro-batches of shape [rows, length].
     *
     * @param nanoTime a monotonic clock in nanoseconds
     */
    public static Times measure(
            KernelLibrary library,
            FlatVectors weights,
            TrainSpec.Precision precision,
            int rows,
            int length,
            LongSupplier nanoTime) {
        int[] tokens = new Random(1)
                .ints(rows * (length + 1L), 0, weights.table().spec().vocabSize())
                .toArray();
        MicroBatch batch = MicroBatch.ofBlocks(tokens, rows, length);
        CausalLmLoss loss = CausalLmLoss.plain(MicroBatch.NO_IGNORE_INDEX);

        try (SteelDecoder decoder = new SteelDecoder(library, weights.table(), precision, Arithmetic.NEWEST);
                DeviceVectors deviceWeights = decoder.bindWithoutLoading(weights);
                DeviceVectors gradient = decoder.deviceOnlyGradient()) {
            Consumer<SectionListener> pass = timer -> decoder.forwardBackward(
                    batch, deviceWeights, loss, new GradientTarget(gradient, true, 1), 0, timer, () -> false);
            int head = weights.table().sections() - 1;
            // Each pass waits for its loss, so the time between two losses is one whole pass. The first one warms up.
            List<Long> lossTimestampsNs = new ArrayList<>();
            for (int i = 0; i < TIMED_PASSES + 2; i++) {
                pass.accept(section -> {
                    if (section == head) {
                        lossTimestampsNs.add(nanoTime.getAsLong());
                    }
                });
            }
            long timedNs = lossTimestampsNs.get(TIMED_PASSES + 1) - lossTimestampsNs.get(1);
            return splitAtHead(
                    1e9 * TIMED_PASSES * rows * length / timedNs, pass, head, new DeviceClock(library, nanoTime));
        }
    }

    /** Runs further passes, because waiting for the device around the head slows them down a little. */
    private static Times splitAtHead(
            double tokensPerSecond, Consumer<SectionListener> pass, int head, DeviceClock clock) {
        double[] layerSeconds = new double[DeviceClock.TRIALS];
        double[] headSeconds = new double[DeviceClock.TRIALS];
        for (int trial = 0; trial < DeviceClock.TRIALS; trial++) {
            long[] headNs = new long[2];
            long startNs = clock.nowNs();
            pass.accept(new SectionListener() {
                @Override
                public void beforeForward(int section) {
                    headNs[0] = section == head ? clock.nowNs() : headNs[0];
                }

                @Override
                public void onGradient(int section) {
                    headNs[1] = section == head ? clock.nowNs() : headNs[1];
                }
            });
            headSeconds[trial] = (headNs[1] - headNs[0]) / 1e9;
            layerSeconds[trial] = (clock.nowNs() - startNs) / 1e9 - headSeconds[trial];
        }
        return new Times(tokensPerSecond, DeviceClock.median(layerSeconds), DeviceClock.median(headSeconds));
    }
}
