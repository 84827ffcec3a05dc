package org.steelworks.gpu.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import java.nio.ByteBuffer;
import java.nio.FloatBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.spec.TrainSpec.Loss.Normalize;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.tensor.FlatVectors;

/** Checks the loss against its fp64 formula on the model's logits, and the gradient against finite differences. */
class LossOptionsTest {
    private static final int IGNORE_INDEX = 500;

    private final ParameterTable table = TinyModels.table("raw_raw");
    private final FlatVectors weights = TinyModels.weights("raw_raw");
    private final MicroBatch batch = TinyModels.batch("raw_raw");

    /** The loss options are exaggerated so that a wrong gradient term fails the finite-difference check. */
    @ParameterizedTest
    @CsvSource({
        "MICRO_BATCH, 0, 0, 1",
        "MICRO_BATCH, 0.5, 0, 1",
        "MICRO_BATCH, 0, 0.8, 1",
        "MICRO_BATCH, 0, 0, 0.5",
        "MICRO_BATCH, 0.4, 0.5, 0.7",
        "TOKEN, 0.4, 0.5, 0.7"
    })
    void lossMatchesTheFormulaAndGradientMatchesFiniteDifferences(
            Normalize normalize, double zLoss, double smoothing, double scale) {
        CausalLmLoss loss = new CausalLmLoss(IGNORE_INDEX, normalize, zLoss, smoothing, scale);
        OnDevice.run(library -> {
            try (SteelDecoder decoder = new SteelDecoder(library, table, TrainSpec.Precision.FP32)) {
                FlatVectors gradient = FlatVectors.zeros(table);
                double lossValue = lossValue(decoder, loss, gradient);
                double referenceLoss = referenceLoss(decoder, loss);
                // fp32 log-softmax over 512 logits against fp64: 85 terms near 7 with errors near 1e-6.
                assertThat(lossValue).isCloseTo(referenceLoss, within(2e-6 * Math.abs(referenceLoss)));
                checkFiniteDifferences(decoder, loss, gradient);
            }
        });
    }

    /**
     * Checks the gradient g of the LM head and of one layer by central differences: (L(w + h g) - L(w - h g)) / (2 h)
     * must equal |g|^2.
     */
    private void checkFiniteDifferences(SteelDecoder decoder, CausalLmLoss loss, FlatVectors gradient) {
        for (String name : new String[] {"lm_head.weight", "model.layers.1.self_attn.q_proj.weight"}) {
            FloatBuffer w = weights.bytes(table.find(name)).asFloatBuffer();
            FloatBuffer g = gradient.bytes(table.find(name)).asFloatBuffer();
            double gradSquaredNorm = 0;
            for (int i = 0; i < g.limit(); i++) {
                gradSquaredNorm += (double) g.get(i) * g.get(i);
            }
            double h = 0.02 / Math.sqrt(gradSquaredNorm);
            double directionalDerivative =
                    (perturbedLoss(decoder, loss, w, g, h) - perturbedLoss(decoder, loss, w, g, -h)) / (2 * h);
            // Central differences of a fp32 forward pass: curvature and rounding leave about three digits.
            assertThat(directionalDerivative / gradSquaredNorm).as(name).isCloseTo(1, within(5e-3));
        }
    }

    private double perturbedLoss(
            SteelDecoder decoder, CausalLmLoss loss, FloatBuffer w, FloatBuffer g, double stepSize) {
        float[] before = new float[w.limit()];
        w.get(0, before);
        for (int i = 0; i < before.length; i++) {
            w.put(i, (float) (before[i] + stepSize * g.get(i)));
        }
        double lossValue = lossValue(decoder, loss, FlatVectors.zeros(table));
        w.put(0, before);
        return lossValue;
    }

    private double lossValue(SteelDecoder decoder, CausalLmLoss loss, FlatVectors gradient) {
        return decoder.forwardBackward(batch, weights, loss, gradient, 0, SectionListener.NONE, () -> false)
                .value();
    }

    private double referenceLoss(SteelDecoder decoder, CausalLmLoss loss) {
        int vocabulary = table.spec().vocabSize();
        ByteBuffer out = AlignedBuffers.allocate(DType.F32, (long) batch.tokenCount() * vocabulary);
        try (DeviceVectors views = decoder.bind(weights)) {
            decoder.logits(batch, views, out, () -> false);
        }
        double sum = 0;
        int count = 0;
        for (int row = 0; row < batch.tokenCount(); row++) {
            int target = (int) batch.targets().getLong(row * Long.BYTES);
            if (target != IGNORE_INDEX) {
                sum += rowLoss(out.asFloatBuffer().slice(row * vocabulary, vocabulary), target, loss);
                count++;
            }
        }
        return loss.normalize() == Normalize.TOKEN ? sum : sum / count;
    }

    private static double rowLoss(FloatBuffer logits, int target, CausalLmLoss loss) {
        double sumExp = 0;
        double logitSum = 0;
        for (int i = 0; i < logits.limit(); i++) {
            double logit = logits.get(i) * loss.logitScale();
            sumExp += Math.exp(logit);
            logitSum += logit;
        }
        double lse = Math.log(sumExp);
        double nll = lse - logits.get(target) * loss.logitScale();
        double uniformLoss = lse - logitSum / logits.limit();
        return (1 - loss.labelSmoothing()) * nll + loss.labelSmoothing() * uniformLoss + loss.zLoss() * lse * lse;
    }

    @Test
    void lossWithoutGradientsIsTheSame() {
        CausalLmLoss loss = CausalLmLoss.plain(IGNORE_INDEX);
        OnDevice.run(library -> {
            try (SteelDecoder decoder = new SteelDecoder(library, table, TrainSpec.Precision.FP32);
                    DeviceVectors views = decoder.bind(weights)) {
                double trainingLoss = lossValue(decoder, loss, FlatVectors.zeros(table));
                assertThat(decoder.loss(batch, views, loss, () -> false).value())
                        .isEqualTo(trainingLoss);
            }
        });
    }

    @Test
    void rejectsInvalidOptions() {
        assertThatThrownBy(() -> new CausalLmLoss(0, Normalize.MICRO_BATCH, -1, 0, 1))
                .hasMessageContaining("z_loss -1.0");
        assertThatThrownBy(() -> new CausalLmLoss(0, Normalize.MICRO_BATCH, 0, 1, 1))
                .hasMessageContaining("label_smoothing 1.0");
        assertThatThrownBy(() -> new CausalLmLoss(0, Normalize.MICRO_BATCH, 0, 0, 0))
                .hasMessageContaining("logit_scale 0.0");
    }
}
