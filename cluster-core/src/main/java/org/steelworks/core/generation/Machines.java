package org.steelworks.core.generation;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Groups the members of a generation by machine. Workers on one machine share memory, and all other traffic crosses the
 * network.
 */
public final class Machines {
    private final int[] machineOf;
    private final List<int[]> members;

    private Machines(int[] machineOf, List<int[]> members) {
        this.machineOf = machineOf;
        this.members = members;
    }

    /** @param members in the order of their generation */
    public static Machines of(List<Member> members) {
        Map<String, Integer> machineIndexByNode = new HashMap<>();
        return of(members.stream()
                .mapToInt(member ->
                        machineIndexByNode.computeIfAbsent(member.worker().node(), node -> machineIndexByNode.size()))
                .toArray());
    }

    /** @param machineOf machine of each member, numbered from 0 in the order in which they first appear */
    static Machines of(int[] machineOf) {
        int machines = Arrays.stream(machineOf).max().orElse(-1) + 1;
        List<int[]> members = new ArrayList<>();
        for (int machine = 0; machine < machines; machine++) {
            int current = machine;
            members.add(java.util.stream.IntStream.range(0, machineOf.length)
                    .filter(member -> machineOf[member] == current)
                    .toArray());
        }
        return new Machines(machineOf.clone(), members);
    }

    /** Distributes the members over the machines in contiguous groups of nearly equal size. */
    public static Machines even(int machines, int members) {
        int[] machineOf = new int[members];
        Arrays.setAll(machineOf, member -> (int) ((long) member * machines / members));
        return of(machineOf);
    }

    public int count() {
        return members.size();
    }

    /** Number of all members. */
    public int memberCount() {
        return machineOf.length;
    }

    /** The machine of a member. */
    public int of(int member) {
        return machineOf[member];
    }

    /** Returns a machine's members in ascending order. Do not modify the array. */
    public int[] members(int machine) {
        return members.get(machine);
    }
}
