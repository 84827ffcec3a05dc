package org.steelworks.data.feed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.aeron.AeronSettings;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.aeron.MediaDriverOwner;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.frame.FrameRejection;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.RunId;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.ledger.DataLedger;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.core.testkit.Faults;
import org.steelworks.core.testkit.InterruptAfter;
import org.steelworks.core.testkit.SeedExtension;
import org.steelworks.data.feed.FeedCounters.Counter;
import org.steelworks.data.growth.DataRecord;
import org.steelworks.data.plan.FeedPlan;
import org.steelworks.data.shard.BlockSource;
import org.steelworks.data.shard.ShardCopies;
import org.steelworks.data.shard.ShardFiles;
import org.steelworks.data.shard.format.TokenType;

/**
 * Tests that {@link FeedAgent} serves token blocks to workers. The shards hold the tokens 0, 1, 2, …, so with block
 * length b, sample s is s·b … s·b + b - 1.
 */
@InterruptAfter(90)
@ExtendWith(SeedExtension.class)
class FeedAgentTest {
    private static final RunId RUN = new RunId("run-1");
    private static final int BLOCK_LENGTH = 5;

    /** 8 sequences per step, split into 4 leaves of 2 sequences. */
    private static final FeedPlan PLAN = new FeedPlan(8, 2, 1);

    @TempDir
    private Path folder;

    private final List<AutoCloseable> resources = new ArrayList<>();
    private final Queue<String> failures = new ConcurrentLinkedQueue<>();
    private AeronSettings settings;
    private MediaDriverOwner driver;
    private FeedAgent agent;

    @AfterEach
    void closeAll() throws Exception {
        for (int i = resources.size() - 1; i >= 0; i--) {
            resources.get(i).close();
        }
    }

    private final Map<RunShards, BlockSource> sources = new IdentityHashMap<>();

    private <T extends AutoCloseable> T closeLater(T opened) {
        resources.add(opened);
        return opened;
    }

    private void start(FeedLimits limits, String... overrides) throws IOException {
        settings = FakeFeedWorker.settings(Files.createDirectories(folder.resolve("aeron")), overrides);
        driver = closeLater(MediaDriverOwner.start(settings, "node-1", 1));
        agent = closeLater(FeedAgent.start(
                sink -> FakeFeedWorker.plane(settings, driver.driverFolder(), 1, sink),
                settings.idleStrategy(),
                limits));
    }

    private FakeFeedWorker worker(int slot) {
        return closeLater(new FakeFeedWorker(slot, settings, driver.driverFolder()));
    }

    /** Creates two shards that each hold half of the samples. */
    private RunShards shards(RunId run, FeedPlan plan, int block, int samples) throws IOException {
        Path data = folder.resolve(run.value());
        int half = samples / 2 * block;
        TokenType tokenType = half <= 1 << 16 ? TokenType.UINT16 : TokenType.INT32;
        ShardFiles.writeConsecutive(data.resolve("a.bin"), tokenType, 0, half);
        ShardFiles.writeConsecutive(data.resolve("b.bin"), TokenType.INT32, half, samples * block - half);
        return closeLater(RunShards.open(
                new ShardRequest(
                        run,
                        List.of(new DataSpec.ShardSource(data.toString(), 1)),
                        List.of(),
                        List.of(),
                        "data.json",
                        block - 1,
                        -1,
                        false,
                        DataSpec.Order.SEQUENTIAL,
                        1,
                        plan,
                        samples * block,
                        null),
                ShardCopies.NONE));
    }

    private FeedAssignment assignment(
            RunShards shards, long generation, List<Member> members, List<Endpoint> endpoints) {
        BlockSource source = sources.computeIfAbsent(shards, opened -> {
            try {
                return opened.source(ledger(opened));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        return shards.order(generation, members, endpoints, source);
    }

    /** Returns the initial data ledger for these shards. */
    static DataLedger ledger(RunShards shards) {
        return new DataRecord(shards.listing().sets(), List.of()).initialLedger(List.of(1.0));
    }

    private void serve(RunShards shards, long generation, FakeFeedWorker... members) {
        List<Endpoint> endpoints =
                Arrays.stream(members).map(FakeFeedWorker::endpoint).toList();
        FeedAssignment assignment = assignment(
                shards,
                generation,
                Arrays.stream(members).map(FakeFeedWorker::member).toList(),
                endpoints);
        assertThat(agent.serve(assignment, failures::add)).isTrue();
        for (FakeFeedWorker member : members) {
            member.joinGeneration(shards.request().run(), generation, agent.endpoint());
        }
    }

    /** Repeats requests, like a worker, until all leaves of steps [first, end) have arrived. */
    private void fetch(FakeFeedWorker worker, long generation, int sender, LeafRange leaves, long first, long end) {
        long[] nextRequestNs = {System.nanoTime()};
        FakeFeedWorker.await(
                "leaves " + leaves + " of steps " + first + " to " + end,
                () -> {
                    if (System.nanoTime() - nextRequestNs[0] >= 0) {
                        for (long step = first; step < end; step++) {
                            if (!hasAllLeaves(worker, generation, leaves, step, step + 1)) {
                                worker.request(RUN, generation, sender, leaves, step, step + 1);
                            }
                        }
                        nextRequestNs[0] = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(100);
                    }
                    return hasAllLeaves(worker, generation, leaves, first, end);
                },
                worker);
    }

    private static boolean hasAllLeaves(
            FakeFeedWorker worker, long generation, LeafRange leaves, long first, long end) {
        for (long step = first; step < end; step++) {
            for (int leaf = leaves.from(); leaf < leaves.to(); leaf++) {
                if (worker.tokens(RUN, generation, step, leaf) == null) {
                    return false;
                }
            }
        }
        return true;
    }

    private static int[] tokenRange(int first, int count) {
        return IntStream.range(first, first + count).toArray();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldSendEachMemberItsRequestedTokens(boolean udp) throws IOException {
        start(FeedLimits.STANDARD, "force-udp = " + udp);
        RunShards shards = shards(RUN, PLAN, BLOCK_LENGTH, 40);
        FakeFeedWorker workerA = worker(0);
        FakeFeedWorker workerB = worker(1);

        serve(shards, 1, workerA, workerB);
        fetch(workerA, 1, 0, new LeafRange(0, 1), 1, 4);
        fetch(workerB, 1, 1, new LeafRange(1, 4), 1, 4);
        serve(shards, 2, workerB, workerA);
        fetch(workerB, 2, 0, new LeafRange(0, 4), 3, 6);
        fetch(workerA, 2, 1, new LeafRange(0, 4), 6, 7);

        assertThat(workerA.tokens(RUN, 1, 1, 0)).isEqualTo(tokenRange(0, 10));
        assertThat(workerA.tokens(RUN, 1, 3, 0)).isEqualTo(tokenRange(80, 10));
        assertThat(workerB.tokens(RUN, 1, 1, 1)).isEqualTo(tokenRange(10, 10));
        assertThat(workerB.tokens(RUN, 1, 3, 2)).isEqualTo(tokenRange(100, 10));
        assertThat(workerB.tokens(RUN, 2, 3, 2)).isEqualTo(tokenRange(100, 10));
        assertThat(workerB.tokens(RUN, 2, 5, 3)).isEqualTo(tokenRange(190, 10));
        assertThat(workerA.tokens(RUN, 2, 6, 0)).as("the second epoch").isEqualTo(tokenRange(0, 10));
        assertThat(workerA.arrivals()).filteredOn(key -> key.generation() == 1).allMatch(key -> key.leaf() == 0);
        assertThat(failures).isEmpty();
    }

    @Test
    void shouldFeedTwoRunsToOneMember() throws IOException {
        start(FeedLimits.STANDARD);
        RunId second = new RunId("run-2");
        FakeFeedWorker worker = worker(0);
        serve(shards(RUN, PLAN, BLOCK_LENGTH, 8), 1, worker);
        serve(shards(second, new FeedPlan(4, 1, 1), 3, 8), 7, worker);

        fetch(worker, 1, 0, new LeafRange(0, 4), 1, 2);
        assertThat(worker.request(second, 7, 0, new LeafRange(3, 4), 2, 3)).isTrue();
        FakeFeedWorker.await("the second run", () -> worker.tokens(second, 7, 2, 3) != null, worker);
        assertThat(worker.tokens(second, 7, 2, 3)).isEqualTo(tokenRange(21, 3));

        assertThat(agent.stopServing(second).toCompletableFuture()).succeedsWithin(60, TimeUnit.SECONDS);
        worker.arrivals().clear();
        worker.request(second, 7, 0, new LeafRange(0, 4), 1, 2);
        fetch(worker, 1, 0, new LeafRange(0, 1), 1, 2);
        worker.arrivals().clear();
        worker.request(RUN, 1, 0, new LeafRange(0, 1), 1, 2);
        FakeFeedWorker.await("the first run alone", () -> !worker.arrivals().isEmpty(), worker);
        assertThat(worker.arrivals()).allMatch(key -> key.runTag() == RUN.tag());
        assertThat(agent.dataPlaneCounters().refused(FrameRejection.OTHER_RUN)).isEqualTo(1);
    }

    @Test
    void shouldNotServeAnOlderGenerationOrANonMember() throws IOException {
        start(FeedLimits.STANDARD);
        RunShards shards = shards(RUN, PLAN, BLOCK_LENGTH, 8);
        FakeFeedWorker workerA = worker(0);
        FakeFeedWorker workerB = worker(1);
        serve(shards, 1, workerA, workerB);
        fetch(workerA, 1, 0, new LeafRange(0, 1), 1, 2);
        serve(shards, 2, workerB);
        fetch(workerB, 2, 0, new LeafRange(0, 4), 1, 2);
        serve(shards, 1, workerA);

        long requestCount = agent.counters().get(Counter.ASKED);
        workerA.arrivals().clear();
        assertThat(workerA.request(RUN, 1, 0, new LeafRange(0, 4), 1, 2)).isTrue();
        assertThat(workerA.request(RUN, 2, 1, new LeafRange(0, 4), 1, 2)).isTrue();
        assertThat(workerA.request(RUN, 3, 0, new LeafRange(0, 4), 1, 2)).isTrue();
        FakeFeedWorker.await(
                "three refusals",
                () -> agent.dataPlaneCounters().refused(FrameRejection.STALE) == 1
                        && agent.dataPlaneCounters().refused(FrameRejection.UNWANTED) == 2,
                workerA,
                workerB);

        assertThat(agent.counters().get(Counter.ASKED)).isEqualTo(requestCount);
        assertThat(workerA.arrivals()).isEmpty();
    }

    @Test
    void shouldBoundBufferingForAStalledMember() throws IOException {
        int block = 1025;
        start(new FeedLimits(4, 1 << 20, 1, 8, 2));
        RunShards shards = shards(RUN, new FeedPlan(64, 1, 1), block, 256);
        FakeFeedWorker slow = worker(0);
        FakeFeedWorker quick = worker(1);
        serve(shards, 1, slow, quick);
        fetch(slow, 1, 0, new LeafRange(0, 1), 1, 2);

        slow.arrivals().clear();
        assertThat(slow.request(RUN, 1, 0, new LeafRange(0, 64), 2, 3)).isTrue();
        assertThat(slow.request(RUN, 1, 0, new LeafRange(0, 64), 3, 4)).isTrue();
        fetch(quick, 1, 1, new LeafRange(0, 64), 1, 3);
        for (int leaf = 0; leaf < 64; leaf++) {
            assertThat(quick.tokens(RUN, 1, 2, leaf)).isEqualTo(tokenRange((64 + leaf) * block, block));
        }
        FeedCounters counters = agent.counters();
        assertThat(counters.get(Counter.TURNED_AWAY))
                .as("rejected requests for the slow member's step 3")
                .isPositive();
        long logged = counters.get(Counter.LOGGED);
        assertThat(counters.get(Counter.READ) - logged).as("leaves in buffers").isLessThanOrEqualTo(4);

        FakeFeedWorker.await("step 2", () -> hasAllLeaves(slow, 1, new LeafRange(0, 64), 2, 3), slow);
        fetch(slow, 1, 0, new LeafRange(0, 64), 3, 4);
        assertThat(slow.tokens(RUN, 1, 2, 63)).isEqualTo(tokenRange(127 * block, block));
        assertThat(slow.tokens(RUN, 1, 3, 63)).isEqualTo(tokenRange(191 * block, block));
        assertThat(failures).isEmpty();
    }

    @Test
    void shouldRejectOutOfRangeRequests() throws IOException {
        start(FeedLimits.STANDARD);
        FakeFeedWorker worker = worker(0);
        serve(shards(RUN, PLAN, BLOCK_LENGTH, 8), 1, worker);
        fetch(worker, 1, 0, new LeafRange(0, 1), 1, 2);

        worker.arrivals().clear();
        worker.request(RUN, 1, 0, new LeafRange(0, 5), 1, 2);
        worker.request(RUN, 1, 0, new LeafRange(0, 1), 0, 2);
        worker.request(RUN, 1, 0, new LeafRange(2, 2), 1, Long.MAX_VALUE);
        fetch(worker, 1, 0, new LeafRange(0, 1), 5, 6);

        assertThat(agent.counters().get(Counter.MALFORMED)).isEqualTo(2);
        assertThat(worker.arrivals()).extracting(FrameKey::step).containsOnly(5L);
    }

    @Test
    @Faults(54)
    void shouldReportAChangedShardAndSendNothingMore() throws IOException {
        start(FeedLimits.STANDARD);
        RunShards shards = shards(RUN, PLAN, BLOCK_LENGTH, 16);
        FakeFeedWorker worker = worker(0);
        serve(shards, 1, worker);
        fetch(worker, 1, 0, new LeafRange(0, 4), 1, 2);

        Path second = folder.resolve("run-1/b.bin");
        ShardFiles.writeConsecutive(second, TokenType.INT32, 7, 41);
        long[] nextRequestNs = {System.nanoTime()};
        FakeFeedWorker.await(
                "the report",
                () -> {
                    if (System.nanoTime() - nextRequestNs[0] >= 0) {
                        worker.request(RUN, 1, 0, new LeafRange(0, 4), 2, 3);
                        nextRequestNs[0] = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(100);
                    }
                    return !failures.isEmpty();
                },
                worker);
        assertThat(failures).singleElement().asString().contains("b.bin").contains("was changed while it was in use");

        worker.arrivals().clear();
        worker.request(RUN, 1, 0, new LeafRange(0, 1), 1, 2);
        FakeFeedWorker.await(
                "a refused request", () -> agent.dataPlaneCounters().refused(FrameRejection.OTHER_RUN) > 0, worker);
        serve(shards, 2, worker);
        FakeFeedWorker.await("the same report", () -> failures.size() == 2, worker);
        assertThat(worker.arrivals()).isEmpty();
        assertThat(agent.stopServing(RUN).toCompletableFuture()).succeedsWithin(60, TimeUnit.SECONDS);
    }

    @Test
    void shouldNotReadShardsAfterStopCompletes() throws IOException {
        start(FeedLimits.STANDARD);
        FakeFeedWorker worker = worker(0);
        for (int round = 1; round <= 20; round++) {
            RunShards shards = shards(RUN, PLAN, BLOCK_LENGTH, 8);
            serve(shards, round, worker);
            fetch(worker, round, 0, new LeafRange(0, 1), 1, 2);
            for (int i = 0; i < 50; i++) {
                worker.request(RUN, round, 0, new LeafRange(0, 4), 10L * i + 1, 10L * i + 11);
            }
            assertThat(agent.stopServing(RUN).toCompletableFuture()).succeedsWithin(60, TimeUnit.SECONDS);
            shards.close();
        }
        assertThat(failures).isEmpty();
        // Each round waits for one leaf. Stopping may cancel all the other reads.
        assertThat(agent.counters().get(Counter.READ)).isGreaterThanOrEqualTo(20);
    }

    @Test
    void shouldReportAMemberThatCannotBeReached() throws IOException {
        start(FeedLimits.STANDARD);
        RunShards shards = shards(RUN, PLAN, BLOCK_LENGTH, 8);
        FakeFeedWorker worker = worker(0);
        FeedAssignment assignment =
                assignment(shards, 1, List.of(worker.member()), List.of(new Endpoint("machine-2", 9, "")));
        assertThat(agent.serve(assignment, failures::add)).isTrue();
        FakeFeedWorker.await("the report", () -> !failures.isEmpty(), worker);
        assertThat(failures).singleElement().asString().contains("machine-2").contains("has no udp address");
    }

    /** Waits for Aeron's driver timeout. */
    @Test
    @Tag("long")
    void shouldReportDriverLossToCurrentAndFutureRuns() throws IOException {
        start(FeedLimits.STANDARD);
        RunShards shards = shards(RUN, PLAN, BLOCK_LENGTH, 8);
        FakeFeedWorker worker = worker(0);
        serve(shards, 1, worker);
        fetch(worker, 1, 0, new LeafRange(0, 1), 1, 2);
        worker.close();
        driver.close();
        resources.remove(driver);
        resources.remove(worker);

        await().atMost(30, TimeUnit.SECONDS).until(() -> !failures.isEmpty());
        assertThat(failures)
                .singleElement()
                .asString()
                .contains("the media driver")
                .contains("is lost");
        FeedAssignment later = assignment(shards, 2, List.of(), List.of());
        assertThat(agent.serve(later, failures::add)).isTrue();
        await().atMost(30, TimeUnit.SECONDS).until(() -> failures.size() == 2);
        assertThat(agent.stopServing(RUN).toCompletableFuture()).succeedsWithin(60, TimeUnit.SECONDS);
    }
}
