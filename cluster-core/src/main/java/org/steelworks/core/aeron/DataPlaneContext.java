package org.steelworks.core.aeron;

import java.nio.file.Path;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.NanoClock;

/**
 * The settings and dependencies of a data plane.
 *
 * @param settings this process's Aeron settings
 * @param driverFolder the local node's {@link MediaDriverOwner#driverFolder()}
 * @param inbox this process's receive address; UDP port 0 lets the kernel choose
 * @param sink receives incoming items
 * @param faults {@link LinkFaults#NONE} in production
 * @param nanoClock the clock for timeouts and backoff
 * @param idle the idle strategy of the opening thread while it waits for the driver
 */
public record DataPlaneContext(
        AeronSettings settings,
        Path driverFolder,
        Endpoint inbox,
        ChunkSink sink,
        LinkFaults faults,
        NanoClock nanoClock,
        IdleStrategy idle) {
    DataPlaneContext withInbox(Endpoint otherInbox) {
        return new DataPlaneContext(settings, driverFolder, otherInbox, sink, faults, nanoClock, idle);
    }
}
