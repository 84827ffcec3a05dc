package org.steelworks.gpu.tensor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the choices that depend on a machine which no test has. */
class FirstContactTest {
    @ParameterizedTest
    @CsvSource({"103, 100", "101, 101", "100, 100", "89, 89", "88, 86", "121, 120"})
    void shouldGiveCodeForTegraOnlyToTegra(int capability, int architecture) {
        // NVRTC 12.8 knows these.
        List<Integer> known = List.of(70, 72, 75, 80, 86, 87, 89, 90, 100, 101, 120);

        assertThat(Nvrtc.architecture(known, capability)).contains(architecture);
    }

    @ParameterizedTest
    @CsvSource({
        "'', 6.8.0-45-generic, true",
        "off, 6.8.0-45-generic, false",
        "'', 5.15.167.4-microsoft-standard-WSL2, false",
        "on, 5.15.167.4-microsoft-standard-WSL2, true"
    })
    void shouldPinNothingOnWslUnlessAsked(String setting, String kernel, boolean pins) {
        assertThat(PinnedMemory.whyOff(setting, kernel).isEmpty()).isEqualTo(pins);
    }

    @Test
    void shouldRefuseAnUnknownSettingForPinning() {
        assertThatThrownBy(() -> PinnedMemory.whyOff("0", "6.8.0")).hasMessageContaining("must be on or off");
    }
}
