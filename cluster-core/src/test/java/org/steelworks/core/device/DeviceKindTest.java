package org.steelworks.core.device;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DeviceKindTest {
    private static final DeviceKind CPU = new DeviceKind(
            Map.of("cpu.vendor", "GenuineIntel", "cpu.family", "6", "cpu.model", "85", "cpu.vector", "avx512"));
    private static final DeviceKind A100 =
            new DeviceKind(Map.of("device", "cuda", "cuda.device", "A100", "cuda.multiprocessors", "108"));

    @Test
    void shouldTakeOnlyTheHardwareOfAFingerprint() {
        DeviceKind other = new DeviceKind(Map.of("kernels", "k1", "device", "cpu", DeviceKind.CPU_NAME, "Xeon"));
        DeviceKind card = new DeviceKind(Map.of("cuda.device", "A100", "cuda.multiprocessors", "108"));

        assertThat(DeviceKind.of(CPU.with(other).items())).isEqualTo(CPU);
        assertThat(DeviceKind.of(CPU.with(other).with(card).items())).isEqualTo(CPU.with(A100));
        assertThat(DeviceKind.ofGpu("A100", 108)).isEqualTo(A100);
    }

    @Test
    void shouldSplitIntoItsCpuAndItsGpu() {
        DeviceKind both = CPU.with(A100);

        assertThat(List.of(both.cpu(), both.gpu())).containsExactly(CPU, A100);
        assertThat(List.of(both.hasGpu(), DeviceKind.ANY_GPU.hasGpu(), CPU.hasGpu()))
                .containsExactly(true, true, false);
    }

    @Test
    void shouldPreferTheItemsThatItIsCombinedWith() {
        assertThat(A100.with(DeviceKind.ofGpu("H100", 132))).isEqualTo(DeviceKind.ofGpu("H100", 132));
    }

    @Test
    void shouldIncludeOnlySlotsThatHaveAllItsItems() {
        assertThat(A100.includes(CPU.with(A100))).isTrue();
        assertThat(DeviceKind.ANY.includes(CPU)).isTrue();
        assertThat(A100.includes(DeviceKind.ANY_GPU)).isFalse();
        assertThat(A100.includes(DeviceKind.ofGpu("A100", 56))).isFalse();
    }

    @Test
    void shouldExcludeOnlyAKindThatContradictsIt() {
        assertThat(A100.excludes(DeviceKind.ofGpu("A100", 56))).isTrue();
        assertThat(A100.excludes(DeviceKind.ANY_GPU)).isFalse();
        assertThat(A100.excludes(CPU)).isFalse();
    }

    @Test
    void shouldNameItsHardware() {
        assertThat(List.of(A100.gpuName(), A100.longGpuName(), DeviceKind.ANY_GPU.gpuName()))
                .containsExactly("A100", "A100 (108 SMs)", "GPU");
        assertThat(CPU.cpuName()).isEqualTo("CPU GenuineIntel 6/85");
        assertThat(CPU.with(new DeviceKind(Map.of(DeviceKind.CPU_NAME, "Xeon"))).cpuName())
                .isEqualTo("Xeon");
    }
}
