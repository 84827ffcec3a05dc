package org.steelworks.core.generation;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;

/**
 * Plans the hierarchical exchange of each bucket's partial gradient sums (subtree roots), reduced gradient and weights,
 * so that data crosses the network once per machine.
 *
 * <p>One member per machine is the bucket's <em>relay</em>. It sums local roots that are siblings in the leaf tree
 * before sending them, and forwards incoming reduced gradients and weights. All additions follow the tree, so the
 * result is bit-identical wherever they run.
 */
public final class ExchangePlan {
    /**
     * A subtree's partial gradient sum.
     *
     * @param from the index of the member that computes this sum
     */
    public record Root(LeafTree.Node node, int from) {}

    /** A subtree root that a relay computes from the roots of local members. */
    public record Sum(LeafTree.Node node, List<Root> parts) {}

    /**
     * One machine's partial gradient sums: the subtree roots of each member, and the same roots merged into the fewest
     * subtrees.
     */
    private record MachineRoots(List<Root> roots, List<Sum> merged) {
        static MachineRoots of(Generation generation, LeafTree tree, int[] members) {
            List<Root> roots = new ArrayList<>();
            List<LeafRange> ranges = new ArrayList<>();
            for (int member : members) {
                LeafRange range = generation.ranges().get(member);
                ranges.add(range);
                tree.roots(range).forEach(node -> roots.add(new Root(node, member)));
            }
            List<Sum> merged = new ArrayList<>();
            for (LeafRange mergedRange : mergeAdjacent(ranges)) {
                for (LeafTree.Node node : tree.roots(mergedRange)) {
                    merged.add(new Sum(
                            node,
                            roots.stream()
                                    .filter(root ->
                                            node.first() <= root.node.first() && tree.end(root.node) <= tree.end(node))
                                    .toList()));
                }
            }
            return new MachineRoots(List.copyOf(roots), List.copyOf(merged));
        }

        boolean sendsDirectly(LeafTree.Node node) {
            return merged.stream().anyMatch(sum -> sum.node.equals(node));
        }
    }

    private final Generation generation;
    private final Machines machines;
    private final List<MachineRoots> rootsByMachine = new ArrayList<>();
    private final Map<Integer, int[]> relaysByBucket = new HashMap<>();
    private final Map<Integer, List<Root>> primaryInputs = new HashMap<>();

    public ExchangePlan(Generation generation, LeafTree tree) {
        this.generation = generation;
        this.machines = Machines.of(generation.members());
        for (int machine = 0; machine < machines.count(); machine++) {
            rootsByMachine.add(MachineRoots.of(generation, tree, machines.members(machine)));
        }
    }

    static List<LeafRange> mergeAdjacent(List<LeafRange> ranges) {
        List<LeafRange> mergedRanges = new ArrayList<>();
        for (LeafRange range : ranges.stream()
                .filter(candidate -> candidate.size() > 0)
                .sorted(Comparator.comparingInt(LeafRange::from))
                .toList()) {
            int last = mergedRanges.size() - 1;
            if (last >= 0 && mergedRanges.get(last).to() == range.from()) {
                mergedRanges.set(last, new LeafRange(mergedRanges.get(last).from(), range.to()));
            } else {
                mergedRanges.add(range);
            }
        }
        return mergedRanges;
    }

    /** Returns the subtree roots of all members, given their leaf ranges. */
    public static List<Root> roots(LeafTree tree, List<LeafRange> ranges) {
        List<Root> roots = new ArrayList<>();
        for (int member = 0; member < ranges.size(); member++) {
            int from = member;
            tree.roots(ranges.get(member)).forEach(node -> roots.add(new Root(node, from)));
        }
        return roots;
    }

    /**
     * Returns a machine's relay for a bucket. This is a local holder (a member with the bucket's optimizer state) if
     * there is one, otherwise a member chosen round-robin.
     */
    int relay(int machine, int bucket) {
        return relaysByBucket.computeIfAbsent(bucket, this::relaysByBucket)[machine];
    }

    private int[] relaysByBucket(int bucket) {
        int[] relaysByBucket = new int[machines.count()];
        for (int machine = 0; machine < relaysByBucket.length; machine++) {
            int[] members = machines.members(machine);
            relaysByBucket[machine] = members[bucket % members.length];
        }
        int[] holders = generation.holders().get(bucket);
        for (int i = holders.length - 1; i >= 0; i--) {
            relaysByBucket[machines.of(holders[i])] = holders[i];
        }
        return relaysByBucket;
    }

    /**
     * Returns the member to which a partial gradient sum is sent. This is the bucket's primary (the member that reduces
     * it) or the local relay, which may be the sender itself.
     */
    public int receiver(int member, int bucket, LeafTree.Node node) {
        int primary = generation.primary(bucket);
        int machine = machines.of(member);
        boolean sendsDirectly =
                machine == machines.of(primary) || rootsByMachine.get(machine).sendsDirectly(node);
        return sendsDirectly ? primary : relay(machine, bucket);
    }

    /** Returns the roots that a bucket's primary sums, including its own. Together they cover every leaf once. */
    public List<Root> primaryInputs(int bucket) {
        return primaryInputs.computeIfAbsent(bucket, this::computePrimaryInputs);
    }

    private List<Root> computePrimaryInputs(int bucket) {
        int primaryMachine = machines.of(generation.primary(bucket));
        List<Root> roots = new ArrayList<>(rootsByMachine.get(primaryMachine).roots);
        for (int machine = 0; machine < machines.count(); machine++) {
            if (machine != primaryMachine) {
                for (Sum sum : rootsByMachine.get(machine).merged) {
                    roots.add(sum.parts.size() == 1 ? sum.parts.get(0) : new Root(sum.node, relay(machine, bucket)));
                }
            }
        }
        return List.copyOf(roots);
    }

    /** Returns the sums that a member computes as a relay and sends to the bucket's primary. */
    public List<Sum> relaySums(int member, int bucket) {
        int machine = machines.of(member);
        if (machine == machines.of(generation.primary(bucket)) || relay(machine, bucket) != member) {
            return List.of();
        }
        return rootsByMachine.get(machine).merged.stream()
                .filter(sum -> sum.parts.size() > 1)
                .toList();
    }

    /**
     * Returns the sender of a bucket to this member. A holder receives the reduced gradient, and other members receive
     * the weights.
     */
    public int sender(int member, int bucket) {
        int relay = localRelay(member, bucket);
        return relay == member ? generation.primary(bucket) : relay;
    }

    /** Returns the relay for a bucket on a member's own machine, which may be that member. */
    public int localRelay(int member, int bucket) {
        return relay(machines.of(member), bucket);
    }

    /** Returns the other members on a member's machine. */
    public List<Integer> localPeers(int member) {
        return Arrays.stream(machines.members(machines.of(member)))
                .filter(other -> other != member)
                .boxed()
                .toList();
    }

    /** Returns the members to which a member sends a bucket's reduced gradient. */
    public List<Integer> reducedGradientReceivers(int member, int bucket) {
        return broadcastTargets(member, bucket, true);
    }

    /** Returns the members to which a member sends a bucket's weights. */
    public List<Integer> weightsReceivers(int member, int bucket) {
        return broadcastTargets(member, bucket, false);
    }

    /** @param toHolders true to select the bucket's holders, false to select the other members */
    private List<Integer> broadcastTargets(int member, int bucket, boolean toHolders) {
        List<Integer> receivers = new ArrayList<>();
        int machine = machines.of(member);
        if (relay(machine, bucket) == member) {
            Arrays.stream(machines.members(machine))
                    .filter(other -> other != member && generation.holds(other, bucket) == toHolders)
                    .forEach(receivers::add);
        }
        if (generation.primary(bucket) == member) {
            for (int other = 0; other < machines.count(); other++) {
                int relay = relay(other, bucket);
                if (other != machine && generation.holds(relay, bucket) == toHolders) {
                    receivers.add(relay);
                }
            }
        }
        return receivers;
    }

    /** The members to which a member sends gradients or weights in a step. */
    public Set<Integer> receivers(int member) {
        Set<Integer> receivers = new TreeSet<>();
        for (int bucket = 0; bucket < generation.bucketCount(); bucket++) {
            for (Root root : rootsByMachine.get(machines.of(member)).roots) {
                if (root.from == member) {
                    receivers.add(receiver(member, bucket, root.node));
                }
            }
            if (!relaySums(member, bucket).isEmpty()) {
                receivers.add(generation.primary(bucket));
            }
            receivers.addAll(reducedGradientReceivers(member, bucket));
            receivers.addAll(weightsReceivers(member, bucket));
        }
        receivers.remove(member);
        return receivers;
    }

    /** Every subtree root that some member sends or adds up. */
    public Set<LeafTree.Node> nodes() {
        return rootsByMachine.stream()
                .flatMap(machineRoots -> java.util.stream.Stream.concat(
                        machineRoots.roots.stream().map(Root::node),
                        machineRoots.merged.stream().map(Sum::node)))
                .collect(Collectors.toSet());
    }
}
