package org.steelworks.ops.admin.join;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.steelworks.core.node.ClusterView;

/** Connects the registry to the status of a control node. Called on the registry's thread. */
public interface ClusterWatch {
    /**
     * What a control node sees of its cluster.
     *
     * @param runWaits whether a training run has started and cannot compute steps
     * @param awaited the machines for which a run waits, because they may hold its newest state
     */
    record Attendance(List<ClusterView.Member> members, boolean runWaits, Set<String> awaited) {}

    /** Returns empty if this node cannot tell, as while it has no job scheduler. May block for a few seconds. */
    Optional<Attendance> attendance();

    /** Reports the ephemeral machines that are enrolled. */
    void show(List<EphemeralMachine> machines);
}
