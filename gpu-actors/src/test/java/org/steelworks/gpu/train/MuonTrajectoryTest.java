package org.steelworks.gpu.train;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.id.RunId;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.MuonSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.GoldenFiles;
import org.steelworks.gpu.fixture.MuonSetups;
import org.steelworks.gpu.fixture.OnDevice;

/** Trains twenty steps like transformers with {@code torch.optim.Muon}. See {@code tools/make_muon_cases.py}. */
class MuonTrajectoryTest {
    private static final int LENGTH = 48;

    @Test
    void shouldFollowPyTorch() {
        assertFollowsPyTorchInFp32(TrainSpec.Device.CPU);
    }

    @Test
    void shouldKeepTheWeightsIfTheGradientIsNotFinite() {
        TrainSpec overflowing =
                MuonSetups.train(MuonSpec.DEFAULT, TrainSpec.Precision.FP32, TrainSpec.Device.CPU, 1e60);
        String name = "model.layers.0.mlp.up_proj.weight";
        float[] initial = GoldenFiles.floats(
                GoldenFiles.tensors("raw_raw/model.safetensors").get(name));
        train(overflowing.withSteps(1), (step, decision, memory) -> {
            assertThat(decision.apply()).isFalse();
            assertThat(GoldenFiles.floats(memory.computeWeights().tensors().get(name)))
                    .isEqualTo(initial);
        });
    }

    static void assertFollowsPyTorchInFp32(TrainSpec.Device device) {
        double[] losses = losses(device, TrainSpec.Precision.FP32);
        assertWithinBf16Rounding(losses);
        // The iteration magnifies fp32 rounding to 5e-5 of an update, and the updates lower the loss by 6.
        assertThat(losses).containsExactly(expected("fp32"), within(3e-4));
    }

    /** PyTorch's updates are rounded to bf16, by up to 2^-8, and they lower the loss by 6. */
    static void assertWithinBf16Rounding(double[] losses) {
        assertThat(losses).containsExactly(expected("bf16"), within(6.0 / 256));
    }

    private static double[] expected(String iterationType) {
        return GoldenFiles.doubles(
                GoldenFiles.json("trajectory/muon.json").get("losses").get(iterationType));
    }

    static double[] losses(TrainSpec.Device device, TrainSpec.Precision precision) {
        double[] losses = new double[MuonSetups.STEPS];
        train(
                MuonSetups.train(MuonSpec.DEFAULT, precision, device),
                (step, decision, memory) -> losses[step] = decision.loss());
        return losses;
    }

    private static void train(TrainSpec train, ReferenceRun.StepListener listener) {
        RunSetup setup = new RunSetup(new RunId("muon"), GoldenFiles.spec("raw_raw"), train, LENGTH, "", "", 1000, 0);
        int batch = train.globalBatch() * (LENGTH + 1);
        int[] tokens = IntStream.range(0, MuonSetups.STEPS * batch)
                .map(i -> (i % batch) * (i % batch) % 499)
                .toArray();
        OnDevice.run(library -> new ReferenceRun(setup, "raw_raw", tokens).train(library, listener));
    }
}
