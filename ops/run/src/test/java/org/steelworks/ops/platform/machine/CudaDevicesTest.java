package org.steelworks.ops.platform.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CudaDevicesTest {
    @TempDir
    private Path devDir;

    @Test
    void shouldAssignDevicesRoundRobin() throws IOException {
        for (String name : new String[] {"nvidia0", "nvidia1", "nvidiactl", "nvidia-uvm", "null"}) {
            Files.createFile(devDir.resolve(name));
        }

        CudaDevices devices = CudaDevices.of(null, devDir, devDir.resolve("gpus"));

        assertThat(devices.names()).containsExactly("0", "1");
        assertThat(devices.environment(0)).containsEntry("CUDA_VISIBLE_DEVICES", "0");
        assertThat(devices.environment(3)).containsEntry("CUDA_VISIBLE_DEVICES", "1");
        assertThat(devices.slotsOnDeviceOf(2, 3)).isEqualTo(2);
        assertThat(devices.slotsOnDeviceOf(1, 3)).isEqualTo(1);
    }

    @Test
    void shouldUseUuidsOnlyIfEveryGpuHasOne() throws IOException {
        Path gpus = devDir.resolve("gpus");
        for (int minor : new int[] {10, 2, 5}) {
            Files.writeString(
                    Files.createDirectories(gpus.resolve("0000:" + minor)).resolve("information"),
                    "Model: \t\t Some GPU\nGPU UUID: \t GPU-" + minor + "a-ff\nDevice Minor: \t " + minor + "\n");
        }
        Files.createFile(devDir.resolve("nvidia10"));
        Files.createFile(devDir.resolve("nvidia2"));

        assertThat(CudaDevices.of(null, devDir, gpus).names()).containsExactly("GPU-2a-ff", "GPU-10a-ff");
        Files.createFile(devDir.resolve("nvidia3"));
        assertThat(CudaDevices.of(null, devDir, gpus).names()).containsExactly("0", "1", "2");
    }

    @Test
    void shouldRespectCudaVisibleDevices() {
        CudaDevices devices = CudaDevices.of("3, GPU-5a", devDir, devDir.resolve("gpus"));

        assertThat(devices.environment(1)).containsEntry("CUDA_VISIBLE_DEVICES", "GPU-5a");
        assertThat(devices.environment(2)).containsEntry("CUDA_VISIBLE_DEVICES", "3");
    }

    @Test
    void shouldSetNoVariablesWithoutADevice() {
        assertThat(CudaDevices.of(null, devDir, devDir.resolve("gpus")).environment(0))
                .isEmpty();
        assertThat(CudaDevices.of("", devDir, devDir.resolve("gpus")).environment(0))
                .isEmpty();
    }

    @Test
    void shouldIdentifyAGpuOnlyForASlotThatIsAloneOnIt() {
        String first = "GPU-00000000-1111-2222-3333-444444444444";
        String second = "GPU-aaaaaaaa-1111-2222-3333-444444444444";
        CudaDevices devices = new CudaDevices(List.of(first, second));

        assertThat(devices.uuidOf(0, 2)).isEqualTo(first);
        assertThat(devices.uuidOf(1, 3)).isEqualTo(second);
        assertThat(devices.uuidOf(0, 3)).isEmpty();
        assertThat(devices.uuidOf(2, 3)).isEmpty();
        assertThat(List.of(devices.sharedUuidOf(0, 3), devices.sharedUuidOf(1, 3), devices.sharedUuidOf(2, 3)))
                .containsExactly(first, "", first);
        assertThat(new CudaDevices(List.of()).uuidOf(0, 1)).isEmpty();
    }
}
