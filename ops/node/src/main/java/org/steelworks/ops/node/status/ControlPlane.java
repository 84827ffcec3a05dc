package org.steelworks.ops.node.status;

import java.util.List;
import org.steelworks.core.job.SchedulerNotice;

/**
 * The state of the control nodes and their database.
 *
 * @param leader the node that runs the job scheduler, or empty if none has reported recently
 * @param accepting whether the database takes changes
 * @param nodes the latest report of each node, sorted by name
 */
public record ControlPlane(String leader, boolean accepting, SchedulerNotice.Journal journal, List<NodeDuties> nodes) {
    public static final ControlPlane UNKNOWN = new ControlPlane("", false, SchedulerNotice.Journal.UNKNOWN, List.of());
}
