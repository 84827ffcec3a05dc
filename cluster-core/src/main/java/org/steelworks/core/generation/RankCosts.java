package org.steelworks.core.generation;

import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;

/** Estimates the time and the host memory that leaf ranges cost. Buckets count as evenly divided among the members. */
final class RankCosts {
    /** The cost of a root in leaves, while no time per leaf is known. */
    private static final double ROOT_LEAVES = 0.5;
    /** The assumed bandwidth of a machine in each direction: 10 Gbit/s. */
    private static final double LINK_BYTES_PER_SECOND = 1.25e9;
    /** The assumed rate at which a member copies and adds roots. */
    private static final double HOST_BYTES_PER_SECOND = 5e9;

    private final RankInputs inputs;
    private final Machines machines;
    private final LeafTree tree;
    private final boolean timed;
    private final double[] leafCosts;
    private final long gradientBytes;
    private final long[] limits;
    private final long[] fixedBytes;

    RankCosts(RankInputs inputs) {
        this.inputs = inputs;
        machines = inputs.machines();
        tree = new LeafTree(inputs.leaves());
        List<Double> measured = inputs.leafSeconds().stream()
                .filter(RankCosts::isMeasured)
                .sorted()
                .toList();
        timed = !measured.isEmpty();
        double median = timed ? measured.get((measured.size() - 1) / 2) : 1;
        leafCosts = inputs.leafSeconds().stream()
                .mapToDouble(time -> isMeasured(time) ? time : median)
                .toArray();
        gradientBytes = inputs.memory().stream()
                .mapToLong(WorkerMemory::gradientBytes)
                .max()
                .orElseThrow();
        limits = new long[machines.count()];
        fixedBytes = new long[machines.count()];
        Arrays.fill(limits, Long.MAX_VALUE);
        int members = machines.memberCount();
        for (int member = 0; member < members; member++) {
            WorkerMemory memory = inputs.memory().get(member);
            int machine = machines.of(member);
            if (memory.machineBytes() > 0) {
                limits[machine] = Math.min(limits[machine], memory.machineBytes());
            }
            fixedBytes[machine] += memory.privateBytes()
                    + memory.sharedBytes() / machines.members(machine).length
                    + (memory.replicaBytes() * Math.min(inputs.replicas(), members) + memory.primaryBytes()) / members;
        }
    }

    private static boolean isMeasured(double seconds) {
        return seconds > 0 && Double.isFinite(seconds);
    }

    LeafTree tree() {
        return tree;
    }

    /** Whether costs are in seconds. Otherwise they are in leaves. */
    boolean timed() {
        return timed;
    }

    double leafCost(int member) {
        return leafCosts[member];
    }

    /** The slowest member's leaves plus the exchange of roots. */
    double stepCost(List<LeafRange> ranges) {
        double compute = 0;
        for (int member = 0; member < ranges.size(); member++) {
            compute = Math.max(compute, ranges.get(member).size() * leafCosts[member]);
        }
        return compute + exchangeCost(roots(ranges), machineRoots(ranges));
    }

    /** The cost of one root per member and machine, which no plan can undercut. */
    double minExchangeCost() {
        return exchangeCost(
                machines.memberCount(),
                IntStream.generate(() -> 1).limit(machines.count()).toArray());
    }

    private double exchangeCost(int memberRoots, int[] machineRoots) {
        int allRoots = Arrays.stream(machineRoots).sum();
        if (!timed) {
            return ROOT_LEAVES * (machines.count() == 1 ? memberRoots : allRoots);
        }
        double busiestLink = 0;
        for (int machine = 0; machine < machineRoots.length; machine++) {
            int roots = machineRoots[machine];
            busiestLink = Math.max(busiestLink, Math.max(sent(machine, roots), received(machine, roots, allRoots)));
        }
        return gradientBytes
                * (busiestLink / LINK_BYTES_PER_SECOND + memberRoots / HOST_BYTES_PER_SECOND / machines.memberCount());
    }

    /** The gradients that a machine sends to the primaries on other machines. */
    private double sent(int machine, int roots) {
        return roots * (1 - bucketFraction(machine));
    }

    private double received(int machine, int roots, int allRoots) {
        return Math.max(machines.count() - 1, allRoots - roots) * bucketFraction(machine);
    }

    private double bucketFraction(int machine) {
        return (double) machines.members(machine).length / machines.memberCount();
    }

    int roots(List<LeafRange> ranges) {
        return ranges.stream()
                .mapToInt(range -> tree.rootCount(range.from(), range.to()))
                .sum();
    }

    /** The roots that leave each machine after its relays have added siblings. */
    int[] machineRoots(List<LeafRange> ranges) {
        return IntStream.range(0, machines.count())
                .map(machine -> roots(ExchangePlan.mergeAdjacent(rangesOf(machine, ranges))))
                .toArray();
    }

    private List<LeafRange> rangesOf(int machine, List<LeafRange> ranges) {
        return Arrays.stream(machines.members(machine)).mapToObj(ranges::get).toList();
    }

    /** The gradient sums that a member keeps on the host for the leaves {@code [from, to)}. */
    int hostSums(int member, int from, int to) {
        return to - from <= inputs.memory().get(member).maxDeviceLeaves()
                ? tree.rootCount(from, to)
                : tree.maxLiveSums(from, to);
    }

    /** The gradient sums on a machine whose members have these ranges. */
    int hostSums(int machine, List<LeafRange> localRanges) {
        int[] members = machines.members(machine);
        return IntStream.range(0, members.length)
                .map(i -> hostSums(
                        members[i],
                        localRanges.get(i).from(),
                        localRanges.get(i).to()))
                .sum();
    }

    /** A machine's memory, or {@link Long#MAX_VALUE} if it is unknown. */
    long limit(int machine) {
        return limits[machine];
    }

    /**
     * @param hostSums the gradient sums of the machine's members
     * @param roots the roots that leave this machine
     * @param allRoots the roots that leave any machine
     */
    long neededBytes(int machine, int hostSums, int roots, int allRoots) {
        double relaySums = machines.members(machine).length > 1 ? sent(machine, roots) : 0;
        return fixedBytes[machine]
                + Math.round(gradientBytes * (hostSums + relaySums + received(machine, roots, allRoots)));
    }

    List<RankPlan.MachineMemory> memory(List<LeafRange> ranges) {
        int[] roots = machineRoots(ranges);
        int allRoots = Arrays.stream(roots).sum();
        return IntStream.range(0, roots.length)
                .mapToObj(machine -> new RankPlan.MachineMemory(
                        machine,
                        neededBytes(machine, hostSums(machine, rangesOf(machine, ranges)), roots[machine], allRoots),
                        limits[machine]))
                .toList();
    }
}
