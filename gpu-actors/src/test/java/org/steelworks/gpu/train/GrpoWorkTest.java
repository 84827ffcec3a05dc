package org.steelworks.gpu.train;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.example.PromptSample;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.reward.RewardFunction;
import org.steelworks.core.reward.RewardFunction.ScoredAnswer;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientTarget;
import org.steelworks.gpu.model.MicroBatchLoss;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.GrpoLoss;
import org.steelworks.gpu.tensor.FlatVectors;

class GrpoWorkTest {

    private static final int SAMPLE_LENGTH = PromptSample.length(20, 8);

    /** Gives distinct rewards to the completions of a five-token prompt, and equal rewards in every other group. */
    private static final class StubReward implements RewardFunction {
        @Override
        public List<ScoredAnswer> score(int[] prompt, String row, List<Answer> answers, Runnable onProgress) {
            return IntStream.range(0, answers.size())
                    .mapToObj(i -> new ScoredAnswer("", prompt.length == 5 ? i : 1, Verdict.RIGHT))
                    .toList();
        }

        @Override
        public String prompt(int[] prompt, String row) {
            return "";
        }

        @Override
        public Set<Integer> stopTokens() {
            return IntStream.range(0, 64).boxed().collect(Collectors.toSet());
        }

        @Override
        public void close() {}
    }

    private record Result(long targets, double tokens, double cutOff, List<Integer> sections, float[] gradient) {}

    /** The smallest entropy bonus is zero in fp32, but forces a full pass for every group. */
    @ParameterizedTest
    @EnumSource(ObjectiveSpec.Mean.class)
    void shouldMatchTheFullPassWhenSkippingEqualRewardGroups(ObjectiveSpec.Mean mean) {
        OnDevice.run(library -> {
            Result full = runMicroBatch(library, mean, Double.MIN_VALUE);

            Result withSkipping = runMicroBatch(library, mean, 0);

            assertThat(withSkipping).usingRecursiveComparison().isEqualTo(full);
            assertThat(full.tokens()).isGreaterThan(24);
            assertThat(full.cutOff())
                    .as("truncated completions, although all are right")
                    .isPositive();
            assertThat(full.gradient()).isNotEqualTo(new float[full.gradient().length]);
        });
    }

    private static Result runMicroBatch(KernelLibrary library, ObjectiveSpec.Mean mean, double entropyCoefficient) {
        RunSetup plain = SeparateDeviceMemoryTest.setup("raw_raw_gqa2", TrainSpec.Precision.FP32);
        ObjectiveSpec.Grpo grpo = new ObjectiveSpec.Grpo(
                4, 20, 6, 1, 1, 0.2, 0, entropyCoefficient, true, mean, "gsm8k", List.of(), false, false);
        ObjectiveSpec objective = new ObjectiveSpec(SAMPLE_LENGTH, grpo);
        RunSetup setup = new RunSetup(plain.run(), plain.model(), plain.train(), 26, "", "", 1, 0, objective)
                .withArithmetic(Arithmetic.V2);
        int[] samples = IntStream.of(9, 5, 1)
                .flatMap(length -> Arrays.stream(
                        PromptSample.of(IntStream.range(100, 100 + length).toArray(), "{}", SAMPLE_LENGTH)))
                .toArray();
        ParameterTable table = ParameterTable.of(setup.model());
        // Start with nonzero values, which the first group must overwrite.
        FlatVectors gradient = FlatVectors.initial(table, 6);
        List<Integer> sections = new ArrayList<>();
        try (SteelDecoder decoder = new SteelDecoder(library, table, TrainSpec.Precision.FP32, Arithmetic.V2);
                DeviceVectors weights = decoder.bind(FlatVectors.initial(table, 5));
                DeviceVectors deviceGradient = decoder.bindWithoutLoading(gradient);
                Rollouts rollouts = new Rollouts(decoder, setup, 1)) {
            MicroBatchLoss loss = new GrpoWork(
                            decoder,
                            setup,
                            new EpisodeSource(setup, rollouts, new StubReward()),
                            null,
                            AnswerListener.NONE)
                    .run(
                            new long[] {0, 1, 2},
                            samples,
                            weights,
                            new GradientTarget(deviceGradient, false, 1),
                            sections::add,
                            () -> false);
            return new Result(
                    loss.targetCount(),
                    loss.metricSums()[GrpoLoss.Metric.TOKENS.ordinal()],
                    loss.metricSums()[GrpoLoss.Metric.CUT_OFF.ordinal()],
                    sections,
                    values(gradient));
        }
    }

    /** Flattens the vectors into one array. Adding zero turns -0.0 into 0.0. */
    private static float[] values(FlatVectors vectors) {
        float[] values = new float[(int) vectors.table().elements()];
        int offset = 0;
        for (ByteBuffer buffer : vectors.buffers()) {
            FloatBuffer floats =
                    buffer.duplicate().order(ByteOrder.nativeOrder()).asFloatBuffer();
            while (floats.hasRemaining()) {
                values[offset++] = floats.get() + 0f;
            }
        }
        return values;
    }
}
