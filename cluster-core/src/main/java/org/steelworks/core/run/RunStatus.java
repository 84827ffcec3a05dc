package org.steelworks.core.run;

import java.util.List;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.RunId;
import org.steelworks.core.run.machine.CoordinatorMachine;

/**
 * A snapshot of a run's status, from its coordinator.
 *
 * @param generation the number of the newest generation, or 0 before the first
 * @param members the members of that generation
 * @param claimed the number of workers claimed by this run, including non-members
 * @param step the last step passed to the ledger and metrics
 * @param device the members' device type: {@code cpu} or {@code cuda}
 * @param reason why the newest generation was formed, or why there is none
 */
public record RunStatus(
        RunId run,
        CoordinatorMachine.Phase phase,
        long generation,
        List<Member> members,
        int claimed,
        long step,
        String device,
        String reason) {
    public RunStatus {
        members = List.copyOf(members);
    }
}
