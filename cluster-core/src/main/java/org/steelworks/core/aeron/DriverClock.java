package org.steelworks.core.aeron;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.SystemEpochClock;
import org.agrona.concurrent.SystemNanoClock;

/**
 * The clock for liveness timeouts between a media driver and its clients: the wall-clock time at driver start plus the
 * monotonic time since. With the plain wall clock, a forward jump beyond the timeout would terminate them all. The
 * driver writes the offset between the two clocks to its folder, where clients read it.
 */
final class DriverClock implements EpochClock {
    private static final String FILE = "clock";

    private final NanoClock nanoClock;
    private final long offsetMs;

    private DriverClock(NanoClock nanoClock, long offsetMs) {
        this.nanoClock = nanoClock;
        this.offsetMs = offsetMs;
    }

    /** Creates the clock for a new driver, and writes its offset to {@code folder}. */
    static DriverClock start(Path folder, EpochClock wall, NanoClock nanoClock) throws IOException {
        DriverClock clock =
                new DriverClock(nanoClock, wall.time() - TimeUnit.NANOSECONDS.toMillis(nanoClock.nanoTime()));
        Files.writeString(folder.resolve(FILE), Long.toString(clock.offsetMs));
        return clock;
    }

    /**
     * Returns the clock for clients of the driver in {@code driverFolder}, or the wall clock if there is no offset
     * file.
     */
    static EpochClock of(Path driverFolder) {
        return of(driverFolder, SystemNanoClock.INSTANCE);
    }

    static EpochClock of(Path driverFolder, NanoClock nanoClock) {
        Path file = driverFolder.resolveSibling(FILE);
        try {
            return new DriverClock(nanoClock, Long.parseLong(Files.readString(file)));
        } catch (NoSuchFileException e) {
            return SystemEpochClock.INSTANCE;
        } catch (IOException | NumberFormatException e) {
            throw new DataPlaneLost(file + " cannot be read: is the node of this machine running?", e);
        }
    }

    @Override
    public long time() {
        return offsetMs + TimeUnit.NANOSECONDS.toMillis(nanoClock.nanoTime());
    }
}
