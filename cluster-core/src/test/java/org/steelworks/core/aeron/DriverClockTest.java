package org.steelworks.core.aeron;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.agrona.concurrent.EpochClock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.testkit.Faults;
import org.steelworks.core.testkit.ManualClock;

/**
 * Tests that {@link DriverClock} ignores wall-clock jumps, which would cause liveness timeouts in the media driver or
 * its clients (fault 61).
 */
@Faults(61)
class DriverClockTest {
    private static final long HOUR_MS = TimeUnit.HOURS.toMillis(1);

    @TempDir
    Path folder;

    @Test
    void shouldIgnoreWallClockJumps() throws Exception {
        ManualClock wall = new ManualClock(TimeUnit.DAYS.toNanos(20_000));
        ManualClock monotonic = new ManualClock(TimeUnit.MINUTES.toNanos(5));
        EpochClock driver = DriverClock.start(folder, wall, monotonic);
        long started = wall.time();
        assertThat(driver.time()).isEqualTo(started);

        for (long jump : new long[] {HOUR_MS, -2 * HOUR_MS}) {
            wall.advance(jump, TimeUnit.MILLISECONDS);
            monotonic.advance(1, TimeUnit.SECONDS);
            EpochClock client = DriverClock.of(folder.resolve("aeron"), monotonic);
            assertThat(client.time()).isEqualTo(driver.time());
        }
        assertThat(driver.time()).isEqualTo(started + 2_000);
    }

    @Test
    void shouldBeUsedByARealDriver() throws Exception {
        AeronSettings settings = TestPeer.settings(folder);
        try (MediaDriverOwner driver = MediaDriverOwner.start(settings, "clock", 0)) {
            assertThat(Files.exists(driver.driverFolder().resolveSibling("clock")))
                    .isTrue();
            assertThat(DriverClock.of(driver.driverFolder())).isInstanceOf(DriverClock.class);
        }
    }
}
