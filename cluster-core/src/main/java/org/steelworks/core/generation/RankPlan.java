package org.steelworks.core.generation;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Assigns the leaves of a step's gradient reduction tree to members. A member sends one partial gradient sum (a root)
 * per complete subtree in its range. Leaves are split among machines first and then within each machine, so that few
 * roots cross the network.
 *
 * <p>Leaves cost compute time, and roots cost traffic and host memory. The plan is the fastest that {@link RankSearch}
 * finds within each machine's memory. If none fits, it is the plan that lacks the least memory, and {@link #fits} is
 * false. Every member gets at least one leaf.
 *
 * @param ranges one range per member
 * @param reason the explanation for the journal
 */
public record RankPlan(RankInputs inputs, List<LeafRange> ranges, Reason reason) {
    /**
     * The host memory that a machine's members need together.
     *
     * @param machine the index in {@link Machines}
     * @param limitBytes the machine's memory, or {@link Long#MAX_VALUE} if it is unknown
     */
    public record MachineMemory(int machine, long neededBytes, long limitBytes) {}

    /** Plans for a single machine. Every member needs a leaf, so {@code 1 <= members <= leaves}. */
    public static RankPlan of(int leaves, int members) {
        return of(leaves, Machines.even(1, members));
    }

    /** Plans without speeds or memory limits. Each machine's members must be contiguous. */
    public static RankPlan of(int leaves, Machines machines) {
        return of(RankInputs.uniform(leaves, machines, 1, WorkerMemory.UNKNOWN, 0));
    }

    public static RankPlan of(RankInputs inputs) {
        RankCosts costs = new RankCosts(inputs);
        List<LeafRange> ranges = new RankSearch(costs, inputs.machines()).best();
        int machines = inputs.machines().count();
        Reason network = machines == 1
                ? Reason.NONE
                : ReasonCode.MACHINE_ROOTS.of(
                        machines, Arrays.stream(costs.machineRoots(ranges)).sum());
        Reason reason = ReasonCode.LEAF_RANGES.of(maxLeaves(ranges), inputs.leaves(), costs.roots(ranges));
        return new RankPlan(inputs, ranges, reason.withDetail(network));
    }

    /**
     * Estimates the seconds of a step with any ranges: the slowest member's leaves plus the exchange of roots. The
     * update and the broadcast of weights are left out, because ranges do not affect them.
     *
     * @return NaN if no member's time per leaf is known
     */
    public static double seconds(RankInputs inputs, List<LeafRange> ranges) {
        if (ranges.size() != inputs.machines().memberCount()) {
            throw new IllegalArgumentException("each of " + inputs.machines().memberCount()
                    + " members needs one range, but there are " + ranges.size());
        }
        RankCosts costs = new RankCosts(inputs);
        return costs.timed() ? costs.stepCost(ranges) : Double.NaN;
    }

    /** The {@linkplain #seconds(RankInputs, List) estimate} for this plan. */
    public double seconds() {
        return seconds(inputs, ranges);
    }

    /** The size of the largest range. */
    public int maxLeaves() {
        return maxLeaves(ranges);
    }

    private static int maxLeaves(List<LeafRange> ranges) {
        return ranges.stream().mapToInt(LeafRange::size).max().orElseThrow();
    }

    /** The roots that leave all machines together, after each machine has added its members' siblings. */
    public int machineRoots() {
        return Arrays.stream(new RankCosts(inputs).machineRoots(ranges)).sum();
    }

    /** The machine that has the least memory left, or lacks the most. */
    public MachineMemory fullestMachine() {
        return Collections.max(
                new RankCosts(inputs).memory(ranges),
                Comparator.comparingLong(memory -> memory.neededBytes - memory.limitBytes));
    }

    /** Whether every machine has the memory for this plan. */
    public boolean fits() {
        MachineMemory fullest = fullestMachine();
        return fullest.neededBytes <= fullest.limitBytes;
    }

    /**
     * Returns a copy in which member i gets the range of member {@code i + shift}, wrapping around. The copy may be
     * slower, and may not fit.
     */
    public RankPlan rotated(int shift) {
        List<LeafRange> rotated = new ArrayList<>(ranges);
        Collections.rotate(rotated, -shift);
        return new RankPlan(inputs, rotated, reason.withDetail(ReasonCode.RANGES_ROTATED.of(shift)));
    }
}
