package org.steelworks.ops.platform.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LinkRateTest {
    @ParameterizedTest
    @CsvSource({
        "1Gbit, 1000000000, 1Gbit",
        "25 Gbit/s, 25000000000, 25Gbit",
        "2.5gbps, 2500000000, 2.5Gbit",
        "400Mb/s, 400000000, 400Mbit",
        "1000mbits, 1000000000, 1Gbit",
        "9kbit, 9000, 9kbit"
    })
    void shouldParseCommonRateNotations(String text, long bitsPerSecond, String canonicalText) {
        LinkRate rate = LinkRate.of(text);

        assertThat(rate.bitsPerSecond()).isEqualTo(bitsPerSecond);
        assertThat(rate).hasToString(canonicalText);
        assertThat(LinkRate.of(canonicalText)).isEqualTo(rate);
    }

    @Test
    void shouldConvertBitsToBytes() {
        assertThat(LinkRate.of("1Gbit").bytesPerSecond()).isEqualTo(125e6);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "fast", "0Mbit", "-1Mbit", "100", "10 GB", "1Mbit; reboot"})
    void shouldShowTheExpectedFormatForAnInvalidRate(String text) {
        assertThatThrownBy(() -> LinkRate.of(text)).hasMessageContaining("write it like 10Gbit");
    }
}
