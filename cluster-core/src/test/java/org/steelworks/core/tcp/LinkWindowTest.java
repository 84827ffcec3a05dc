package org.steelworks.core.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Sends steps over a model of a link, on which a connection carries at most 3 MiB of its 4 MiB in a round trip. */
class LinkWindowTest {
    private static final int MIB = 1 << 20;

    private final LinkWindow window = new LinkWindow(4 * MIB);
    private long nowNs;

    /** The link holds rate times round trip, and each connection is meant to carry 1 MiB of that. */
    @ParameterizedTest
    @CsvSource({"0.2, 3000, 0", "1.9, 3000, 0", "50, 10, 1", "50, 250, 13", "200, 112, 23", "200, 3000, 64"})
    void shouldGrowUntilTheNetworkLimitsTheRate(double roundTripMs, double linkMibPerSecond, int connections) {
        window.onRoundTrip((long) (roundTripMs * 1e6));
        for (int step = 0; step < 5; step++) {
            double mibPerSecond = Math.min(linkMibPerSecond, Math.max(1, window.connections()) * 3000 / roundTripMs);
            window.onBusy(nowNs);
            nowNs += (long) (256e9 / mibPerSecond);
            // All items end together, which must not look like a high rate.
            for (int item = 0; item < 64; item++) {
                window.onDelivered(4 * MIB, nowNs++);
            }
            nowNs += 10_000_000_000L;
        }

        assertThat(window.connections()).isEqualTo(connections);
    }

    @Test
    void shouldIgnoreRoundTripsThatAQueueHasLengthened() {
        assertThat(window.roundTripNs()).isZero();
        for (long ms : new long[] {90, 50, 400}) {
            window.onRoundTrip(ms * 1_000_000);
        }

        assertThat(window.roundTripNs()).isEqualTo(50_000_000);
    }
}
