package org.steelworks.data.order;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.ledger.AppendRule;
import org.steelworks.core.ledger.DataLedger;
import org.steelworks.core.ledger.ShardEntry;

class SampleOrderTest {
    private int shardNumber;

    @Test
    void shouldUseEveryBlockOncePerEpoch() {
        DataLedger ledger = append(DataLedger.empty(List.of(1L)), 0, 7, 5);
        for (SampleOrder order : orders(ledger)) {
            assertThat(samples(order, 0, 12))
                    .containsExactlyInAnyOrder(LongStream.range(0, 12).boxed().toArray(Long[]::new));
            assertThat(samples(order, 12, 24))
                    .containsExactlyInAnyOrder(LongStream.range(0, 12).boxed().toArray(Long[]::new));
        }
        assertThat(samples(SampleOrder.sequential(ledger), 0, 14))
                .containsExactly(0L, 1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L, 9L, 10L, 11L, 0L, 1L);
    }

    @Test
    void shouldReshuffleEachEpoch() {
        DataLedger ledger = append(DataLedger.empty(List.of(1L)), 0, 50);
        SampleOrder order = SampleOrder.permuted(3407, ledger);
        assertThat(samples(order, 0, 50)).isNotEqualTo(samples(order, 50, 100));
        assertThat(samples(SampleOrder.permuted(3408, ledger), 0, 50)).isNotEqualTo(samples(order, 0, 50));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void shouldNotDependOnAccessOrder(long seed) {
        Random random = new Random(seed);
        DataLedger ledger = randomLedger(random);
        for (Function<DataLedger, SampleOrder> orderFactory : orderFactories()) {
            List<Long> forward = samples(orderFactory.apply(ledger), 0, 300);
            List<Integer> positions = new ArrayList<>();
            for (int i = 0; i < 300; i++) {
                positions.add(i);
            }
            Collections.shuffle(positions, random);
            SampleOrder randomAccess = orderFactory.apply(ledger);
            for (int position : positions) {
                assertThat(randomAccess.blockOf(position))
                        .as("seed %d, sample %d", seed, position)
                        .isEqualTo(forward.get(position));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {11, 12, 13, 14, 15, 16, 17, 18})
    void shouldPreserveConsumedSamplesAndMixRemainingWithAppendedBlocks(long seed) {
        Random random = new Random(seed);
        for (Function<DataLedger, SampleOrder> orderFactory : orderFactories()) {
            DataLedger before = append(DataLedger.empty(List.of(1L)), 0, 5 + random.nextInt(20), 1 + random.nextInt(9));
            long oldBlockCount = before.blocks();
            long appendAtSample = random.nextInt((int) (3 * oldBlockCount));
            DataLedger after = append(before, appendAtSample, 1 + random.nextInt(12));
            SampleOrder oldOrder = orderFactory.apply(before);
            SampleOrder newOrder = orderFactory.apply(after);

            assertThat(samples(newOrder, 0, appendAtSample)).isEqualTo(samples(oldOrder, 0, appendAtSample));

            long remainingInEpoch = before.sets().get(0).remainingInEpoch(appendAtSample);
            long addedBlockCount = after.blocks() - oldBlockCount;
            List<Long> expected = new ArrayList<>(samples(oldOrder, appendAtSample, appendAtSample + remainingInEpoch));
            LongStream.range(oldBlockCount, oldBlockCount + addedBlockCount).forEach(expected::add);
            assertThat(samples(newOrder, appendAtSample, appendAtSample + remainingInEpoch + addedBlockCount))
                    .as(
                            "seed %d: add %d blocks to %d at sample %d",
                            seed, addedBlockCount, oldBlockCount, appendAtSample)
                    .containsExactlyInAnyOrderElementsOf(expected);

            long nextEpochStart = appendAtSample + remainingInEpoch + addedBlockCount;
            assertThat(samples(newOrder, nextEpochStart, nextEpochStart + after.blocks()))
                    .doesNotHaveDuplicates();
        }
    }

    @Test
    void shouldDeliverEveryBlockEquallyOftenThroughManyAppends() {
        Random random = new Random(5);
        DataLedger ledger = append(DataLedger.empty(List.of(1L)), 0, 10);
        long appendAtSample = 0;
        for (int i = 0; i < 6; i++) {
            appendAtSample += random.nextInt(4);
            ledger = append(ledger, appendAtSample, 1 + random.nextInt(6));
        }
        long end = ledger.sets().get(0).segments().get(6).firstSample()
                + ledger.sets().get(0).segments().get(6).firstEpochSamples();
        for (SampleOrder order : orders(ledger)) {
            Map<Long, Integer> counts = new HashMap<>();
            samples(order, 0, end).forEach(block -> counts.merge(block, 1, Integer::sum));
            assertThat(counts).hasSize((int) ledger.blocks());
            assertThat(counts.values())
                    .as("no block repeats within the first epoch")
                    .containsOnly(1);
        }
    }

    private List<SampleOrder> orders(DataLedger ledger) {
        return orderFactories().stream()
                .map(orderFactory -> orderFactory.apply(ledger))
                .toList();
    }

    private static List<Function<DataLedger, SampleOrder>> orderFactories() {
        return List.of(
                ledger -> SampleOrder.permuted(3407, ledger),
                SampleOrder::sequential,
                ledger -> SampleOrder.steelLlm(3407, ledger));
    }

    private DataLedger randomLedger(Random random) {
        DataLedger ledger = append(DataLedger.empty(List.of(1L)), 0, 3 + random.nextInt(30));
        long appendAtSample = 0;
        for (int i = 0; i < 4; i++) {
            appendAtSample += random.nextInt(60);
            ledger = append(ledger, appendAtSample, 1 + random.nextInt(20), 1 + random.nextInt(20));
        }
        return ledger;
    }

    private DataLedger append(DataLedger ledger, long appendAtSample, int... blocks) {
        List<AppendRule.Candidate> shards = new ArrayList<>();
        for (int count : blocks) {
            String hash = String.format("%064x", ++shardNumber);
            shards.add(new AppendRule.Candidate(0, "s" + shardNumber, new ShardEntry(hash, count)));
        }
        return ((AppendRule.Accept) AppendRule.decide(ledger, shards, appendAtSample)).ledger();
    }

    private static List<Long> samples(SampleOrder order, long from, long to) {
        return LongStream.range(from, to).map(order::blockOf).boxed().toList();
    }
}
