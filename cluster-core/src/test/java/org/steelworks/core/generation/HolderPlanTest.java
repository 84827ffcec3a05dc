package org.steelworks.core.generation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.bucket.UpdateUnits;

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

    /** Buckets 1 and 2 are one unit. */
    @ParameterizedTest
    @CsvSource({
        // the unit is as large as bucket 0
        "'|', '|', 0 1 1, '0|1 2'",
        // a part of a unit is no copy, so the unit stays with member 0
        "'1 2|0 1', '|', 1 0 0, '1 2|0'",
        // of the surplus copies, those of the previous placement stay
        "'0 1 2|0 1 2', '0|1 2', 0 1 1, '0|1 2'",
        "'0 1 2|0 1 2', '1 2|0', 1 0 0, '1 2|0'"
    })
    void shouldPlaceAllBucketsOfAUnitTogether(String heldBuckets, String previous, String holders, String placement) {
        HolderPlan plan = HolderPlan.ofUnits(
                new UpdateUnits(3, parseSets("2").get(0)),
                parseInts("20 10 10"),
                Machines.even(1, 2),
                1,
                parseSets(heldBuckets),
                parseSets(previous));

        assertThat(format(plan.holders())).isEqualTo(holders);
        assertThat(plan.placement()).isEqualTo(parseSets(placement));
    }

    /** {@code continuing} lists the buckets that are in the unit of their predecessor. */
    @ParameterizedTest
    @CsvSource({
        // the largest bucket is assigned first
        "20 30 30 40, '', '0 1 2 3|0 1 2 3', 0 1 1 0",
        // bucket 0 moves to member 1, because only member 0 has the smaller ones
        "30 20 20, '', '0 1 2|0', 1 0 0",
        // a move that would only swap the loads is not made
        "20 10 10, '', '0 1|0 2', 0 0 1",
        // bucket 1 leaves member 1, which then has room for bucket 0
        "50 40 30 20, '', '0 2|0 1 3|1', 1 2 0 1",
        // member 0 has only a part of the unit
        "10 10 10, 1, '0 2|0 1 2', 1 1 0"
    })
    void shouldDivideACheckpointEvenlyAmongTheMembersThatHaveTheBuckets(
            String bucketSizes, String continuing, String heldBuckets, String writers) {
        int[] sizes = parseInts(bucketSizes);
        UpdateUnits units = new UpdateUnits(sizes.length, parseSets(continuing).get(0));

        assertThat(format(HolderPlan.forCheckpointOnly(units, sizes, parseSets(heldBuckets))))
                .isEqualTo(writers);
    }

    private static String plan(String bucketSizes, Machines machines, int replicas, String heldBuckets) {
        return format(HolderPlan.of(parseInts(bucketSizes), machines, replicas, parseSets(heldBuckets))
                .holders());
    }

    private static List<BitSet> parseSets(String bucketsByMember) {
        List<BitSet> sets = new ArrayList<>();
        for (String member : bucketsByMember.split("\\|", -1)) {
            BitSet buckets = new BitSet();
            Arrays.stream(parseInts(member)).forEach(buckets::set);
            sets.add(buckets);
        }
        return sets;
    }

    private static String format(List<int[]> holders) {
        return holders.stream()
                .map(bucket -> Arrays.stream(bucket).mapToObj(String::valueOf).collect(Collectors.joining("+")))
                .collect(Collectors.joining(" "));
    }
}
