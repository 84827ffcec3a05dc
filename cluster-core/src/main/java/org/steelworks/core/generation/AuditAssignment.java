package org.steelworks.core.generation;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Chooses who computes each member's leaf range again. It prefers other machines, and then an even load. */
public final class AuditAssignment {
    private AuditAssignment() {}

    /**
     * Returns, for each member, the members whose ranges it checks.
     *
     * @param checkers how many others check each range, which must be less than the number of members
     */
    public static List<List<Integer>> of(Machines machines, int checkers) {
        int members = machines.memberCount();
        int stride = machines.count() == 1 ? 1 : machines.members(0).length;
        List<List<Integer>> checked =
                Stream.<List<Integer>>generate(ArrayList::new).limit(members).toList();
        for (int round = 0; round < checkers; round++) {
            for (int owner = 0; owner < members; owner++) {
                int best = -1;
                int lowestCost = Integer.MAX_VALUE;
                for (int offset = 0; offset < members; offset++) {
                    int candidate = (owner + (round + 1) * stride + offset) % members;
                    int cost = checked.get(candidate).size()
                            + (machines.of(candidate) == machines.of(owner) ? members : 0);
                    if (cost < lowestCost
                            && candidate != owner
                            && !checked.get(candidate).contains(owner)) {
                        best = candidate;
                        lowestCost = cost;
                    }
                }
                checked.get(best).add(owner);
            }
        }
        return checked;
    }
}
