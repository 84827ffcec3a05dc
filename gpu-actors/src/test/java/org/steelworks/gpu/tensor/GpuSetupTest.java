package org.steelworks.gpu.tensor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.gpu.tensor.GpuSetup.State;

class GpuSetupTest {
    @Test
    void shouldIncludeTheRemedyInTheNotice() {
        assertThat(notice(new GpuSetup(State.NOT_INSTALLED, 1, "T4", "")))
                .contains("T4", "steel gpu install, then add --device cuda");
        assertThat(notice(new GpuSetup(State.READY, 1, "H800", ""))).endsWith("GPU, add --device cuda");
        assertThat(notice(GpuSetup.withoutDriver("no driver", true))).contains("no driver", "install NVIDIA's driver");
        assertThat(notice(GpuSetup.withoutDriver("no driver", false))).isEmpty();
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
