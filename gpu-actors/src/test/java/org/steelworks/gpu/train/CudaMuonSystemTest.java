package org.steelworks.gpu.train;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.MuonSetups;
import org.steelworks.gpu.fixture.StandIn;

/** Compares Muon on a GPU with {@code torch.optim.Muon}. */
@Tag("cuda")
class CudaMuonSystemTest {
    /** The bf16 size of the matrices in three layers of width 64, with a feed-forward width of 18. */
    private static final double MATRIX_BYTES = 3 * (4 * 64 * 64 + 3 * 18 * 64) * Short.BYTES;

    @Test
    void shouldFollowPyTorchInFp32() {
        MuonTrajectoryTest.assertFollowsPyTorchInFp32(TrainSpec.Device.CUDA);
    }

    @Test
    void shouldIterateOnTheDeviceInBf16() {
        StandIn.checkCounts(
                () -> MuonTrajectoryTest.assertWithinBf16Rounding(
                        MuonTrajectoryTest.losses(TrainSpec.Device.CUDA, TrainSpec.Precision.BF16_MIXED)),
                counts -> assertThat(counts.get("pageable bytes down"))
                        .as("each update comes from the device")
                        .isGreaterThanOrEqualTo(MuonSetups.STEPS * MATRIX_BYTES));
    }
}
