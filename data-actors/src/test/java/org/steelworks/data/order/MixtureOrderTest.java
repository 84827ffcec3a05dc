package org.steelworks.data.order;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.digest.Sha256;
import org.steelworks.core.ledger.AppendRule;
import org.steelworks.core.ledger.BlockAddress;
import org.steelworks.core.ledger.BlockTable;
import org.steelworks.core.ledger.DataLedger;
import org.steelworks.core.ledger.MixtureRule;
import org.steelworks.core.ledger.Segment;
import org.steelworks.core.ledger.ShardEntry;

class MixtureOrderTest {
    private static final long SEED = 3407;

    private int shardNumber;

    @Test
    void shouldMatchTheReferenceOrderForASingleDataset() {
        DataLedger singleDataset = ledger(List.of(1L), 16);
        assertThat(samples(SampleOrder.permuted(SEED, singleDataset), 0, 16))
                .as("the test vector in docs/internals/sample-order.md")
                .containsExactly(9L, 5L, 3L, 7L, 6L, 4L, 8L, 12L, 15L, 10L, 13L, 14L, 11L, 2L, 0L, 1L);
        assertThat(samples(SampleOrder.steelLlm(SEED, singleDataset), 0, 16))
                .as("NumPy's permutation")
                .containsExactly(7L, 0L, 2L, 5L, 13L, 14L, 4L, 9L, 15L, 3L, 11L, 8L, 12L, 1L, 10L, 6L);
    }

    @Test
    void shouldInterleaveDatasetsByWeightInSequentialOrder() {
        SampleOrder order = SampleOrder.sequential(ledger(List.of(1L, 2L), 5, 3));
        assertThat(samples(order, 0, 15))
                .as("pattern a b b: dataset a cycles through blocks 0 to 4, dataset b through 5 to 7")
                .containsExactly(0L, 5L, 6L, 1L, 7L, 5L, 2L, 6L, 7L, 3L, 5L, 6L, 4L, 7L, 5L);
    }

    @Test
    void shouldFindTheSameOccurrencesOfABlockAsALinearScan() {
        DataLedger ledger = ledger(List.of(3L, 2L), 11, 7);
        for (long sampleIndex : new long[] {9, 9, 12, 70, 71}) {
            ShardEntry added = new ShardEntry(Sha256.of("added " + ledger.segmentCount()), 4);
            var shards = List.of(new AppendRule.Candidate((int) (sampleIndex % 3 % 2), "added", added));
            ledger = ((AppendRule.Accept) AppendRule.decide(ledger, shards, sampleIndex)).ledger();
        }
        for (Function<DataLedger, SampleOrder> orderFactory : exactProportionOrders()) {
            SampleOrder order = orderFactory.apply(ledger);
            for (long block = 0; block < ledger.blocks(); block++) {
                for (long first : new long[] {0, 10, 133}) {
                    long targetBlock = block;
                    assertThat(order.samplesOf(Set.of(block), first, 300)
                                    .sorted()
                                    .toArray())
                            .isEqualTo(LongStream.range(first, 300)
                                    .filter(sample -> order.blockOf(sample) == targetBlock)
                                    .toArray());
                }
            }
        }
    }

    @Test
    void shouldFindABlockOncePerEpochInALargeCorpus() {
        SampleOrder order = SampleOrder.permuted(SEED, ledger(List.of(1L, 1L), 100_000_000, 100_000_000));
        long block = order.blockOf(5);
        assertThat(order.samplesOf(Set.of(block), 0, 600_000_000))
                .hasSize(3)
                .doesNotHaveDuplicates()
                .contains(5L)
                .allMatch(sample -> order.blockOf(sample) == block);
    }

    @Test
    void shouldShuffleEachDatasetIndependently() {
        DataLedger ledger = ledger(List.of(3L, 2L), 20, 20);
        SampleOrder order = SampleOrder.permuted(SEED, ledger);
        List<Long> first = blocksInRange(samples(order, 0, 100), 0, 20);
        List<Long> second = blocksInRange(samples(order, 0, 100), 20, 40);

        assertThat(first).hasSize(60).isEqualTo(samples(SampleOrder.permuted(SEED, ledger(List.of(1L), 20)), 0, 60));
        assertThat(second).hasSize(40);
        assertThat(second.stream().map(block -> block - 20))
                .as("datasets of equal size are shuffled differently")
                .isNotEqualTo(first.subList(0, 40));
        assertThat(second.subList(0, 20)).as("epochs are shuffled differently").isNotEqualTo(second.subList(20, 40));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void shouldUseEveryBlockOncePerEpochAndMatchTheWeightsExactly(long seed) {
        Random random = new Random(seed);
        List<Long> weights = new ArrayList<>();
        int[] blocks = new int[2 + random.nextInt(3)];
        for (int set = 0; set < blocks.length; set++) {
            weights.add(1L + random.nextInt(9));
            blocks[set] = 1 + random.nextInt(30);
        }
        int totalWeight = (int) weights.stream().mapToLong(w -> w).sum();
        DataLedger ledger = ledger(weights, blocks);
        for (Function<DataLedger, SampleOrder> orderFactory : exactProportionOrders()) {
            List<Long> sampledBlocks = samples(orderFactory.apply(ledger), 0, 40L * totalWeight);
            long first = 0;
            for (int set = 0; set < blocks.length; set++) {
                List<Long> setBlocks = blocksInRange(sampledBlocks, first, first + blocks[set]);
                assertThat(setBlocks).as("weights %s, set %d", weights, set).hasSize((int) (40 * weights.get(set)));
                for (int from = 0; from + blocks[set] <= setBlocks.size(); from += blocks[set]) {
                    assertThat(setBlocks.subList(from, from + blocks[set]))
                            .as("one epoch of dataset %d", set)
                            .doesNotHaveDuplicates();
                }
                first += blocks[set];
            }
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void shouldNotDependOnAccessOrder(long seed) {
        Random random = new Random(seed);
        DataLedger ledger = ledger(List.of(7L, 3L, 5L), 11, 4, 25);
        List<Function<DataLedger, SampleOrder>> orderFactories = new ArrayList<>(exactProportionOrders());
        orderFactories.add(l -> SampleOrder.steelLlm(SEED, l));
        for (Function<DataLedger, SampleOrder> orderFactory : orderFactories) {
            List<Long> forward = samples(orderFactory.apply(ledger), 0, 300);
            List<Integer> positions = new ArrayList<>();
            for (int i = 0; i < 300; i++) {
                positions.add(i);
            }
            Collections.shuffle(positions, random);
            SampleOrder randomAccess = orderFactory.apply(ledger);
            for (int position : positions) {
                assertThat(randomAccess.blockOf(position))
                        .as("sample %d", position)
                        .isEqualTo(forward.get(position));
            }
        }
        assertThatThrownBy(() -> SampleOrder.sequential(ledger).blockOf(-1))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void shouldPreserveConsumedSamplesWhenADatasetGrows() {
        DataLedger before = ledger(List.of(1L, 2L), 6, 10);
        DataLedger after = ((AppendRule.Accept) AppendRule.decide(before, List.of(shard(1, 4)), 9)).ledger();
        for (Function<DataLedger, SampleOrder> orderFactory : exactProportionOrders()) {
            List<Long> oldOrder = samples(orderFactory.apply(before), 0, 15);
            List<Long> newOrder = samples(orderFactory.apply(after), 0, 21);
            assertThat(newOrder.subList(0, 9)).isEqualTo(oldOrder.subList(0, 9));
            List<Long> expected = new ArrayList<>(blocksInRange(oldOrder.subList(9, 15), 6, 16));
            LongStream.range(16, 20).forEach(expected::add);
            assertThat(blocksInRange(newOrder.subList(9, 21), 6, 20))
                    .as("set 1: four blocks not trained yet and the four added")
                    .containsExactlyInAnyOrderElementsOf(expected);
        }
    }

    @Test
    void shouldKeepEachDatasetsPositionWhenWeightsChange() {
        DataLedger before = ledger(List.of(1L, 2L), 6, 10);
        DataLedger paused = withWeights(before, 7, 0, 1);
        DataLedger after = withWeights(paused, 12, 3, 1);
        for (Function<DataLedger, SampleOrder> orderFactory : exactProportionOrders()) {
            List<Long> oldOrder = samples(orderFactory.apply(before), 0, 60);
            List<Long> newOrder = samples(orderFactory.apply(after), 0, 60);
            assertThat(newOrder.subList(0, 7)).isEqualTo(oldOrder.subList(0, 7));
            assertThat(newOrder.subList(7, 12)).as("dataset 0 has weight 0").allMatch(block -> block >= 6);
            for (long[] set : new long[][] {{0, 6}, {6, 16}}) {
                List<Long> setBlocks = blocksInRange(newOrder, set[0], set[1]);
                List<Long> baselineBlocks = blocksInRange(samples(orderFactory.apply(before), 0, 300), set[0], set[1]);
                assertThat(setBlocks)
                        .as("the order within the dataset is unchanged")
                        .isEqualTo(baselineBlocks.subList(0, setBlocks.size()));
            }
            assertThat(blocksInRange(newOrder.subList(12, 60), 0, 6))
                    .as("dataset 0 supplies 3/4 of the samples")
                    .hasSize(36);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10})
    void shouldUseEveryBlockOncePerEpochAcrossReweightingAndAppends(long seed) {
        Random random = new Random(seed);
        int sets = 2 + random.nextInt(3);
        List<Long> weights = new ArrayList<>();
        int[] blocks = new int[sets];
        for (int set = 0; set < sets; set++) {
            weights.add(1L + random.nextInt(9));
            blocks[set] = 1 + random.nextInt(20);
        }
        DataLedger ledger = ledger(weights, blocks);
        List<DataLedger> ledgerVersions = new ArrayList<>(List.of(ledger));
        List<Long> positions = new ArrayList<>(List.of(0L));
        long sampleIndex = 0;
        for (int change = 0; change < 12; change++) {
            sampleIndex += random.nextInt(60);
            if (random.nextBoolean()) {
                List<AppendRule.Candidate> addedShards = List.of(shard(random.nextInt(sets), 1 + random.nextInt(15)));
                ledger = ((AppendRule.Accept) AppendRule.decide(ledger, addedShards, sampleIndex)).ledger();
            } else {
                long[] newWeights = new long[sets];
                for (int set = 0; set < sets; set++) {
                    newWeights[set] = random.nextInt(10);
                }
                newWeights[random.nextInt(sets)] = 11L + change;
                ledger = withWeights(ledger, sampleIndex, newWeights);
            }
            ledgerVersions.add(ledger);
            positions.add(sampleIndex);
        }
        long end = sampleIndex + 200;
        for (Function<DataLedger, SampleOrder> orderFactory : exactProportionOrders()) {
            List<Long> sampledBlocks = sampledBlockIds(orderFactory.apply(ledger), ledger, end);
            for (int i = 0; i < ledgerVersions.size(); i++) {
                int until = Math.toIntExact(i + 1 < positions.size() ? positions.get(i + 1) : end);
                assertThat(sampledBlockIds(orderFactory.apply(ledgerVersions.get(i)), ledgerVersions.get(i), until))
                        .as("seed %d: changes after change %d do not alter earlier samples", seed, i)
                        .isEqualTo(sampledBlocks.subList(0, until));
            }
            assertNoRepeatsWithinEpochs(seed, ledgerVersions, positions, sampledBlocks);
        }
    }

    /** Checks that each dataset is sampled without replacement until it is exhausted. */
    private static void assertNoRepeatsWithinEpochs(
            long seed, List<DataLedger> ledgerVersions, List<Long> positions, List<Long> sampledBlocks) {
        int sets = ledgerVersions.get(0).sets().size();
        List<List<Long>> known = new ArrayList<>();
        List<List<Long>> unread = new ArrayList<>();
        for (int set = 0; set < sets; set++) {
            known.add(new ArrayList<>());
            unread.add(new ArrayList<>());
        }
        int next = 0;
        for (int n = 0; n < sampledBlocks.size(); n++) {
            while (next < ledgerVersions.size() && positions.get(next) <= n) {
                for (int set = 0; set < sets; set++) {
                    List<Long> addedBlocks = blockIds(ledgerVersions.get(next), set);
                    addedBlocks.removeAll(known.get(set));
                    known.get(set).addAll(addedBlocks);
                    unread.get(set).addAll(addedBlocks);
                }
                next++;
            }
            long block = sampledBlocks.get(n);
            int set = 0;
            while (!known.get(set).contains(block)) {
                set++;
            }
            if (unread.get(set).isEmpty()) {
                unread.get(set).addAll(known.get(set));
            }
            assertThat(unread.get(set).remove(block))
                    .as("seed %d: block %d is unused in this epoch at sample %d", seed, block, n)
                    .isTrue();
        }
    }

    /** Identifies blocks by shard and offset, because ledger-wide indexes shift when data is added. */
    private static List<Long> sampledBlockIds(SampleOrder order, DataLedger ledger, long end) {
        BlockTable table = new BlockTable(ledger);
        return samples(order, 0, end).stream()
                .map(block -> {
                    BlockAddress address = table.locate(block);
                    return blockId(table.shards().get(address.shard()), address.block());
                })
                .toList();
    }

    private static List<Long> blockIds(DataLedger ledger, int set) {
        List<Long> blockIds = new ArrayList<>();
        for (Segment segment : ledger.sets().get(set).segments()) {
            for (ShardEntry shard : segment.shards()) {
                LongStream.range(0, shard.blocks()).forEach(block -> blockIds.add(blockId(shard, block)));
            }
        }
        return blockIds;
    }

    private static long blockId(ShardEntry shard, long block) {
        return Long.parseLong(shard.sha256(), 16) * 1000 + block;
    }

    @Test
    void shouldRejectWeightChangesInSteelLlmsOrder() {
        assertThatThrownBy(() -> SampleOrder.steelLlm(SEED, withWeights(ledger(List.of(1L, 2L), 6, 10), 7, 1, 1)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("changed after sample 7");
    }

    @Test
    void shouldSelectDatasetsLikeSteelLlm() {
        // Python 3: r = random.Random(seed); [r.choices(sets, weights)[0] for _ in range(40)]
        assertThat(sampleDatasetLetters(3407, List.of(7L, 3L))).isEqualTo("aaaababbaaaababaaaabbabbaabbbaaaaaaaaaab");
        assertThat(sampleDatasetLetters(7, List.of(2L, 1L, 1L))).isEqualTo("aababaabaaaaacaabcbacacaaaacabbabaaabaab");
        PythonRandom random = new PythonRandom(3407);
        assertThat(List.of(random.random(), random.random(), random.random()))
                .containsExactly(0.056836637998436745, 0.13270277776504658, 0.21491599383387472);
    }

    @Test
    void shouldShuffleEachDatasetLikeSteelLlm() {
        DataLedger ledger = ledger(List.of(7L, 3L), 16, 8);
        List<Long> sampledBlocks = samples(SampleOrder.steelLlm(SEED, ledger), 0, 200);
        assertThat(blocksInRange(sampledBlocks, 0, 16).subList(0, 16))
                .isEqualTo(samples(SampleOrder.steelLlm(SEED, ledger(List.of(1L), 16)), 0, 16));
        assertThat(blocksInRange(sampledBlocks, 16, 24).subList(0, 16))
                .as("NumPy's two permutations of 8 from one generator")
                .containsExactly(23L, 21L, 19L, 16L, 20L, 17L, 18L, 22L, 21L, 18L, 17L, 16L, 20L, 23L, 22L, 19L);
        SampleOrder order = SampleOrder.steelLlm(SEED, ledger);
        long distantBlock = order.blockOf(200_000);
        assertThat(samples(order, 0, 200)).isEqualTo(sampledBlocks);
        assertThat(order.blockOf(200_000)).isEqualTo(distantBlock);
    }

    private static DataLedger withWeights(DataLedger ledger, long sampleIndex, long... weights) {
        AppendRule.Decision decision =
                MixtureRule.decide(ledger, LongStream.of(weights).boxed().toList(), sampleIndex);
        assertThat(decision).as(decision.reason()).isInstanceOf(AppendRule.Accept.class);
        return ((AppendRule.Accept) decision).ledger();
    }

    private static String sampleDatasetLetters(long seed, List<Long> weights) {
        SteelLlmMixtureSampler sampler = new SteelLlmMixtureSampler(seed, DataLedger.empty(weights));
        StringBuilder sets = new StringBuilder();
        for (int n = 0; n < 40; n++) {
            sets.append((char) ('a' + sampler.at(n).set()));
        }
        return sets.toString();
    }

    private static List<Function<DataLedger, SampleOrder>> exactProportionOrders() {
        return List.of(ledger -> SampleOrder.permuted(SEED, ledger), SampleOrder::sequential);
    }

    /** Creates a ledger with one shard per dataset. */
    private DataLedger ledger(List<Long> weights, int... blocks) {
        List<AppendRule.Candidate> shards = new ArrayList<>();
        for (int set = 0; set < blocks.length; set++) {
            shards.add(shard(set, blocks[set]));
        }
        return ((AppendRule.Accept) AppendRule.decide(DataLedger.empty(weights), shards, 0)).ledger();
    }

    private AppendRule.Candidate shard(int set, int blocks) {
        String hash = String.format("%064x", ++shardNumber);
        return new AppendRule.Candidate(set, "s" + shardNumber, new ShardEntry(hash, blocks));
    }

    /** Returns the blocks whose index is in {@code [first, end)}, preserving their order. */
    private static List<Long> blocksInRange(List<Long> blocks, long first, long end) {
        return blocks.stream().filter(block -> block >= first && block < end).toList();
    }

    private static List<Long> samples(SampleOrder order, long from, long to) {
        return LongStream.range(from, to).map(order::blockOf).boxed().toList();
    }
}
