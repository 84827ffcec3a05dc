package org.steelworks.core.generation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.steelworks.core.generation.ExchangePlan.Root;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.leaf.LeafTree.Node;

class ExchangePlanTest {
    private static Generation generation(List<String> nodes, List<LeafRange> ranges, List<int[]> holders) {
        List<Member> members = new ArrayList<>();
        for (int member = 0; member < nodes.size(); member++) {
            members.add(new Member(new WorkerId(nodes.get(member), member), 1));
        }
        return new Generation(1, members, ranges, holders);
    }

    /** Members 0 and 1 are on one machine, and 2 and 3 on another. Each computes two of the eight leaves. */
    private final ExchangePlan plan = new ExchangePlan(
            generation(
                    List.of("a", "a", "b", "b"),
                    List.of(new LeafRange(0, 2), new LeafRange(2, 4), new LeafRange(4, 6), new LeafRange(6, 8)),
                    List.of(new int[] {0}, new int[] {0, 3})),
            new LeafTree(8));

    @Test
    void shouldReduceGradientsWithinAMachineBeforeSending() {
        assertThat(plan.receiver(1, 0, new Node(1, 1))).isZero();
        assertThat(plan.receiver(2, 0, new Node(1, 2))).isEqualTo(2);
        assertThat(plan.receiver(3, 0, new Node(1, 3))).isEqualTo(2);
        assertThat(plan.relaySums(2, 0))
                .containsExactly(new ExchangePlan.Sum(
                        new Node(2, 1), List.of(new Root(new Node(1, 2), 2), new Root(new Node(1, 3), 3))));
        assertThat(plan.receiver(2, 0, new Node(2, 1))).isZero();
        assertThat(plan.primaryInputs(0))
                .containsExactly(new Root(new Node(1, 0), 0), new Root(new Node(1, 1), 1), new Root(new Node(2, 1), 2));
        assertThat(plan.relaySums(0, 0)).isEmpty();
        assertThat(plan.relaySums(3, 0)).isEmpty();
    }

    @Test
    void shouldUseABucketHolderAsItsMachinesRelay() {
        assertThat(plan.receiver(2, 1, new Node(1, 2))).isEqualTo(3);
        assertThat(plan.weightsReceivers(0, 1)).containsExactly(1);
        assertThat(plan.weightsReceivers(3, 1)).containsExactly(2);
    }

    @Test
    void shouldSendWeightsOncePerMachine() {
        assertThat(plan.weightsReceivers(0, 0)).containsExactly(1, 2);
        assertThat(plan.weightsReceivers(2, 0)).containsExactly(3);
        assertThat(plan.sender(2, 0)).isZero();
        assertThat(plan.sender(3, 0)).isEqualTo(2);
    }

    /** All four members hold the bucket, but only one copy crosses between the machines. */
    @Test
    void shouldSendAReducedBucketOncePerMachine() {
        ExchangePlan fullyReplicated = new ExchangePlan(
                generation(
                        List.of("a", "a", "b", "b"),
                        List.of(new LeafRange(0, 1), new LeafRange(1, 2), new LeafRange(2, 3), new LeafRange(3, 4)),
                        List.of(new int[] {1, 3, 0, 2})),
                new LeafTree(4));

        assertThat(fullyReplicated.reducedGradientReceivers(1, 0)).containsExactly(0, 3);
        assertThat(fullyReplicated.reducedGradientReceivers(3, 0)).containsExactly(2);
        assertThat(fullyReplicated.reducedGradientReceivers(0, 0)).isEmpty();
        assertThat(fullyReplicated.reducedGradientReceivers(2, 0)).isEmpty();
        assertThat(fullyReplicated.weightsReceivers(1, 0)).isEmpty();
    }

    /** Uses random leaf ranges and holders, including machines whose members are not adjacent. */
    @Test
    void shouldReduceEachLeafOnceAndSendToEachMemberOnce() {
        SplittableRandom random = new SplittableRandom(20);
        for (int round = 0; round < 500; round++) {
            int members = 1 + random.nextInt(9);
            int leaves = members + random.nextInt(20);
            List<String> nodes = new ArrayList<>();
            for (int member = 0; member < members; member++) {
                nodes.add("n" + random.nextInt(3));
            }
            int[] holders = random.ints(0, members)
                    .distinct()
                    .limit(1 + random.nextInt(members))
                    .toArray();
            List<LeafRange> ranges = RankPlan.of(leaves, members)
                    .rotated(random.nextInt(members))
                    .ranges();
            Generation generation = generation(nodes, ranges, List.of(holders));
            LeafTree tree = new LeafTree(leaves);
            ExchangePlan exchange = new ExchangePlan(generation, tree);

            BitSet covered = new BitSet();
            for (Root root : exchange.primaryInputs(0)) {
                for (int leaf = root.node().first(); leaf < tree.end(root.node()); leaf++) {
                    assertThat(covered.get(leaf))
                            .as("leaf %s in %s", leaf, generation)
                            .isFalse();
                    covered.set(leaf);
                }
                assertThat(exchange.receiver(root.from(), 0, root.node())).isEqualTo(holders[0]);
            }
            assertThat(covered.cardinality()).isEqualTo(leaves);

            Map<Integer, Integer> receiveCounts = new HashMap<>();
            for (int member = 0; member < members; member++) {
                List<Integer> receivers = new ArrayList<>(exchange.weightsReceivers(member, 0));
                assertThat(receivers).noneMatch(receiver -> generation.holds(receiver, 0));
                assertThat(exchange.reducedGradientReceivers(member, 0))
                        .allMatch(receiver -> generation.holds(receiver, 0));
                receivers.addAll(exchange.reducedGradientReceivers(member, 0));
                for (int receiver : receivers) {
                    receiveCounts.merge(receiver, 1, Integer::sum);
                    assertThat(exchange.sender(receiver, 0)).isEqualTo(member);
                }
            }
            for (int member = 0; member < members; member++) {
                assertThat(receiveCounts.getOrDefault(member, 0))
                        .as("member %s of %s", member, generation)
                        .isEqualTo(member == holders[0] ? 0 : 1);
            }
        }
    }
}
