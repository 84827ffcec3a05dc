package org.steelworks.ops.node.status;

import java.time.Duration;
import org.steelworks.ops.transfer.standby.CopyHealth;

/**
 * What a node needs in order to take over or to stay in its cluster. Each node reports it regularly.
 *
 * @param certificateEndsMs in epoch milliseconds, or 0 without TLS
 * @param database why this control node cannot use the database, or null
 * @param copies null unless this control node copies the folders of jobs
 */
public record NodeDuties(String node, long certificateEndsMs, Failure database, CopyHealth.Report copies) {
    public static final Duration INTERVAL = Duration.ofSeconds(5);

    public record Failure(long sinceMs, String cause) {}
}
