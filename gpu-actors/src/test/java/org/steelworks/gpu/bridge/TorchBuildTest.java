package org.steelworks.gpu.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The expected values follow NVIDIA's rules of compatibility for drivers, machine code and PTX. */
class TorchBuildTest {
    @ParameterizedTest
    @CsvSource({
        "2.11.0+cu130, 13.0,",
        "2.11.0a0+git1234abc, 12.6,",
        "2.100.1, 13.2,",
        "3.0.0.dev20280101, 13.4,",
        "2.10.0+cu128, 12.8, is older than 2.11",
        "2.7.1, 12.6, is older than 2.11",
        "1.13.1, 11.7, is older than 2.11",
        "unknown, 13.0, is older than 2.11",
        "2.12.0+cpu, '', was built without CUDA",
        "2.12.0+cu118, 11.8, is not for CUDA 12 or 13",
        "2.30.0, 14.0, is not for CUDA 12 or 13"
    })
    void supportsEveryReleaseFromTheOldestForTwoVersionsOfCuda(String version, String cuda, String reason) {
        assertThat(new TorchBuild(version, "", cuda, List.of()).whyUnsupported().orElse(null))
                .isEqualTo(reason);
    }

    @ParameterizedTest
    @CsvSource({
        "sm_75 sm_80 sm_86 sm_90, 89, true",
        "sm_75 sm_80 sm_86 sm_90, 70, false",
        "sm_75 sm_80 sm_86 sm_90, 120, false",
        "sm_86, 80, false",
        "sm_90 compute_90, 120, true",
        "compute_90, 89, false",
        "sm_100a, 100, true",
        "sm_100a, 103, false",
        "sm_100f, 103, true"
    })
    void runsOnTheCardsThatItHasCodeFor(String architectures, int capability, boolean runs) {
        TorchBuild build = new TorchBuild("2.11.0", "", "13.0", List.of(architectures.split(" ")));

        assertThat(build.whyNotOn("the card", capability, "13.0").isEmpty()).isEqualTo(runs);
    }

    @Test
    void needsOnlyADriverOfItsMajorVersion() {
        TorchBuild build = new TorchBuild("2.16.0+cu132", "", "13.2", List.of());

        assertThat(build.whyNotOn("H200", 90, "13.0")).isEmpty();
        assertThat(build.whyNotOn("H200", 90, "12.8").orElseThrow())
                .contains("only CUDA 12.8", "PyTorch 2.16.0 for CUDA 13.2", "driver 580", "a PyTorch for CUDA 12");
        assertThat(build.whyNotOn("T4", 75, "11.8").orElseThrow()).endsWith("driver 580 or newer");
        assertThat(new TorchBuild("2.11.0", "", "12.8", List.of())
                        .whyNotOn("T4", 75, "11.8")
                        .orElseThrow())
                .endsWith("driver 525 or newer");
    }
}
