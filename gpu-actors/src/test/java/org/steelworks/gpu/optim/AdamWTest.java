package org.steelworks.gpu.optim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.nio.ByteBuffer;
import java.nio.FloatBuffer;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.fixture.OnDevice;

class AdamWTest {
    private static final int N = 1500;
    private static final TrainSpec.Optimizer OPTIMIZER =
            new TrainSpec.Optimizer(1e-3, 0.9, 0.95, 1e-8, 0.05, List.of(), 1);

    private final SplittableRandom random = new SplittableRandom(11);

    private ByteBuffer random(double low, double high) {
        ByteBuffer buffer = AlignedBuffers.allocate(DType.F32, N);
        FloatBuffer floats = buffer.asFloatBuffer();
        while (floats.hasRemaining()) {
            floats.put((float) random.nextDouble(low, high));
        }
        return buffer;
    }

    private static float[] floats(ByteBuffer buffer) {
        float[] values = new float[N];
        buffer.asFloatBuffer().get(values);
        return values;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldMatchTheFormulaForOneUpdate(boolean exact) {
        ByteBuffer weight = random(-1, 1);
        ByteBuffer gradient = random(-1, 1);
        ByteBuffer expAvg = random(-0.1, 0.1);
        ByteBuffer expAvgSq = random(0, 0.1);
        float[] w = floats(weight);
        float[] g = floats(gradient);
        float[] m = floats(expAvg);
        float[] v = floats(expAvgSq);
        double learningRate = 3e-4;
        float clipScale = 0.4f;
        int previousSteps = 7;
        OnDevice.run(library -> {
            try (HostUpdate update =
                    exact ? new ExactUpdate(library, OPTIMIZER) : new LibtorchUpdate(library, OPTIMIZER)) {
                for (UpdatePlan.Range range :
                        List.of(new UpdatePlan.Range(0, 1024, 0.05), new UpdatePlan.Range(1024, N - 1024, 0))) {
                    update.adamW(
                            new Optimizer.BucketState(weight, gradient, expAvg, expAvgSq, null),
                            range,
                            new Optimizer.Step(learningRate, clipScale, previousSteps));
                }
            }
        });
        assertThat(floats(gradient)).as("the gradient is only read").isEqualTo(g);
        for (int i = 0; i < N; i++) {
            double x = (double) g[i] * clipScale;
            double mean = 0.9 * m[i] + 0.1 * x;
            double variance = 0.95 * v[i] + 0.05 * x * x;
            double decayed = w[i] * (1 - learningRate * (i < 1024 ? 0.05 : 0));
            double expected = decayed
                    - learningRate
                            * mean
                            / (1 - Math.pow(0.9, 8))
                            / (Math.sqrt(variance / (1 - Math.pow(0.95, 8))) + 1e-8);
            // fp32 against fp64: two roundings of values below 1.
            assertThat((double) floats(expAvg)[i]).isCloseTo(mean, within(1e-7));
            assertThat((double) floats(expAvgSq)[i]).isCloseTo(variance, within(1e-7));
            assertThat((double) floats(weight)[i]).isCloseTo(expected, within(2e-7));
        }
    }
}
