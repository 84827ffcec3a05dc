package org.steelworks.core.step;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ResendTimerTest {
    private static final long MS = 1_000_000;

    private long roundTripNs;
    private final ResendTimer timer = new ResendTimer(() -> roundTripNs);

    @ParameterizedTest
    @CsvSource({"50, 100", "200, 250", "5000, 400"})
    void shouldAlsoWaitForARoundTripUpTo400Ms(long roundTripMs, long waitMs) {
        roundTripNs = roundTripMs * MS;
        timer.reset(0);

        assertThat(timer.isDue(waitMs * MS - 1)).isFalse();
        assertThat(timer.isDue(waitMs * MS)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"0, 50", "1, 100", "2, 200", "3, 400", "4, 400", "9, 400"})
    void shouldDoubleTheDelayAfterEachRequestUpTo400Ms(int requests, long waitMs) {
        timer.reset(0);
        long now = 7 * MS;
        for (int request = 0; request < requests; request++) {
            timer.onRequestSent(now);
        }
        long since = requests == 0 ? 0 : now;

        assertThat(timer.isDue(since + waitMs * MS - 1)).isFalse();
        assertThat(timer.isDue(since + waitMs * MS)).isTrue();
    }

    @Test
    void shouldResetTheDelayOnProgress() {
        timer.reset(0);
        timer.onRequestSent(50 * MS);
        timer.onRequestSent(150 * MS);
        timer.onProgress(160 * MS);

        assertThat(timer.isDue(209 * MS)).isFalse();
        assertThat(timer.isDue(210 * MS)).isTrue();
    }
}
