package org.steelworks.core.generation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how successive {@link HolderPlan}s rebalance bucket replicas. All transfers of one plan complete before the
 * next plan is computed.
 */
class HolderRebalancingTest {
    private int[] bucketSizes;
    private List<BitSet> heldBuckets = new ArrayList<>();
    private List<BitSet> placement = new ArrayList<>();
    private long[] primaryElementsByMember;

    @ParameterizedTest
    @CsvSource({"2, 2, 2, 20", "1, 4, 2, 20", "8, 8, 1, 1200", "8, 8, 2, 1200", "8, 8, 3, 1200", "1, 20, 2, 300"})
    void shouldRebalanceWithNearMinimalTransfersAsMachinesJoin(
            int membersPerMachine, int machines, int replicas, int buckets) {
        bucketSizes = IntStream.range(0, buckets)
                .map(b -> b % 10 == 0 ? 100 + b : 1 << 20)
                .toArray();
        double totalElements = Arrays.stream(bucketSizes).asLongStream().sum();
        for (int count = 1; count <= machines; count++) {
            int members = count * membersPerMachine;
            double idealElementsPerMember = totalElements * Math.min(replicas, members) / members;
            Machines topology = Machines.even(count, members);

            assertThat(plan(topology, replicas))
                    .as("copied for machine %d", count)
                    .isLessThan((long) (1.1 * idealElementsPerMember * membersPerMachine));
            assertThat(plan(topology, replicas))
                    .as("copied by the second generation")
                    .isZero();

            assertThat(heldBuckets).allMatch(held -> countElements(held) <= 1.5 * idealElementsPerMember);
            assertThat(Arrays.stream(primaryElementsByMember)).allMatch(sum -> sum <= 1.5 * totalElements / members);
        }
    }

    /** Starts from random replicas on machines of random size, as after faults and a coordinator restart. */
    @Test
    void shouldConvergeInOneRoundFromAnyPlacement() {
        for (int seed = 0; seed < 500; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            bucketSizes = random.ints(1 + random.nextInt(30), 1, 100).toArray();
            int[] machineOf = new int[1 + random.nextInt(10)];
            heldBuckets = new ArrayList<>();
            placement = new ArrayList<>();
            for (int member = 0; member < machineOf.length; member++) {
                machineOf[member] = member == 0 ? 0 : machineOf[member - 1] + random.nextInt(3) / 2;
                heldBuckets.add(new BitSet());
                random.ints(random.nextInt(bucketSizes.length), 0, bucketSizes.length)
                        .forEach(heldBuckets.get(member)::set);
            }
            Machines machines = Machines.of(machineOf);
            int replicas = 1 + random.nextInt(machineOf.length);

            plan(machines, replicas);

            assertThat(plan(machines, replicas)).as("seed %d", seed).isZero();
            for (int bucket = 0; bucket < bucketSizes.length; bucket++) {
                assertThat(holdersOf(bucket)).hasSize(replicas);
                assertThat(countMachines(machines, holdersOf(bucket))).isEqualTo(Math.min(replicas, machines.count()));
            }
        }
    }

    /**
     * Computes and applies the next plan, asserting that it keeps enough existing replicas. Returns the number of
     * elements transferred.
     */
    private long plan(Machines machines, int replicas) {
        List<BitSet> next = new ArrayList<>();
        for (List<BitSet> sets : List.of(heldBuckets, placement, next)) {
            while (sets.size() < machines.memberCount()) {
                sets.add(new BitSet());
            }
        }
        HolderPlan plan = HolderPlan.of(bucketSizes, machines, replicas, heldBuckets, placement);
        primaryElementsByMember = new long[next.size()];
        long copied = 0;
        for (int bucket = 0; bucket < bucketSizes.length; bucket++) {
            int[] holders = plan.holders().get(bucket);
            List<Integer> before = holdersOf(bucket);
            List<Integer> kept =
                    Arrays.stream(holders).boxed().filter(before::contains).toList();
            assertThat(kept.size()).isGreaterThanOrEqualTo(Math.min(replicas, before.size()));
            assertThat(countMachines(machines, kept))
                    .isGreaterThanOrEqualTo(Math.min(replicas, countMachines(machines, before)));
            for (int member : kept) {
                List<Integer> others =
                        kept.stream().filter(other -> other != member).toList();
                boolean needed = others.size() < replicas
                        || countMachines(machines, others) < Math.min(replicas, countMachines(machines, before));
                assertThat(plan.placement().get(member).get(bucket) || needed)
                        .as("a copy that is to leave stays only while it is needed")
                        .isTrue();
            }
            assertThat(before.isEmpty() || before.contains(holders[0]))
                    .as("the primary has the bucket")
                    .isTrue();
            copied += (long) bucketSizes[bucket] * (holders.length - kept.size());
            primaryElementsByMember[holders[0]] += bucketSizes[bucket];
            for (int holder : holders) {
                next.get(holder).set(bucket);
            }
        }
        heldBuckets = next;
        placement = new ArrayList<>(plan.placement());
        return copied;
    }

    private List<Integer> holdersOf(int bucket) {
        return IntStream.range(0, heldBuckets.size())
                .filter(member -> heldBuckets.get(member).get(bucket))
                .boxed()
                .toList();
    }

    private static long countMachines(Machines machines, List<Integer> members) {
        return members.stream().map(member -> machines.of(member)).distinct().count();
    }

    private long countElements(BitSet buckets) {
        return buckets.stream().mapToLong(bucket -> bucketSizes[bucket]).sum();
    }
}
