package org.steelworks.core.aeron;

import io.aeron.driver.status.SystemCounterDescriptor;
import java.util.concurrent.TimeUnit;
import org.agrona.concurrent.status.CountersReader;

/**
 * Detects that the media driver cannot create streams because shared memory is full. The driver does not report a
 * refused incoming stream to clients, so this checks its error counter and the free space. Not thread-safe.
 */
final class SharedMemoryMonitor {
    private static final long CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long MIB = 1L << 20;

    private final DataPlaneContext context;
    private final CountersReader counters;
    private long errors;
    private long lastCheckNs;
    private String shortage = "";

    SharedMemoryMonitor(DataPlaneContext context, CountersReader counters) {
        this.context = context;
        this.counters = counters;
        this.errors = errors();
        this.lastCheckNs = context.nanoClock().nanoTime();
    }

    private long errors() {
        return counters.getCounterValue(SystemCounterDescriptor.ERRORS.id());
    }

    /**
     * Returns a description of the shortage and its remedy, or an empty string. A shortage is reported from the time of
     * a driver error until there is space for one more stream.
     */
    String shortage() {
        long nowNs = context.nanoClock().nanoTime();
        if (nowNs - lastCheckNs < CHECK_INTERVAL_NS) {
            return shortage;
        }
        lastCheckNs = nowNs;
        long previousErrors = errors;
        errors = errors();
        if (errors > previousErrors || !shortage.isEmpty()) {
            long free = context.driverFolder().toFile().getUsableSpace();
            long streamBytes = StreamPlan.largestLogBytes(context.settings());
            shortage = free > streamBytes
                    ? ""
                    : context.settings().folder() + " of " + context.inbox().machine() + " is full (" + free / MIB
                            + " MiB free, and each further stream needs " + (streamBytes + MIB - 1) / MIB
                            + " MiB): enlarge it (containers: --shm-size), or lower steel.aeron.ipc-term and udp-term"
                            + " or the number of workers";
        }
        return shortage;
    }
}
