package org.steelworks.gpu.train;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.BlockModels;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.tensor.FlatVectors;

class RolloutsTest {
    private static final int MAX_NEW_TOKENS = 6;

    /** An eighth of the vocabulary counts as EOS, so that completions finish at different lengths. */
    private static final Set<Integer> EOS_TOKEN_IDS =
            IntStream.range(0, 64).boxed().collect(Collectors.toSet());

    /** Batching changes probabilities by only about 1e-7, too little to alter any of the few tokens sampled here. */
    @ParameterizedTest
    @ValueSource(strings = {"raw_raw_gqa2", "softmoe_v3_senet"})
    void shouldGenerateTheSameCompletionsBatchedAndUnbatchedOnAnyThreads(String variant) {
        OnDevice.run(library -> {
            long openTensorsBefore = library.memory().openTensors();
            List<String> unbatched = generateCompletions(library, variant, Arithmetic.V1, 1);

            assertThat(unbatched)
                    .hasSize(12)
                    .anyMatch(answer -> answer.endsWith("true"))
                    .anyMatch(answer -> answer.endsWith("false"));
            for (int threads : new int[] {1, 2, 5}) {
                assertThat(generateCompletions(library, variant, Arithmetic.V2, threads))
                        .as("%d threads", threads)
                        .isEqualTo(unbatched);
            }
            assertThat(library.memory().openTensors()).isEqualTo(openTensorsBefore);
        });
    }

    /** The CPU decoder reads the layers' own embeddings in place, and equal weights are not packed again. */
    @Test
    void shouldNotReadTheBuffersOfEarlierWeights() {
        RunSetup setup =
                setup(SeparateDeviceMemoryTest.setup("raw_raw", TrainSpec.Precision.FP32), BlockModels.CARRIED.spec());
        List<Rollouts.Group> groups =
                List.of(new Rollouts.Group(new int[] {3, 4}, List.of(new Sampling(1, 0, 1, 1, 1)), 24));
        FlatVectors earlier = BlockModels.CARRIED.weights();
        OnDevice.run(library -> {
            try (SteelDecoder decoder = new SteelDecoder(library, earlier.table(), TrainSpec.Precision.FP32);
                    DeviceVectors first = decoder.bind(earlier);
                    DeviceVectors second = decoder.bind(BlockModels.CARRIED.weights());
                    Rollouts rollouts = new Rollouts(decoder, setup, 1)) {
                int[] expected = rollouts.generate(groups, first, Set.of(), () -> false)
                        .get(0)
                        .get(0)
                        .ids();
                earlier.buffers().forEach(buffer -> buffer.put(new byte[buffer.remaining()]));

                assertThat(rollouts.generate(groups, second, Set.of(), () -> false)
                                .get(0)
                                .get(0)
                                .ids())
                        .isEqualTo(expected);
            }
        });
    }

    private static RunSetup setup(RunSetup baseSetup, ModelSpec model) {
        ObjectiveSpec.Grpo grpo = new ObjectiveSpec.Grpo(
                4,
                20,
                MAX_NEW_TOKENS,
                1,
                1,
                0.2,
                0,
                0,
                true,
                ObjectiveSpec.Mean.TOKEN,
                "gsm8k",
                List.of(),
                false,
                false);
        return new RunSetup(baseSetup.run(), model, baseSetup.train(), 26, "", "", 1, 0, new ObjectiveSpec(40, grpo));
    }

    private static List<String> generateCompletions(
            KernelLibrary library, String variant, Arithmetic arithmetic, int threads) {
        RunSetup baseSetup = SeparateDeviceMemoryTest.setup(variant, TrainSpec.Precision.FP32);
        RunSetup setup = setup(baseSetup, baseSetup.model()).withArithmetic(arithmetic);
        List<Rollouts.Group> groups = IntStream.of(1, 20, 7)
                .mapToObj(length -> new Rollouts.Group(
                        IntStream.range(100, 100 + length).toArray(),
                        IntStream.range(0, 4)
                                .mapToObj(i -> new Sampling(1, 0, 1, 1, 10L * length + i))
                                .toList(),
                        MAX_NEW_TOKENS))
                .toList();
        ParameterTable table = ParameterTable.of(setup.model());
        try (SteelDecoder decoder = new SteelDecoder(library, table, TrainSpec.Precision.FP32, arithmetic);
                DeviceVectors weights = decoder.bind(FlatVectors.initial(table, 5));
                Rollouts rollouts = new Rollouts(decoder, setup, threads)) {
            try (DeviceVectors staleWeights = decoder.bind(FlatVectors.initial(table, 4))) {
                // the packed copy of these weights must not be reused
                rollouts.generate(groups, staleWeights, EOS_TOKEN_IDS, () -> false);
            }
            return rollouts.generate(groups, weights, EOS_TOKEN_IDS, () -> false).stream()
                    .flatMap(List::stream)
                    .map(answer -> Arrays.toString(answer.ids()) + answer.hasStopToken())
                    .toList();
        }
    }
}
