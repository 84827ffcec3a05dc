package org.steelworks.gpu.objective;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.assertj.core.data.Percentage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.model.Parameter;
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
import org.steelworks.gpu.tensor.FlatVectors;

/**
 * Tests the SFT, DPO and GRPO losses, log-probabilities and gradients against PyTorch, using tolerances measured in
 * PyTorch.
 */
public class ObjectiveGoldenTest {
    private static final SectionListener NO_LISTENER = section -> {};

    private static ObjectiveSpec.Dpo dpo(double beta, double smoothing) {
        return new ObjectiveSpec.Dpo(beta, smoothing, false, 0, "", true);
    }

    private static ObjectiveSpec.Grpo grpo(double clip, double kl, double entropy, ObjectiveSpec.Mean mean) {
        return new ObjectiveSpec.Grpo(4, 9, 12, 1, 1, clip, kl, entropy, true, mean, "gsm8k", List.of(), false, false);
    }

    /** Converts labels to targets by shifting them left by one. */
    private static long[] shiftLabels(long[] labels, int rows) {
        int length = labels.length / rows;
        long[] targets = new long[labels.length];
        for (int i = 0; i < labels.length; i++) {
            targets[i] = i % length == length - 1 ? MicroBatch.IGNORE_INDEX : labels[i + 1];
        }
        return targets;
    }

    private static MicroBatch rows(HostTensor ids, HostTensor labels, int[] order) {
        long[] inputIds = GoldenFiles.longs(ids);
        long[] targets = shiftLabels(GoldenFiles.longs(labels), order.length);
        int length = inputIds.length / order.length;
        long[] orderedIds = new long[inputIds.length];
        long[] orderedTargets = new long[inputIds.length];
        for (int row = 0; row < order.length; row++) {
            System.arraycopy(inputIds, order[row] * length, orderedIds, row * length, length);
            System.arraycopy(targets, order[row] * length, orderedTargets, row * length, length);
        }
        return MicroBatch.of(orderedIds, orderedTargets, order.length);
    }

    private static void checkGradients(FlatVectors gradient, JsonNode expected, double relativeTolerance) {
        double totalSquaredNorm = 0;
        for (Parameter parameter : gradient.table().parameters()) {
            double squaredNorm = 0;
            var values = gradient.bytes(parameter).asFloatBuffer();
            while (values.hasRemaining()) {
                double value = values.get();
                squaredNorm += value * value;
            }
            totalSquaredNorm += squaredNorm;
            JsonNode norm = expected.path("per_param_l2").path(parameter.name());
            assertThat(Math.sqrt(squaredNorm))
                    .as(parameter.name())
                    .isCloseTo(norm.asDouble(), within(Math.max(1e-6, relativeTolerance * norm.asDouble())));
        }
        assertThat(Math.sqrt(totalSquaredNorm))
                .isCloseTo(expected.path("total_l2").asDouble(), Percentage.withPercentage(100 * relativeTolerance));
    }

    /** Computes the gradient of the summed loss divided by {@code divisor}. */
    private static MicroBatchLoss forwardBackward(
            SteelDecoder decoder, MicroBatch batch, TokenObjective objective, FlatVectors gradient, double divisor) {
        try (DeviceVectors weights = decoder.bind(
                        TestVectors.of(gradient.table(), GoldenFiles.tensors("tuning/policy.safetensors")));
                DeviceVectors sums = decoder.bind(gradient)) {
            GradientTarget target = new GradientTarget(sums, false, 1 / divisor);
            MicroBatchLoss loss =
                    decoder.forwardBackward(batch, weights, objective, target, 0, NO_LISTENER, () -> false);
            OnDevice.store(sums, gradient);
            return loss;
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldMatchDpoLossAndGradients(boolean sharedPrompts) {
        checkDpo(OnDevice.CPU, sharedPrompts);
    }

    public static void checkDpo(OnDevice.Target device, boolean sharedPrompts) {
        Map<String, HostTensor> golden = GoldenFiles.tensors("tuning/dpo.safetensors");
        JsonNode expected = GoldenFiles.json("tuning/dpo.json");
        float[] policy = GoldenFiles.floats(golden.get("policy_logps"));
        float[] reference = GoldenFiles.floats(golden.get("reference_logps"));
        // the golden file lists all chosen answers first
        int[] order = {0, 3, 1, 4, 2, 5};
        double[] referenceSums =
                Arrays.stream(order).mapToDouble(row -> reference[row]).toArray();
        MicroBatch separateRows = rows(golden.get("input_ids"), golden.get("labels"), order);
        MicroBatch batch = sharedPrompts ? separateRows.withGroupSize(2) : separateRows;

        device.run(library -> {
            FlatVectors gradient = FlatVectors.zeros(TinyModels.table("raw_raw"));
            try (SteelDecoder decoder = new SteelDecoder(library, gradient.table(), TrainSpec.Precision.FP32);
                    DeviceVectors weights = decoder.bind(TinyModels.weights("raw_raw"))) {
                TokenObjective.TokenScores scores = decoder.tokenScores(batch, weights, () -> false);
                for (int row = 0; row < order.length; row++) {
                    assertThat(scores.sum(row)).isCloseTo(referenceSums[row], within(2e-4));
                }
                MicroBatchLoss loss =
                        forwardBackward(decoder, batch, new DpoLoss(dpo(0.1, 0), referenceSums), gradient, 3);
                assertThat(loss.targetCount()).isEqualTo(3);
                assertThat(loss.sum() / 3).isCloseTo(expected.path("loss").asDouble(), within(1e-5));
                assertThat(loss.metricSums()[DpoLoss.Metric.ORDERED.ordinal()] / 3)
                        .isCloseTo(expected.path("accuracy").asDouble(), within(1e-6));
                checkGradients(gradient, expected.path("grad"), 1e-4);
            }
        });
        float[] sums = new float[order.length];
        for (int row = 0; row < order.length; row++) {
            sums[row] = policy[order[row]];
        }
        TokenObjective.TokenScores scores = new TokenObjective.TokenScores(
                order.length, 1, new boolean[] {true, true, true, true, true, true}, sums, sums);
        expected.path("loss_for_other_settings").fields().forEachRemaining(setting -> {
            String[] words = setting.getKey().split("_");
            ObjectiveSpec.Dpo settings = dpo(Double.parseDouble(words[1]), words.length > 2 ? 0.1 : 0);
            assertThat(new DpoLoss(settings, referenceSums).evaluate(scores).loss() / 3)
                    .as(setting.getKey())
                    .isCloseTo(setting.getValue().asDouble(), within(1e-5));
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"clip0.2_kl0.001", "clip0.2_kl0.04", "clip0.1_kl0.0", "clip0.3_kl0.5"})
    void shouldMatchTheClippedGrpoObjective(String setting) {
        Map<String, HostTensor> golden = GoldenFiles.tensors("tuning/grpo.safetensors");
        JsonNode expected = GoldenFiles.json("tuning/grpo.json").path(setting);
        float[] mask = GoldenFiles.floats(golden.get("obj.mask"));
        float[] tokenAdvantages = GoldenFiles.floats(golden.get("obj.advantages"));
        boolean[] lossMask = new boolean[mask.length];
        double[] advantages = new double[8];
        for (int i = 0; i < mask.length; i++) {
            lossMask[i] = mask[i] != 0;
            advantages[i / 11] = lossMask[i] ? tokenAdvantages[i] : advantages[i / 11];
        }
        ObjectiveSpec.Grpo settings = grpo(
                expected.path("cliprange").asDouble(),
                expected.path("kl_coef").asDouble(),
                0,
                ObjectiveSpec.Mean.TOKEN);
        float[] logProbs = GoldenFiles.floats(golden.get("obj.new_logp"));
        float[] oldLogProbs = GoldenFiles.floats(golden.get("obj.old_logp"));
        float[] reference = GoldenFiles.floats(golden.get("obj.ref_logp"));

        TokenObjective.LossGradients actual = new GrpoLoss(settings, 1, advantages, oldLogProbs, reference)
                .evaluate(new TokenObjective.TokenScores(8, 11, lossMask, logProbs, new float[logProbs.length]));

        assertThat(actual.loss() / actual.count())
                .isCloseTo(expected.path("loss").asDouble(), within(1e-5));
        TokenObjective.LossGradients sequenceMean = new GrpoLoss(
                        grpo(settings.clip(), settings.kl(), 0, ObjectiveSpec.Mean.SEQUENCE),
                        1,
                        advantages,
                        oldLogProbs,
                        reference)
                .evaluate(new TokenObjective.TokenScores(8, 11, lossMask, logProbs, new float[logProbs.length]));
        assertThat(sequenceMean.loss() / sequenceMean.count())
                .isCloseTo(expected.path("loss_seq_mean_of_token_means").asDouble(), within(1e-5));
        assertThat(actual.metrics()[GrpoLoss.Metric.CLIPPED.ordinal()] / actual.count())
                .isCloseTo(expected.path("pg_clipfrac").asDouble(), within(1e-6));
        float[] expectedLogProbGradients = GoldenFiles.floats(golden.get("obj." + setting + ".dloss_dlogp"));
        for (int i = 0; i < expectedLogProbGradients.length; i++) {
            assertThat(actual.logProbGradients()[i] / actual.count())
                    .as("token " + i)
                    .isCloseTo(expectedLogProbGradients[i], within(1e-7f));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldMatchGrpoLossAndGradientsWithEntropy(boolean sharedPrompt) {
        checkGrpo(OnDevice.CPU, sharedPrompt);
    }

    public static void checkGrpo(OnDevice.Target device, boolean sharedPrompt) {
        Map<String, HostTensor> golden = GoldenFiles.tensors("tuning/grpo.safetensors");
        JsonNode expected = GoldenFiles.json("tuning/grpo.json").path("model");
        int promptLength = expected.path("prompt_len").asInt();
        long[] ids = GoldenFiles.longs(golden.get("model.input_ids"));
        float[] mask = GoldenFiles.floats(golden.get("model.response_mask"));
        int length = ids.length / 4;
        int responseLength = mask.length / 4;
        long[] targets = new long[ids.length];
        Arrays.fill(targets, MicroBatch.IGNORE_INDEX);
        float[] oldLogProbs = new float[ids.length];
        float[] reference = new float[ids.length];
        float[] goldenOldLogProbs = GoldenFiles.floats(golden.get("model.old_logp"));
        float[] goldenReference = GoldenFiles.floats(golden.get("model.ref_logp"));
        for (int row = 0; row < 4; row++) {
            for (int i = 0; i < responseLength; i++) {
                int index = row * length + promptLength - 1 + i;
                if (mask[row * responseLength + i] != 0) {
                    targets[index] = ids[index + 1];
                }
                oldLogProbs[index] = goldenOldLogProbs[row * responseLength + i];
                reference[index] = goldenReference[row * responseLength + i];
            }
        }
        float[] rewards = GoldenFiles.floats(golden.get("model.rewards"));
        double[] advantages = Advantages.of(new double[] {rewards[0], rewards[1], rewards[2], rewards[3]}, true);
        ObjectiveSpec.Grpo settings = grpo(
                expected.path("cliprange").asDouble(),
                expected.path("kl_coef").asDouble(),
                expected.path("entropy_coef").asDouble(),
                ObjectiveSpec.Mean.TOKEN);
        long tokens = Arrays.stream(targets).filter(target -> target >= 0).count();

        device.run(library -> {
            FlatVectors gradient = FlatVectors.zeros(TinyModels.table("raw_raw"));
            try (SteelDecoder decoder = new SteelDecoder(library, gradient.table(), TrainSpec.Precision.FP32)) {
                MicroBatchLoss loss = forwardBackward(
                        decoder,
                        sharedPrompt ? MicroBatch.of(ids, targets, 4).withGroupSize(4) : MicroBatch.of(ids, targets, 4),
                        new GrpoLoss(settings, 1, advantages, oldLogProbs, reference),
                        gradient,
                        tokens);
                assertThat(loss.sum() / loss.targetCount())
                        .isCloseTo(expected.path("loss").asDouble(), within(1e-5));
                assertThat(loss.metricSums()[GrpoLoss.Metric.ENTROPY.ordinal()] / tokens)
                        .isCloseTo(expected.path("entropy").asDouble(), within(1e-4));
                JsonNode norms = expected.has("grad") ? expected.path("grad") : expectedGradNorms(expected);
                checkGradients(gradient, norms, 2e-4);
            }
        });
    }

    private static JsonNode expectedGradNorms(JsonNode expected) {
        var norms = com.fasterxml.jackson.databind.node.JsonNodeFactory.instance.objectNode();
        norms.set("per_param_l2", expected.path("grad_per_param_l2"));
        norms.set("total_l2", expected.path("grad_total_l2"));
        return norms;
    }

    @Test
    void shouldMatchGroupNormalizedAdvantages() {
        Map<String, HostTensor> golden = GoldenFiles.tensors("tuning/grpo.safetensors");
        float[] rewards = GoldenFiles.floats(golden.get("adv.rewards"));
        long[] groups = GoldenFiles.longs(golden.get("adv.group"));
        float[] expected = GoldenFiles.floats(golden.get("adv.expected"));
        for (long group : Arrays.stream(groups).distinct().toArray()) {
            int[] members = IntStream.range(0, groups.length)
                    .filter(i -> groups[i] == group)
                    .toArray();
            double[] groupRewards =
                    Arrays.stream(members).mapToDouble(i -> rewards[i]).toArray();
            double[] actual = Advantages.of(groupRewards, true);
            // for equal rewards, the golden value may be a rounding error divided by 1e-6
            double tolerance = Advantages.allEqual(groupRewards) ? 0.1 : 1e-5;
            for (int i = 0; i < members.length; i++) {
                assertThat(actual[i]).as("group " + group).isCloseTo(expected[members[i]], within(tolerance));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"raw_raw", "softmoe_v1_raw", "softmoe_v3_senet"})
    void shouldMatchSftLossAndGradients(String variant) {
        checkSft(OnDevice.CPU, variant);
    }

    public static void checkSft(OnDevice.Target device, String variant) {
        Map<String, HostTensor> golden = GoldenFiles.tensors("tuning/sft.safetensors");
        JsonNode expected = GoldenFiles.json("tuning/sft.json").path(variant);
        long[] mask = GoldenFiles.longs(golden.get("attention_mask"));
        int length = mask.length / 3;
        int[] sequenceLengths = IntStream.range(0, 3)
                .map(row -> (int)
                        Arrays.stream(mask, row * length, (row + 1) * length).sum())
                .toArray();
        MicroBatch batch = rows(golden.get("input_ids"), golden.get("labels"), new int[] {0, 1, 2})
                .padded(sequenceLengths);

        device.run(library -> {
            FlatVectors gradient = FlatVectors.zeros(TinyModels.table(variant));
            try (SteelDecoder decoder = new SteelDecoder(library, gradient.table(), TrainSpec.Precision.FP32)) {
                MicroBatchLoss loss = decoder.forwardBackward(
                        batch,
                        TinyModels.weights(variant),
                        CausalLmLoss.plain(MicroBatch.IGNORE_INDEX),
                        gradient,
                        0,
                        NO_LISTENER,
                        () -> false);
                assertThat(loss.targetCount())
                        .isEqualTo(expected.path("n_label_tokens").asLong());
                assertThat(loss.value()).isCloseTo(expected.path("loss").asDouble(), within(2e-5));
                checkGradients(gradient, expectedGradNorms(expected), 2e-4);
            }
        });
    }
}
