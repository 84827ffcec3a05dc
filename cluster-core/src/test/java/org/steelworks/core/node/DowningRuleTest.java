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
    private static final int CLUSTERS = 2_000;

    /** A random cluster, with its members listed oldest first, and the true state of its links. */
    private static final class World {
        private final long seed;
        private final Random random;
        private final List<Peer> members = new ArrayList<>();
        private final Map<Link, Long> broken = new HashMap<>();
        private final int quorum;

        World(long seed) {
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
                        broken.put(link(members.get(i), members.get(j)), random.nextLong(minMs, maxMs + 1));
                    }
                }
            }
        }

        /**
         * Applies the rule to one node's view: its own broken links, plus each other one with probability
         * {@code gossip}.
         */
        List<Downing> decide(Peer self, double gossip) {
            Map<Link, Long> view = new HashMap<>(broken);
            view.keySet()
                    .removeIf(link -> !link.left().equals(self.name())
                            && !link.right().equals(self.name())
                            && random.nextDouble() >= gossip);
            return DowningRule.decide(self, members, view, quorum, STABLE_MS);
        }

        Set<Peer> downedBy(List<Peer> deciders, double gossip) {
            Set<Peer> downed = new HashSet<>();
            deciders.forEach(peer -> decide(peer, gossip).forEach(downing -> downed.add(downing.peer())));
            return downed;
        }

        List<Peer> survivors(double gossip) {
            Set<Peer> downed = downedBy(members, gossip);
            return members.stream().filter(peer -> !downed.contains(peer)).toList();
        }
    }

    private static boolean isControl(Peer peer) {
        return peer.role() == Role.VOTER;
    }

    private static Link link(Peer one, Peer other) {
        return new Link(one.name(), other.name());
    }

    private static void forAll(Consumer<World> property) {
        long first = Long.getLong("steel.seed", 0);
        for (long seed = first; seed < first + CLUSTERS; seed++) {
            World world = new World(seed);
            try {
                property.accept(world);
            } catch (AssertionError e) {
                throw new AssertionError("seed " + world.seed + ": " + world.members + " " + world.broken, e);
            }
        }
    }

    @Test
    void linksOfWorkersNeverRemoveAControlNodeOrPostponeALostWorker() {
        forAll(world -> {
            double share = world.random.nextDouble();
            world.breakLinks(
                    (one, other) -> !(isControl(one) && isControl(other)) && world.random.nextDouble() < share,
                    0,
                    3 * STABLE_MS);

            List<Peer> survivors = world.survivors(world.random.nextDouble());

            assertThat(survivors).containsAll(world.controls());
            for (Peer control : world.controls()) {
                assertThat(survivors)
                        .noneMatch(peer -> world.broken.getOrDefault(link(peer, control), 0L) >= STABLE_MS);
            }
        });
    }

    @Test
    void aPartitionLeavesAtMostOneSideAndOnlyThatSideRemovesOthers() {
        forAll(world -> {
            Map<Peer, Integer> side = new HashMap<>();
            int sides = 2 + world.random.nextInt(2);
            world.members.forEach(peer -> side.put(peer, world.random.nextInt(sides)));
            double noise = world.random.nextBoolean() ? 0 : 0.2;
            world.breakLinks((one, other) -> world.random.nextDouble() < noise, 0, 3 * STABLE_MS);
            world.breakLinks((one, other) -> !side.get(one).equals(side.get(other)), STABLE_MS, 3 * STABLE_MS);

            Set<Integer> alive = new HashSet<>();
            for (Peer peer : world.members) {
                List<Downing> downings = world.decide(peer, world.random.nextDouble());
                if (downings.stream().noneMatch(downing -> downing.peer().equals(peer))) {
                    alive.add(side.get(peer));
                } else {
                    assertThat(downings).hasSize(1);
                }
            }

            assertThat(alive).hasSizeLessThanOrEqualTo(1);
        });
    }

    @Test
    void theMajorityNeverDownsItsOwnMembersDespiteMissingGossip() {
        forAll(world -> {
            List<Peer> controls = new ArrayList<>(world.controls());
            Collections.shuffle(controls, world.random);
            Set<Peer> gone = new HashSet<>(controls.subList(world.quorum, controls.size()));
            world.members.stream()
                    .filter(peer -> !isControl(peer) && world.random.nextBoolean())
                    .forEach(gone::add);
            world.breakLinks((one, other) -> gone.contains(one) != gone.contains(other), STABLE_MS, 3 * STABLE_MS);
            List<Peer> majority =
                    world.members.stream().filter(peer -> !gone.contains(peer)).toList();

            assertThat(world.downedBy(majority, world.random.nextDouble())).allMatch(gone::contains);
            assertThat(world.downedBy(majority, 1)).isEqualTo(gone);
        });
    }

    @Test
    void oneBrokenLinkDownsItsWorkerOrElseItsYoungerNode() {
        forAll(world -> {
            int younger = 1 + world.random.nextInt(world.members.size() - 1);
            Peer young = world.members.get(younger);
            Peer old = world.members.get(world.random.nextInt(younger));
            world.broken.put(link(old, young), STABLE_MS - 1);
            assertThat(world.downedBy(world.members, 1)).isEmpty();

            world.broken.put(link(old, young), 2 * STABLE_MS);

            assertThat(world.downedBy(world.members, 1))
                    .containsExactly(isControl(young) && !isControl(old) ? old : young);
        });
    }

    @Test
    void anyBrokenLinksEndWithSurvivorsThatAllReachEachOther() {
        forAll(world -> {
            double share = world.random.nextDouble() / 2;
            world.breakLinks((one, other) -> world.random.nextDouble() < share, 2 * STABLE_MS, 3 * STABLE_MS);
            for (int round = 0; round < 4; round++) {
                world.members.retainAll(world.survivors(1));
            }

            if (!world.controls().isEmpty()) {
                for (Peer peer : world.members) {
                    assertThat(world.members).noneMatch(other -> world.broken.containsKey(link(peer, other)));
                }
            }
        });
    }

    @Test
    void aControlNodeIsNotRemovedBeforeItHadTheTimeToRemoveItself() {
        List<Peer> all = List.of(new Peer("a", Role.VOTER), new Peer("b", Role.VOTER), new Peer("c", Role.VOTER));
        Map<Link, Long> broken = Map.of(new Link("a", "b"), STABLE_MS, new Link("a", "c"), 0L);

        assertThat(DowningRule.decide(all.get(1), all, broken, 2, STABLE_MS)).isEmpty();
        assertThat(DowningRule.decide(all.get(0), all, broken, 2, STABLE_MS))
                .containsExactly(new Downing(
                        all.get(0),
                        "it reaches 1 of 3 control nodes, which is not a majority; it has no link to b and c"));
    }

    @Test
    void aWorkerLeavesWhenItsOnlyControlNodeIsDownAndSilent() {
        List<Peer> all = List.of(new Peer("a", Role.DOWNED), new Peer("w", Role.WORKER));

        assertThat(DowningRule.decide(all.get(1), all, Map.of(new Link("w", "a"), STABLE_MS), 1, STABLE_MS))
                .containsExactly(new Downing(all.get(1), "no control node is left in its cluster"));
    }
}
