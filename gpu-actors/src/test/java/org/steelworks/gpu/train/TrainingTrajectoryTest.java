package org.steelworks.gpu.train;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.FloatBuffer;
import java.util.Arrays;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.HostTensor;
import org.steelworks.gpu.fixture.GoldenFiles;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.state.RunMemory;

/**
 * Reproduces twenty steps of Steel-LLM's training loop with {@link TrainStep}, using a step's two micro-batches as two
 * leaves. The tolerances come from the goldens. The strict ones for final weights exclude tensors with near-zero
 * gradients, for which Adam turns rounding errors into updates as large as the learning rate.
 */
class TrainingTrajectoryTest {
    private final JsonNode golden = GoldenFiles.json("trajectory/trajectory.json");
    private final int[] tokens = Arrays.stream(GoldenFiles.longs(
                    GoldenFiles.tensors("trajectory/tokens.safetensors").get("tokens")))
            .mapToInt(Math::toIntExact)
            .toArray();

    @ParameterizedTest
    @ValueSource(strings = {"plain", "clipped"})
    void shouldMatchEveryStepOfSteelLlm(String run) {
        JsonNode expected = golden.get(run);
        JsonNode recipe = golden.get("recipe");
        double clip =
                expected.path("grad_clip").asDouble(recipe.get("grad_clip").asDouble());
        RunSetup setup = ReferenceRun.setup(recipe, clip, TrainSpec.Precision.FP32, "raw_raw");
        int lastStep = recipe.get("max_steps").asInt() - 1;

        OnDevice.run(library -> new ReferenceRun(setup, "raw_raw", tokens).train(library, (step, decision, memory) -> {
            checkStep(step, decision, memory, expected);
            if (step == lastStep && run.equals("plain")) {
                checkFinalWeights(memory, expected.get("tolerances"));
            }
        }));
    }

    private static void checkStep(int step, Decision decision, RunMemory memory, JsonNode expected) {
        JsonNode tolerances = expected.get("tolerances");
        assertThat(decision.learningRate())
                .isCloseTo(expected.get("step_lr").get(step).asDouble(), within(1e-15));
        assertThat(decision.loss())
                .as("loss of step " + step)
                .isCloseTo(
                        expected.get("step_loss").get(step).asDouble(),
                        within(tolerances.get("step_loss_abs").asDouble()));
        double norm = expected.get("step_grad_norm").get(step).asDouble();
        assertThat(Math.abs(decision.gradNorm() / norm - 1))
                .as("gradient norm of step " + step)
                .isLessThanOrEqualTo(tolerances.get("grad_norm_rel").asDouble());
        // Both norms are fp64 sums of fp32 values, so any difference comes from the training state and not from the
        // summation.
        assertThat(Math.sqrt(sumOfSquaredMoments(memory)))
                .isCloseTo(expected.get("step_exp_avg_l2").get(step).asDouble(), within(1e-5));
    }

    private static double sumOfSquaredMoments(RunMemory memory) {
        double sum = 0;
        for (int bucket = 0; bucket < memory.buckets().size(); bucket++) {
            FloatBuffer moments = memory.firstMoment(bucket).asFloatBuffer();
            while (moments.hasRemaining()) {
                double value = moments.get();
                sum += value * value;
            }
        }
        return sum;
    }

    private static void checkFinalWeights(RunMemory memory, JsonNode tolerances) {
        Map<String, HostTensor> golden = GoldenFiles.tensors("trajectory/final.safetensors");
        double[] allErrors = new double[3];
        double[] strictErrors = new double[3];
        for (Map.Entry<String, HostTensor> actual :
                memory.computeWeights().tensors().entrySet()) {
            float[] a = GoldenFiles.floats(actual.getValue());
            float[] b = GoldenFiles.floats(golden.get(actual.getKey()));
            boolean usesStrictTolerance = !actual.getKey().equals("model.embed_tokens.weight")
                    && !actual.getKey().endsWith("k_proj.bias");
            for (int i = 0; i < a.length; i++) {
                accumulate(allErrors, a[i], b[i]);
                if (usesStrictTolerance) {
                    accumulate(strictErrors, a[i], b[i]);
                }
            }
        }
        assertThat(Math.sqrt(strictErrors[0] / strictErrors[1]))
                .isLessThanOrEqualTo(tolerances.get("core_final_weight_rel_l2").asDouble());
        assertThat(strictErrors[2])
                .isLessThanOrEqualTo(tolerances.get("core_final_weight_max_abs").asDouble());
        assertThat(Math.sqrt(allErrors[0] / allErrors[1]))
                .isLessThanOrEqualTo(tolerances.get("final_weight_rel_l2").asDouble());
        assertThat(allErrors[2])
                .isLessThanOrEqualTo(tolerances.get("final_weight_max_abs").asDouble());
    }

    /** Updates {@code sums}: [sum of squared errors, sum of squared golden values, maximum absolute error]. */
    private static void accumulate(double[] sums, double actual, double golden) {
        double difference = actual - golden;
        sums[0] += difference * difference;
        sums[1] += golden * golden;
        sums[2] = Math.max(sums[2], Math.abs(difference));
    }
}
