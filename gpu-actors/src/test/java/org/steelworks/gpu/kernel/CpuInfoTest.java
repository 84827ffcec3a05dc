package org.steelworks.gpu.kernel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CpuInfoTest {
    private static CpuInfo arm(String features, String... partOfEachCore) {
        return new CpuInfo(
                "aarch64",
                Stream.of(partOfEachCore)
                        .flatMap(part -> Stream.of(
                                "Features\t: " + features,
                                "CPU implementer\t: 0x41",
                                "CPU architecture: 8",
                                "CPU part\t: " + part,
                                ""))
                        .toList());
    }

    @Test
    void shouldKeepTheReleasedItemsOnX86() {
        CpuInfo cpu = new CpuInfo(
                "amd64",
                List.of(
                        "vendor_id\t: AuthenticAMD",
                        "cpu family\t: 25",
                        "model\t\t: 17",
                        "model name\t: AMD EPYC",
                        "flags\t\t: fpu sse2 ssse3 fma smep sme avx2 avx512_bf16"));

        assertThat(cpu.fingerprintItems())
                .containsExactly(
                        entry("cpu.vendor", "AuthenticAMD"),
                        entry("cpu.family", "25"),
                        entry("cpu.model", "17"),
                        entry("cpu.vector", "avx2 avx512_bf16 fma sse2"));
        assertThat(cpu.hasBf16()).isTrue();
        assertThat(cpu.name()).isEqualTo("AMD EPYC");
        assertThat(new CpuInfo("amd64", List.of()).fingerprintItems().values())
                .containsExactly("unknown", "unknown", "unknown", "");
    }

    @Test
    void shouldIdentifyAnArmCpuByImplementerPartAndVectorFeatures() {
        CpuInfo cpu = arm("fp asimd evtstrm aes sve ssbs paca i8mm bf16 rng", "0xd40");

        assertThat(cpu.fingerprintItems())
                .containsExactly(
                        entry("cpu.vendor", "0x41"),
                        entry("cpu.family", "aarch64"),
                        entry("cpu.model", "0xd40"),
                        entry("cpu.vector", "asimd bf16 i8mm sve"));
        assertThat(cpu.hasBf16()).isTrue();
        assertThat(arm("fp asimd asimdhp", "0xd0c").hasBf16()).isFalse();
    }

    @Test
    void shouldNameEveryKindOfCoreButNotTheirNumberOrOrder() {
        assertThat(arm("asimd", "0xd0b", "0xd05", "0xd05").fingerprintItems())
                .containsEntry("cpu.model", "0xd05+0xd0b");
    }
}
