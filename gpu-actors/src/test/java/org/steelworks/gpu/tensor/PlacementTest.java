package org.steelworks.gpu.tensor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.kernel.HostCopy;

class PlacementTest {
    private final ByteBuffer host = AlignedBuffers.allocate(DType.F32, 3);

    private float[] deviceValuesAfterHostWrite(Placement placement) {
        float[][] result = new float[1][];
        OnDevice.run(placement, library -> {
            host.asFloatBuffer().put(new float[] {1, 2, 3});
            try (DeviceTensor input = library.toDevice(host, DType.F32, 3)) {
                host.asFloatBuffer().put(new float[] {4, 5, 6});
                result[0] = HostCopy.floats(library, input);
            }
        });
        return result[0];
    }

    @Test
    void shouldViewSharedHostMemory() {
        assertThat(deviceValuesAfterHostWrite(Placement.HOST)).containsExactly(4, 5, 6);
    }

    @Test
    void shouldCopyToSeparateDeviceMemory() {
        assertThat(deviceValuesAfterHostWrite(Placement.HOST_APART)).containsExactly(1, 2, 3);
    }

    @Test
    void shouldReportACpuOnlyBuild() {
        assertThatThrownBy(() -> OnDevice.run(Placement.CUDA, library -> {}))
                .isInstanceOf(DeviceMissingException.class)
                .hasMessageContaining("is a CPU-only build")
                .hasMessageContaining("steel doctor");
    }

    @Test
    void shouldPinMemoryOnlyForCuda() {
        try (PinnedMemory pinnedMemory = PinnedMemory.of(Placement.HOST_APART)) {
            pinnedMemory.pin(host);

            assertThat(pinnedMemory.pinning(BufferSource.PRIVATE)).isSameAs(BufferSource.PRIVATE);
        }
    }

    @Test
    void shouldContinueUnpinnedWithoutADriver() {
        try (PinnedMemory pinnedMemory = PinnedMemory.of(Placement.CUDA)) {
            ByteBuffer buffer = pinnedMemory.pinning(BufferSource.PRIVATE).allocate(64);

            assertThat(buffer.remaining()).isEqualTo(64);
        }
    }
}
