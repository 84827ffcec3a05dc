package org.steelworks.core.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.steelworks.core.node.DowningRule.Downing;
import org.steelworks.core.node.DowningRule.Link;
import org.steelworks.core.node.DowningRule.Peer;
import org.steelworks.core.node.DowningRule.Role;
import org.steelworks.core.testkit.Faults;

/**
 * Tests {@link DowningRule}, the split-brain resolver, on random clusters, link failures and partial views. To "down" a
 * node is to evict it from the cluster. A failure reports its seed, and {@code -Dsteel.seed=N} starts from that seed.
 */
@Faults({35, 36, 37, 38})
class DowningRuleTest {
    private static final long STABLE_MS = 7_000;
    private static final int CLUSTER_COUNT = 2_000;

    /** A random cluster, with its members listed oldest first, and the true state of its links. */
    private static final class SimulatedCluster {
        private final long seed;
        private final Random random;
        private final List<Peer> members = new ArrayList<>();
        private final Map<Link, Long> outageMsByLink = new HashMap<>();
        private final int quorum;

        SimulatedCluster(long seed) {
            this.seed = seed;
            this.random = new Random(new Random(seed).nextLong());
            int controls = List.of(1, 3, 3, 4, 5).get(random.nextInt(5));
            this.quorum = controls / 2 + 1;
            for (int i = 0; i < controls; i++) {
                members.add(new Peer("control-" + i, Role.VOTER));
            }
            for (int i = random.nextInt(12); i >= 0; i--) {
                members.add(new Peer("worker-" + i, Role.WORKER));
            }
            Collections.shuffle(members, random);
        }

        List<Peer> controls() {
            return members.stream().filter(DowningRuleTest::isControl).toList();
        }

        /** Marks the selected links as broken for a random duration in the given range. */
        void breakLinks(BiPredicate<Peer, Peer> selector, long minMs, long maxMs) {
            for (int i = 0; i < members.size(); i++) {
                for (int j = 0; j < i; j++) {
                    if (selector.test(members.get(i), members.get(j))) {
                        outageMsByLink.put(link(members.get(i), members.get(j)), random.nextLong(minMs, maxMs + 1));
                    }
                }
            }
        }

        /**
         * Applies the rule to one node's view: its own broken links, plus each other one with probability
         * {@code gossipProbability}.
         */
        List<Downing> decide(Peer self, double gossipProbability) {
            Map<Link, Long> view = new HashMap<>(outageMsByLink);
            view.keySet()
                    .removeIf(link -> !link.left().equals(self.name())
                            && !link.right().equals(self.name())
                            && random.nextDouble() >= gossipProbability);
            return DowningRule.decide(self, members, view, quorum, STABLE_MS);
        }

        Set<Peer> downedBy(List<Peer> deciders, double gossipProbability) {
            Set<Peer> downed = new HashSet<>();
            deciders.forEach(peer -> decide(peer, gossipProbability).forEach(downing -> downed.add(downing.peer())));
            return downed;
        }

        List<Peer> survivors(double gossipProbability) {
            Set<Peer> downed = downedBy(members, gossipProbability);
            return members.stream().filter(peer -> !downed.contains(peer)).toList();
        }
    }

    private static boolean isControl(Peer peer) {
        return peer.role() == Role.VOTER;
    }

    private static Link link(Peer left, Peer right) {
        return new Link(left.name(), right.name());
    }

    private static void forAll(Consumer<SimulatedCluster> property) {
        long firstSeed = Long.getLong("steel.seed", 0);
        for (long seed = firstSeed; seed < firstSeed + CLUSTER_COUNT; seed++) {
            SimulatedCluster cluster = new SimulatedCluster(seed);
            try {
                property.accept(cluster);
            } catch (AssertionError e) {
                throw new AssertionError(
                        "seed " + cluster.seed + ": " + cluster.members + " " + cluster.outageMsByLink, e);
            }
        }
    }

    @Test
    void brokenWorkerLinksNeverDownAControlNodeOrDelayDowningALostWorker() {
        forAll(cluster -> {
            double breakProbability = cluster.random.nextDouble();
            cluster.breakLinks(
                    (left, right) ->
                            !(isControl(left) && isControl(right)) && cluster.random.nextDouble() < breakProbability,
                    0,
                    3 * STABLE_MS);

            List<Peer> survivors = cluster.survivors(cluster.random.nextDouble());

            assertThat(survivors).containsAll(cluster.controls());
            for (Peer control : cluster.controls()) {
                assertThat(survivors)
                        .noneMatch(peer -> cluster.outageMsByLink.getOrDefault(link(peer, control), 0L) >= STABLE_MS);
            }
        });
    }

    @Test
    void aPartitionLeavesAtMostOneSideAndOnlyThatSideRemovesOthers() {
        forAll(cluster -> {
            Map<Peer, Integer> sideByPeer = new HashMap<>();
            int sides = 2 + cluster.random.nextInt(2);
            cluster.members.forEach(peer -> sideByPeer.put(peer, cluster.random.nextInt(sides)));
            double extraBreakProbability = cluster.random.nextBoolean() ? 0 : 0.2;
            cluster.breakLinks((left, right) -> cluster.random.nextDouble() < extraBreakProbability, 0, 3 * STABLE_MS);
            cluster.breakLinks(
                    (left, right) -> !sideByPeer.get(left).equals(sideByPeer.get(right)), STABLE_MS, 3 * STABLE_MS);

            Set<Integer> survivingSides = new HashSet<>();
            for (Peer peer : cluster.members) {
                List<Downing> downings = cluster.decide(peer, cluster.random.nextDouble());
                if (downings.stream().noneMatch(downing -> downing.peer().equals(peer))) {
                    survivingSides.add(sideByPeer.get(peer));
                } else {
                    assertThat(downings).hasSize(1);
                }
            }

            assertThat(survivingSides).hasSizeLessThanOrEqualTo(1);
        });
    }

    @Test
    void theMajorityNeverDownsItsOwnMembersDespiteMissingGossip() {
        forAll(cluster -> {
            List<Peer> controls = new ArrayList<>(cluster.controls());
            Collections.shuffle(controls, cluster.random);
            Set<Peer> minority = new HashSet<>(controls.subList(cluster.quorum, controls.size()));
            cluster.members.stream()
                    .filter(peer -> !isControl(peer) && cluster.random.nextBoolean())
                    .forEach(minority::add);
            cluster.breakLinks(
                    (left, right) -> minority.contains(left) != minority.contains(right), STABLE_MS, 3 * STABLE_MS);
            List<Peer> majority = cluster.members.stream()
                    .filter(peer -> !minority.contains(peer))
                    .toList();

            assertThat(cluster.downedBy(majority, cluster.random.nextDouble())).allMatch(minority::contains);
            assertThat(cluster.downedBy(majority, 1)).isEqualTo(minority);
        });
    }

    @Test
    void oneBrokenLinkDownsItsWorkerOrElseItsYoungerNode() {
        forAll(cluster -> {
            int youngerIndex = 1 + cluster.random.nextInt(cluster.members.size() - 1);
            Peer young = cluster.members.get(youngerIndex);
            Peer old = cluster.members.get(cluster.random.nextInt(youngerIndex));
            cluster.outageMsByLink.put(link(old, young), STABLE_MS - 1);
            assertThat(cluster.downedBy(cluster.members, 1)).isEmpty();

            cluster.outageMsByLink.put(link(old, young), 2 * STABLE_MS);

            assertThat(cluster.downedBy(cluster.members, 1))
                    .containsExactly(isControl(young) && !isControl(old) ? old : young);
        });
    }

    @Test
    void anyBrokenLinksEndWithSurvivorsThatAllReachEachOther() {
        forAll(cluster -> {
            double breakProbability = cluster.random.nextDouble() / 2;
            cluster.breakLinks(
                    (left, right) -> cluster.random.nextDouble() < breakProbability, 2 * STABLE_MS, 3 * STABLE_MS);
            for (int round = 0; round < 4; round++) {
                cluster.members.retainAll(cluster.survivors(1));
            }

            if (!cluster.controls().isEmpty()) {
                for (Peer peer : cluster.members) {
                    assertThat(cluster.members)
                            .noneMatch(right -> cluster.outageMsByLink.containsKey(link(peer, right)));
                }
            }
        });
    }

    @Test
    void aControlNodeIsNotRemovedBeforeItHadTheTimeToRemoveItself() {
        List<Peer> all = List.of(new Peer("a", Role.VOTER), new Peer("b", Role.VOTER), new Peer("c", Role.VOTER));
        Map<Link, Long> outageMsByLink = Map.of(new Link("a", "b"), STABLE_MS, new Link("a", "c"), 0L);

        assertThat(DowningRule.decide(all.get(1), all, outageMsByLink, 2, STABLE_MS))
                .isEmpty();
        assertThat(DowningRule.decide(all.get(0), all, outageMsByLink, 2, STABLE_MS))
                .containsExactly(new Downing(
                        all.get(0),
                        "it reaches 1 of 3 control nodes, which is not a majority; it has no link to b and c"));
    }

    @Test
    void aWorkerLeavesWhenItsOnlyControlNodeIsDownedAndUnreachable() {
        List<Peer> all = List.of(new Peer("a", Role.DOWNED), new Peer("w", Role.WORKER));

        assertThat(DowningRule.decide(all.get(1), all, Map.of(new Link("w", "a"), STABLE_MS), 1, STABLE_MS))
                .containsExactly(new Downing(all.get(1), "no control node is left in its cluster"));
    }
}
