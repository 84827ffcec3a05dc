package org.steelworks.gpu.model;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.steelworks.gpu.fixture.WholeResults.assertClose;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.gpu.fixture.BlockModels;
import org.steelworks.gpu.fixture.BoundModel;
import org.steelworks.gpu.fixture.EditedKernels;
import org.steelworks.gpu.fixture.Examples;
import org.steelworks.gpu.fixture.LayerModels;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.PlainModel;
import org.steelworks.gpu.fixture.WholeResults;
import org.steelworks.gpu.kernel.KernelLibrary;

/** A producer that misses its readers' gradient still has the right logits. Only its gradients reveal the fault. */
class CarriedTensorsTest {
    private static final ModelSpec SPEC = BlockModels.CARRIED.spec();
    private static final int[] EXAMPLE = Examples.of(LayerModels.tokens(1, 3), LayerModels.tokens(2, 20));

    @ParameterizedTest
    @CsvSource({
        "without_carried, carried_grad.add_(, model.layers.0.self_attn.v_proj.weight",
        "without_carried, carried_grad.add_(, model.layers.1.self_attn.k_proj.weight",
        "layer_input_backward, .add_(, model.per_layer_model_projection.weight"
    })
    void shouldNeedTheGradientOfEveryReader(String kernel, String addition, String producer) {
        PlainModel plain = PlainModel.of(SPEC);
        plain.backward(plain.logProb(EXAMPLE).times(-1));
        Map<String, double[]> expected = plain.gradients();
        MicroBatch batch = MicroBatch.ofRows(EXAMPLE, 1);

        OnDevice.run(library -> {
            try (BoundModel model = BoundModel.of(library, SPEC)) {
                assertClose("kept activations", model.gradients(0, batch), expected);
                assertClose("recomputed", model.gradients(SPEC.layers(), batch), expected);
            }
            try (KernelLibrary dropping = new EditedKernels()
                            .replace(kernel, addition, addition + "0.0 * ")
                            .open();
                    BoundModel model = BoundModel.of(dropping, SPEC)) {
                assertClose("logits", model.logits(batch), WholeResults.flat(plain.logits(EXAMPLE)));
                double[] dropped = model.gradients(0, batch).get(producer);
                // The tolerance is a hundred times that of the correct gradients.
                assertThatThrownBy(() -> assertClose(producer, dropped, expected.get(producer), 0.05))
                        .isInstanceOf(AssertionError.class)
                        .hasMessageContaining("less than or equal to");
            }
        });
    }
}
