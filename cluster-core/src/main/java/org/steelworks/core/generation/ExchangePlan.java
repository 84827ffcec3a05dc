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
 * Which way the subtree roots, the reduced gradient and the weights of a bucket go, so that what several members of a machine have to say or to hear
 * crosses the network once. On each machine one member is the bucket's <em>relay</em>: it adds up roots of its machine that are
 * siblings in the leaf tree before they leave, and hands on the reduced gradients and weights that come in. The additions are those of the tree, so they
 * give the same bits wherever they are made.
 */
public final class ExchangePlan {
    /**
     * A subtree root that travels.
     *
     * @param from the member that has it
     */
    public record Root(LeafTree.Node node, int from) {}

    /** A subtree root that a relay makes of roots of its machine's members. */
    public record Sum(LeafTree.Node node, List<Root> parts) {}

    /** The leaves of a machine: as its members have them, and as few subtrees as they make together. */
    private record Share(List<Root> roots, List<Sum> together) {
        static Share of(Generation generation, LeafTree tree, int[] members) {
            List<Root> roots = new ArrayList<>();
            List<LeafRange> ranges = new ArrayList<>();
            for (int member : members) {
                LeafRange range = generation.ranges().get(member);
                ranges.add(range);
                tree.roots(range).forEach(node -> roots.add(new Root(node, member)));
            }
            List<Sum> together = new ArrayList<>();
            for (LeafRange run : joined(ranges)) {
                for (LeafTree.Node node : tree.roots(run)) {
                    together.add(new Sum(
                            node,
                            roots.stream()
                                    .filter(root ->
                                            node.first() <= root.node.first() && tree.end(root.node) <= tree.end(node))
                                    .toList()));
                }
            }
            return new Share(List.copyOf(roots), List.copyOf(together));
        }

        private static List<LeafRange> joined(List<LeafRange> ranges) {
            List<LeafRange> runs = new ArrayList<>();
            for (LeafRange range : ranges.stream()
                    .filter(one -> one.size() > 0)
                    .sorted(Comparator.comparingInt(LeafRange::from))
                    .toList()) {
                int last = runs.size() - 1;
                if (last >= 0 && runs.get(last).to() == range.from()) {
                    runs.set(last, new LeafRange(runs.get(last).from(), range.to()));
                } else {
                    runs.add(range);
                }
            }
            return runs;
        }

        boolean leaves(LeafTree.Node node) {
            return together.stream().anyMatch(sum -> sum.node.equals(node));
        }
    }

    private final Generation generation;
    private final Machines machines;
    private final List<Share> shares = new ArrayList<>();
    private final Map<Integer, int[]> relays = new HashMap<>();
    private final Map<Integer, List<Root>> gathered = new HashMap<>();

    public ExchangePlan(Generation generation, LeafTree tree) {
        this.generation = generation;
        this.machines = Machines.of(generation.members());
        for (int machine = 0; machine < machines.count(); machine++) {
            shares.add(Share.of(generation, tree, machines.members(machine)));
        }
    }

    /** What members with these leaves have. */
    public static List<Root> roots(LeafTree tree, List<LeafRange> ranges) {
        List<Root> roots = new ArrayList<>();
        for (int member = 0; member < ranges.size(); member++) {
            int from = member;
            tree.roots(ranges.get(member)).forEach(node -> roots.add(new Root(node, from)));
        }
        return roots;
    }

    /** The member that stands for a machine where a bucket is concerned: one that holds it, else each in turn. */
    int relay(int machine, int bucket) {
        return relays.computeIfAbsent(bucket, this::relays)[machine];
    }

    private int[] relays(int bucket) {
        int[] relays = new int[machines.count()];
        for (int machine = 0; machine < relays.length; machine++) {
            int[] members = machines.members(machine);
            relays[machine] = members[bucket % members.length];
        }
        int[] holders = generation.holders().get(bucket);
        for (int i = holders.length - 1; i >= 0; i--) {
            relays[machines.of(holders[i])] = holders[i];
        }
        return relays;
    }

    /** Who gets a root of a bucket that this member has: the bucket's primary, or its own machine's relay, maybe itself. */
    public int receiver(int member, int bucket, LeafTree.Node node) {
        int primary = generation.primary(bucket);
        int machine = machines.of(member);
        boolean leaves = machine == machines.of(primary) || shares.get(machine).leaves(node);
        return leaves ? primary : relay(machine, bucket);
    }

    /** All that the primary of a bucket adds up, its own roots too; together they cover every leaf once. */
    public List<Root> gathered(int bucket) {
        return gathered.computeIfAbsent(bucket, this::gather);
    }

    private List<Root> gather(int bucket) {
        int home = machines.of(generation.primary(bucket));
        List<Root> roots = new ArrayList<>(shares.get(home).roots);
        for (int machine = 0; machine < machines.count(); machine++) {
            if (machine != home) {
                for (Sum sum : shares.get(machine).together) {
                    roots.add(sum.parts.size() == 1 ? sum.parts.get(0) : new Root(sum.node, relay(machine, bucket)));
                }
            }
        }
        return List.copyOf(roots);
    }

    /** What a member adds up for its machine before it leaves for the bucket's primary. */
    public List<Sum> sums(int member, int bucket) {
        int machine = machines.of(member);
        if (machine == machines.of(generation.primary(bucket)) || relay(machine, bucket) != member) {
            return List.of();
        }
        return shares.get(machine).together.stream()
                .filter(sum -> sum.parts.size() > 1)
                .toList();
    }

    /** Who sends a member the weights of a bucket that it does not hold, or the reduced gradient of one that it holds. */
    public int comesFrom(int member, int bucket) {
        int relay = relay(machines.of(member), bucket);
        return relay == member ? generation.primary(bucket) : relay;
    }

    /** Whom a member sends the reduced gradient of a bucket once it has it. */
    public List<Integer> reducedTo(int member, int bucket) {
        return to(member, bucket, true);
    }

    /** Whom a member sends the weights of a bucket once it has them. */
    public List<Integer> weightsTo(int member, int bucket) {
        return to(member, bucket, false);
    }

    /** @param holders whether it is for those that hold the bucket, or for the others */
    private List<Integer> to(int member, int bucket, boolean holders) {
        List<Integer> receivers = new ArrayList<>();
        int machine = machines.of(member);
        if (relay(machine, bucket) == member) {
            Arrays.stream(machines.members(machine))
                    .filter(other -> other != member && generation.holds(other, bucket) == holders)
                    .forEach(receivers::add);
        }
        if (generation.primary(bucket) == member) {
            for (int other = 0; other < machines.count(); other++) {
                int relay = relay(other, bucket);
                if (other != machine && generation.holds(relay, bucket) == holders) {
                    receivers.add(relay);
                }
            }
        }
        return receivers;
    }

    /** The members to which a member sends gradients or weights in a step. */
    public Set<Integer> receivers(int member) {
        Set<Integer> receivers = new TreeSet<>();
        for (int bucket = 0; bucket < generation.buckets(); bucket++) {
            for (Root root : shares.get(machines.of(member)).roots) {
                if (root.from == member) {
                    receivers.add(receiver(member, bucket, root.node));
                }
            }
            if (!sums(member, bucket).isEmpty()) {
                receivers.add(generation.primary(bucket));
            }
            receivers.addAll(reducedTo(member, bucket));
            receivers.addAll(weightsTo(member, bucket));
        }
        receivers.remove(member);
        return receivers;
    }

    /** Every subtree root that some member sends or adds up. */
    public Set<LeafTree.Node> nodes() {
        return shares.stream()
                .flatMap(share -> java.util.stream.Stream.concat(
                        share.roots.stream().map(Root::node),
                        share.together.stream().map(Sum::node)))
                .collect(Collectors.toSet());
    }
}
