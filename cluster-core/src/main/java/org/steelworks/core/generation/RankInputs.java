package org.steelworks.core.generation;

import java.util.Collections;
import java.util.List;

/**
 * What {@link RankPlan} knows about a generation. Both lists have one entry per member.
 *
 * @param machines the grouping, in which each machine's members must be contiguous
 * @param replicas the number of holders per bucket. More than the number of members means all
 * @param memory what each member reported, or {@link WorkerMemory#UNKNOWN}
 * @param leafSeconds each member's time per leaf. A member with 0 or NaN gets the median of the measured times
 */
public record RankInputs(
        int leaves, Machines machines, int replicas, List<WorkerMemory> memory, List<Double> leafSeconds) {
    public RankInputs {
        int members = machines.memberCount();
        if (members < 1 || members > leaves) {
            throw new IllegalArgumentException(
                    "a step of " + leaves + " leaves has work for 1 to " + leaves + " members, not " + members);
        }
        if (memory.size() != members || leafSeconds.size() != members) {
            throw new IllegalArgumentException("each of " + members + " members needs one entry, but there are "
                    + memory.size() + " for memory and " + leafSeconds.size() + " for the time per leaf");
        }
        memory = List.copyOf(memory);
        leafSeconds = List.copyOf(leafSeconds);
    }

    /** Describes members that are all alike. */
    public static RankInputs uniform(
            int leaves, Machines machines, int replicas, WorkerMemory memory, double leafSeconds) {
        int members = machines.memberCount();
        return new RankInputs(
                leaves,
                machines,
                replicas,
                Collections.nCopies(members, memory),
                Collections.nCopies(members, leafSeconds));
    }
}
