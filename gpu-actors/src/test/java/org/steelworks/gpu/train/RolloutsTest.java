package org.steelworks.gpu.train;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.tensor.FlatVectors;

class RolloutsTest {
    private static final int NEW_TOKENS = 6;

    /** An eighth of the vocabulary counts as EOS, so that completions finish at different lengths. */
    private static final Set<Integer> ENDS = IntStream.range(0, 64).boxed().collect(Collectors.toSet());

    /** Batching changes probabilities by only about 1e-7, too little to alter any of the few tokens sampled here. */
    @ParameterizedTest
    @ValueSource(strings = {"raw_raw_gqa2", "softmoe_v3_senet"})
    void oneBatchGivesTheAnswersOfSeparatePrompts(String variant) {
        OnDevice.run(library -> {
            long open = library.memory().openTensors();
            List<String> separate = answers(library, variant, Arithmetic.V1);

            assertThat(separate)
                    .hasSize(12)
                    .anyMatch(answer -> answer.endsWith("true"))
                    .anyMatch(answer -> answer.endsWith("false"));
            assertThat(answers(library, variant, Arithmetic.V2)).isEqualTo(separate);
            assertThat(library.memory().openTensors()).isEqualTo(open);
        });
    }

    private static List<String> answers(KernelLibrary library, String variant, Arithmetic arithmetic) {
        RunSetup plain = ApartDeviceTest.setup(variant, TrainSpec.Precision.FP32);
        ObjectiveSpec.Grpo grpo = new ObjectiveSpec.Grpo(
                4, 20, NEW_TOKENS, 1, 1, 0.2, 0, 0, true, ObjectiveSpec.Mean.TOKEN, "gsm8k", List.of(), false, false);
        RunSetup setup = new RunSetup(
                        plain.run(), plain.model(), plain.train(), 26, "", "", 1, 0, new ObjectiveSpec(40, grpo))
                .withArithmetic(arithmetic);
        List<Rollouts.Group> groups = IntStream.of(1, 20, 7)
                .mapToObj(length -> new Rollouts.Group(
                        IntStream.range(100, 100 + length).toArray(),
                        IntStream.range(0, 4)
                                .mapToObj(i -> new Sampling(1, 0, 1, 1, 10L * length + i))
                                .toList()))
                .toList();
        ParameterTable table = ParameterTable.of(setup.model());
        try (SteelDecoder decoder = new SteelDecoder(library, table, TrainSpec.Precision.FP32, arithmetic);
                DeviceVectors weights = decoder.bind(FlatVectors.initial(table, 5));
                Rollouts rollouts = new Rollouts(decoder, setup, 1)) {
            try (DeviceVectors earlier = decoder.bind(FlatVectors.initial(table, 4))) {
                // the packed copy of these weights must not be reused
                rollouts.generate(groups, earlier, ENDS, () -> false);
            }
            return rollouts.generate(groups, weights, ENDS, () -> false).stream()
                    .flatMap(List::stream)
                    .map(answer -> Arrays.toString(answer.ids()) + answer.hasStopToken())
                    .toList();
        }
    }
}
