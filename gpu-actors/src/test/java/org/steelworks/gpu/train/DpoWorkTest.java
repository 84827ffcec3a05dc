package org.steelworks.gpu.train;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.Arrays;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.example.PairSample;
import org.steelworks.core.id.RunId;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.HostTensor;
import org.steelworks.gpu.fixture.GoldenFiles;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.TestVectors;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientTarget;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.model.MicroBatchLoss;
import org.steelworks.gpu.model.SectionListener;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.DpoLoss;
import org.steelworks.gpu.objective.TokenObjective;
import org.steelworks.gpu.tensor.FlatVectors;

/**
 * Tests the DPO loss against PyTorch on three preference pairs. The reference log-probs are either precomputed or
 * computed in each step.
 */
class DpoWorkTest {
    private static final int PAIRS = 3;
    private static final ObjectiveSpec.Dpo DPO = new ObjectiveSpec.Dpo(0.1, 0, false, 0, "", false);

    private final Map<String, HostTensor> golden = GoldenFiles.tensors("tuning/dpo.safetensors");
    private final double expectedLoss =
            GoldenFiles.json("tuning/dpo.json").path("loss").asDouble();

    private int[] row(int row) {
        long[] ids = GoldenFiles.longs(golden.get("input_ids"));
        long[] labels = GoldenFiles.longs(golden.get("labels"));
        long[] mask = GoldenFiles.longs(golden.get("attention_mask"));
        int length = ids.length / (2 * PAIRS);
        return IntStream.range(row * length, (row + 1) * length)
                .map(i -> mask[i] == 0
                        ? MarkedToken.padding((int) ids[i])
                        : labels[i] < 0 ? MarkedToken.context((int) ids[i]) : MarkedToken.target((int) ids[i]))
                .toArray();
    }

    private int[] samples(boolean storedReference) {
        float[] reference = GoldenFiles.floats(golden.get("reference_logps"));
        return IntStream.range(0, PAIRS)
                .mapToObj(pair -> {
                    int[] sample = PairSample.of(row(pair), row(pair + PAIRS));
                    if (storedReference) {
                        PairSample.setReferenceLogprobs(sample, reference[pair], reference[pair + PAIRS]);
                    }
                    return sample;
                })
                .flatMapToInt(Arrays::stream)
                .toArray();
    }

    private static RunSetup setup() {
        TrainSpec train = SeparateDeviceMemoryTest.setup("raw_raw", TrainSpec.Precision.FP32)
                .train()
                .withBatch(PAIRS, PAIRS);
        return new RunSetup(
                new RunId("pairs"),
                GoldenFiles.spec("raw_raw"),
                train,
                40,
                "",
                "",
                1,
                0,
                new ObjectiveSpec(PairSample.length(40), DPO));
    }

    @Test
    void shouldGiveTheSameLossWithAStoredOrComputedReference() {
        OnDevice.run(library -> {
            FlatVectors gradient = FlatVectors.zeros(TinyModels.table("raw_raw"));
            try (SteelDecoder decoder = new SteelDecoder(library, gradient.table(), TrainSpec.Precision.FP32);
                    DeviceVectors policy = decoder.bind(
                            TestVectors.of(gradient.table(), GoldenFiles.tensors("tuning/policy.safetensors")));
                    DeviceVectors referenceWeights = decoder.bind(TinyModels.weights("raw_raw"));
                    DeviceVectors gradients = decoder.bindWithoutLoading(gradient)) {
                DpoWork computedReference = new DpoWork(decoder, setup(), () -> referenceWeights);
                DpoWork storedReference = new DpoWork(decoder, setup(), null);

                assertThat(computedReference.loss(samples(false), policy, () -> false))
                        .isCloseTo(expectedLoss, within(1e-5));
                assertThat(storedReference.loss(samples(true), policy, () -> false))
                        .isCloseTo(expectedLoss, within(1e-5));
                assertThat(computedReference.loss(samples(false), referenceWeights, () -> false))
                        .as("loss when the policy equals the reference")
                        .isCloseTo(Math.log(2), within(1e-12));
                double trainingLoss = computedReference
                                .run(
                                        new long[] {0, 1},
                                        samples(false),
                                        policy,
                                        new GradientTarget(gradients, false, 1),
                                        SectionListener.NONE,
                                        () -> false)
                                .sum()
                        / PAIRS;
                assertThat(trainingLoss).isCloseTo(expectedLoss, within(1e-5));
            }
        });
    }

    /** Precomputed reference log-probs come from one forward pass per pair and are rounded to fp32. */
    @ParameterizedTest
    @EnumSource
    void shouldStartAtExactlyLn2WithPrecomputedReferenceLogprobs(TrainSpec.Precision precision) {
        OnDevice.run(library -> {
            try (SteelDecoder decoder = new SteelDecoder(library, TinyModels.table("raw_raw"), precision);
                    DeviceVectors referenceWeights = decoder.bind(TinyModels.weights("raw_raw"));
                    DeviceVectors gradients = decoder.deviceOnlyGradient()) {
                int[] samples = IntStream.range(0, PAIRS)
                        .flatMap(pair -> {
                            int[] sample = PairSample.of(row(pair), row(pair + PAIRS));
                            MicroBatch rows = MicroBatch.ofRows(PairSample.rows(sample, 1), 2)
                                    .withGroupSize(2);
                            TokenObjective.TokenScores scores =
                                    decoder.tokenScores(rows, referenceWeights, () -> false);
                            PairSample.setReferenceLogprobs(sample, (float) scores.sum(0), (float) scores.sum(1));
                            return Arrays.stream(sample);
                        })
                        .toArray();

                MicroBatchLoss loss = new DpoWork(decoder, setup(), null)
                        .run(
                                new long[] {0, 1},
                                samples,
                                referenceWeights,
                                new GradientTarget(gradients, false, 1),
                                SectionListener.NONE,
                                () -> false);

                assertThat(loss.sum()).isEqualTo(PAIRS * Math.log(2));
                assertThat(loss.metricSums()[DpoLoss.Metric.REWARD_CHOSEN.ordinal()])
                        .isZero();
            }
        });
    }
}
