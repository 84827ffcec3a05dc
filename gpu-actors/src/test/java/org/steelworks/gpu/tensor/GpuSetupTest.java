package org.steelworks.gpu.tensor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.gpu.tensor.GpuSetup.Build;

class GpuSetupTest {
    @Test
    void shouldIncludeTheRemedyInTheNotice() {
        assertThat(notice(GpuSetup.of(1, "T4", 75, "12.0", Build.NONE)))
                .contains("T4", "steel gpu install, then add --device cuda");
        assertThat(notice(GpuSetup.of(1, "H800", 90, "13.0", Build.INSTALLED))).endsWith("GPU, add --device cuda");
        assertThat(notice(GpuSetup.of(1, "T4", 75, "11.8", Build.INSTALLED))).contains("CUDA 11.8", "driver 525");
        assertThat(notice(GpuSetup.withoutDriver("no driver", true))).contains("no driver", "driver 525");
        assertThat(notice(GpuSetup.withoutDriver("no driver", false))).isEmpty();
    }

    @Test
    void aCardUsesTheFirstInstalledBuildThatSupportsIt(@TempDir Path root) throws IOException {
        install(root, CudaBuild.CU128);
        assertThat(buildOf(root, 70)).isEmpty();
        assertThat(buildOf(root, 90)).contains(CudaBuild.CU128);
        install(root, CudaBuild.CU126);
        assertThat(buildOf(root, 90)).contains(CudaBuild.CU126);
        assertThat(buildOf(root, 100)).contains(CudaBuild.CU128);
        assertThat(buildOf(root, 120)).contains(CudaBuild.CU128);
    }

    private static void install(Path root, CudaBuild build) throws IOException {
        Files.createFile(Files.createDirectories(new CudaInstallation(root, build).libtorch())
                .resolve("libtorch_cuda.so"));
    }

    private static Optional<CudaBuild> buildOf(Path root, int capability) {
        return CudaInstallation.forCard(root, capability).map(CudaInstallation::build);
    }

    @Test
    void aBlackwellCardIsUsable() {
        assertThat(GpuSetup.of(1, "RTX 5090", 120, "12.8", Build.NONE).problem())
                .contains("steel gpu install");
        assertThat(GpuSetup.of(1, "RTX 5090", 120, "12.8", Build.INSTALLED).ready())
                .isTrue();
        assertThat(GpuSetup.of(1, "RTX 5090", 120, "12.8", Build.MANUAL).ready())
                .isTrue();
    }

    @Test
    void detectsAGpuOnThePciBusWithoutADriver(@TempDir Path folder) throws IOException {
        Path device = Files.createDirectory(folder.resolve("0000:01:00.0"));
        Files.writeString(device.resolve("vendor"), "0x10de\n");
        Files.writeString(device.resolve("class"), "0x040300\n");
        assertThat(new PciDevices(folder).hasNvidiaGpu()).as("an audio device").isFalse();
        Files.writeString(device.resolve("class"), "0x030200\n");
        assertThat(new PciDevices(folder).hasNvidiaGpu()).isTrue();
    }

    private static String notice(GpuSetup setup) {
        return setup.cpuNotice("add --device cuda").orElse("");
    }
}
