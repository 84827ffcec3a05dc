package org.steelworks.gpu.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import java.nio.FloatBuffer;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.kernel.source.KernelSource;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.tensor.Placement;

class MaskedLogitsTest {
    /** The two LM head implementations sum the same fp32 terms in different orders, and the gradients are below 10. */
    private static final float TOLERANCE = 1e-5f;

    @ParameterizedTest
    @ValueSource(strings = {"raw_raw", "softmoe_v3_senet"})
    void shouldGatherTargetRowsInV3AndMatchTheV1Gradient(String variant) {
        OnDevice.run(library -> {
            Map<String, String> kernels = library.source().kernels();
            kernels.remove("take_rows");
            try (KernelLibrary libraryWithoutGather = KernelLibrary.open(Placement.HOST, KernelSource.of(kernels))) {
                assertThat(gradient(library, variant, Arithmetic.V3))
                        .containsExactly(gradient(libraryWithoutGather, variant, Arithmetic.V1), within(TOLERANCE));
                assertThatThrownBy(() -> gradient(libraryWithoutGather, variant, Arithmetic.V3))
                        .hasMessageContaining("take_rows");
            }
        });
    }

    private static float[] gradient(KernelLibrary library, String variant, Arithmetic arithmetic) {
        int[] tokens = IntStream.range(0, 32)
                .map(i -> i % 16 < 6 ? MarkedToken.context(i) : MarkedToken.target(i))
                .toArray();
        FlatVectors weights = TinyModels.weights(variant);
        FlatVectors gradient = FlatVectors.zeros(weights.table());
        try (SteelDecoder decoder = new SteelDecoder(library, weights.table(), TrainSpec.Precision.FP32, arithmetic)) {
            decoder.forwardBackward(
                    MicroBatch.ofRows(tokens, 2),
                    weights,
                    CausalLmLoss.plain(MicroBatch.IGNORE_INDEX),
                    gradient,
                    0,
                    SectionListener.NONE,
                    () -> false);
        }
        FloatBuffer flatGradient = FloatBuffer.allocate((int) weights.table().elements());
        weights.table()
                .pieces()
                .forEach(piece -> flatGradient.put(gradient.bytes(piece).asFloatBuffer()));
        return flatGradient.array();
    }
}
