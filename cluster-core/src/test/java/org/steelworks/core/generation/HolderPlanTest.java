package org.steelworks.core.generation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HolderPlanTest {
    private static int[] parseInts(String text) {
        return text.isEmpty()
                ? new int[0]
                : Arrays.stream(text.split(" ")).mapToInt(Integer::parseInt).toArray();
    }

    /**
     * {@code heldBuckets} lists each member's buckets, with members separated by a bar. {@code holders} lists each bucket's
     * expected holders, primary first.
     */
    @ParameterizedTest
    @CsvSource({
        // no member has state, so the buckets are split evenly
        "10 10, 1, '|', 0 1",
        // balanced by size: one large bucket equals three small ones
        "30 10 10 10, 1, '|', 0 1 1 1",
        // a holder keeps its bucket, and the other member takes the unheld one
        "10 10, 1, '|0', 1 0",
        // a bucket moves to the empty member, and the old holder keeps it during the transfer
        "10 10 10, 1, '0 1 2|', 0+1 0 0",
        // nothing moves for a small gain
        "100 1 95, 1, '0 1|2', 0 0 1",
        // both members hold every bucket and alternate as primary
        "10 10 10 10, 2, '|', 0+1 1+0 0+1 1+0",
        // more replicas than members
        "10 10, 5, '|', 0+1 1+0",
        // the second copy goes to the least loaded member, 2, which cannot be primary until it has received the bucket
        "20 10, 2, '0 1|0|', 1+0 0+2"
    })
    void shouldKeepExistingCopiesAndBalanceTheRest(
            String bucketSizes, int replicas, String heldBuckets, String holders) {
        int members = heldBuckets.split("\\|", -1).length;

        assertThat(plan(bucketSizes, Machines.even(1, members), replicas, heldBuckets))
                .isEqualTo(holders);
    }

    /** Members 0 and 1 share a machine, as do 2 and 3. */
    @ParameterizedTest
    @CsvSource({
        // one holder on each machine
        "10 10, 2, '|||', 0+2 1+3",
        // both copies are on one machine, so one moves; member 1 keeps its copy until member 2 has received it
        "10, 2, '0|0||', 0+1+2",
        "10, 2, '0|0|0|', 0+2",
        // copies on different machines do not move
        "10, 2, '|0||0', 1+3",
        // with three replicas on two machines, two replicas share a machine
        "10, 3, '|0||0', 1+3+0"
    })
    void shouldSpreadTheHoldersOfABucketOverMachines(
            String bucketSizes, int replicas, String heldBuckets, String holders) {
        assertThat(plan(bucketSizes, Machines.even(2, 4), replicas, heldBuckets))
                .isEqualTo(holders);
    }

    private static String plan(String bucketSizes, Machines machines, int replicas, String heldBuckets) {
        List<BitSet> sets = new ArrayList<>();
        for (String member : heldBuckets.split("\\|", -1)) {
            BitSet buckets = new BitSet();
            Arrays.stream(parseInts(member)).forEach(buckets::set);
            sets.add(buckets);
        }
        return HolderPlan.of(parseInts(bucketSizes), machines, replicas, sets).holders().stream()
                .map(bucket -> Arrays.stream(bucket).mapToObj(String::valueOf).collect(Collectors.joining("+")))
                .collect(Collectors.joining(" "));
    }
}
