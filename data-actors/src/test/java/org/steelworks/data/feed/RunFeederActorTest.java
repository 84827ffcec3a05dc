package org.steelworks.data.feed;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.aeron.AeronSettings;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.aeron.MediaDriverOwner;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.id.RunId;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.ledger.DataLedger;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.core.testkit.ActorKits;
import org.steelworks.core.testkit.InterruptAfter;
import org.steelworks.data.growth.Addition;
import org.steelworks.data.growth.DataRecord;
import org.steelworks.data.growth.ListedShard;
import org.steelworks.data.plan.FeedPlan;
import org.steelworks.data.shard.BlockSource;
import org.steelworks.data.shard.CandidateShards;
import org.steelworks.data.shard.DigestCache;
import org.steelworks.data.shard.ShardCopies;
import org.steelworks.data.shard.ShardFiles;
import org.steelworks.data.shard.ShardListing;
import org.steelworks.data.shard.format.TokenType;

/**
 * Tests how the run feeder selects a data node and fails over. Each node has its own media driver and copy of the
 * shards, and serves batches over UDP.
 */
@InterruptAfter(120)
class RunFeederActorTest {
    private static final RunId RUN = new RunId("run-1");
    private static final FeedPlan PLAN = new FeedPlan(4, 1, 2);
    private static final int BLOCK_TOKENS = 3;
    private static final int STEPS = 5;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    private Path folder;

    private ActorTestKit kit;
    private AeronSettings settings;
    private MediaDriverOwner workersDriver;
    private FakeFeedWorker worker;
    private TestProbe<RunFeeder.Report> reports;
    private final List<Node> nodes = new ArrayList<>();

    /** A simulated data node with its own media driver, feed agent and feed host. */
    private final class Node implements AutoCloseable {
        private final String name;
        private final MediaDriverOwner driver;
        private final FeedAgent agent;
        private final ActorRef<FeedHost.Command> host;

        Node(String name, boolean register) throws IOException {
            this.name = name;
            driver = MediaDriverOwner.start(settings, name, 1);
            agent = FeedAgent.start(
                    sink -> FakeFeedWorker.plane(name, settings, driver.driverFolder(), 1, sink),
                    settings.idleStrategy(),
                    FeedLimits.STANDARD);
            ShardCopies copies = new ShardCopies(List.of(new ShardCopies.Copy(corpus(), localCopyDir())));
            host = kit.spawn(FeedHost.create(agent, copies, name, register));
            nodes.add(this);
            if (register) {
                awaitListed(host);
            }
        }

        Path localCopyDir() {
            return folder.resolve(name);
        }

        Node withShards() throws IOException {
            writeShards(name);
            return this;
        }

        Node withAddedShards() throws IOException {
            writeAddedShards(name);
            return this;
        }

        void stopHost() {
            kit.stop(host, TIMEOUT);
        }

        @Override
        public void close() {
            agent.close();
            driver.close();
        }
    }

    private void writeShards(String node) throws IOException {
        ShardFiles.writeConsecutive(folder.resolve(node).resolve("data/a.bin"), TokenType.UINT16, 0, 20 * BLOCK_TOKENS);
    }

    private void writeAddedShards(String node) throws IOException {
        ShardFiles.writeConsecutive(
                folder.resolve(node).resolve("more/b.bin"), TokenType.UINT16, 500, 12 * BLOCK_TOKENS);
    }

    /** Adds a data node to a running feeder. The shards are written first, because the node is queried immediately. */
    private Node addDataNode(String name) throws IOException {
        writeShards(name);
        writeAddedShards(name);
        return new Node(name, true);
    }

    /** Waits until the receptionist lists the host, so that a new feeder will find it. */
    private void awaitListed(ActorRef<FeedHost.Command> host) {
        TestProbe<Receptionist.Listing> listings = kit.createTestProbe(Receptionist.Listing.class);
        kit.system().receptionist().tell(Receptionist.subscribe(FeedHost.KEY, listings.ref()));
        listings.fishForMessage(
                TIMEOUT,
                listing -> listing.getServiceInstances(FeedHost.KEY).contains(host)
                        ? FishingOutcomes.complete()
                        : FishingOutcomes.continueAndIgnore());
    }

    @BeforeEach
    void start() throws IOException {
        kit = ActorKits.create();
        settings = FakeFeedWorker.settings(Files.createDirectories(folder.resolve("aeron")));
        workersDriver = MediaDriverOwner.start(settings, "workers", 1);
        worker = new FakeFeedWorker("workers", 0, settings, workersDriver.driverFolder());
        reports = kit.createTestProbe(RunFeeder.Report.class);
    }

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
        nodes.forEach(Node::close);
        worker.close();
        workersDriver.close();
    }

    /** The path in the recipe. It does not exist, and each node maps it to its own copy. */
    private Path corpus() {
        return folder.resolve("corpus");
    }

    private ShardRequest request() {
        return new ShardRequest(
                RUN,
                List.of(new DataSpec.ShardSource(corpus().resolve("data").toString(), 1)),
                List.of(),
                List.of(),
                "data.json",
                BLOCK_TOKENS - 1,
                -1,
                false,
                DataSpec.Order.PERMUTED,
                7,
                PLAN,
                1000,
                null);
    }

    @Test
    void shouldRetryANodeThatLackedTheShardsBeforeFailing() throws IOException {
        Node coordinatorNode = new Node("control", false);
        Node first = new Node("data-1", true).withShards();
        Node lateNode = new Node("data-2", true);
        feeder(coordinatorNode, request());
        assertThat(nodeOf(expectReport(RunFeeder.Ready.class).source()))
                .as("the only node with shards is selected")
                .isSameAs(first);

        lateNode.withShards();
        first.stopHost();

        RunFeeder.Source second = expectReport(RunFeeder.FailedOver.class).source();
        assertThat(nodeOf(second)).isSameAs(lateNode);
        assertThat(second.reason().english()).startsWith("data-1 left the cluster; training data comes from data-2");
        lateNode.stopHost();
        assertThat(expectReport(RunFeeder.Failed.class).reason()).contains("there is no such file");
    }

    @Test
    void shouldRetryNodesWhileWaitingForShards() throws IOException {
        Node coordinatorNode = new Node("control", false);
        Node lateNode = new Node("data-1", true);
        AtomicLong clock = new AtomicLong();
        kit.spawn(RunFeeder.create(
                request(),
                1,
                new RunFeeder.LocalNode(coordinatorNode.host, coordinatorNode.name, true),
                reports.ref(),
                clock::get));
        String reason = expectReport(RunFeeder.Waiting.class).reason().english();
        while (!reason.contains("has read its shards")) {
            reason = expectReport(RunFeeder.Waiting.class).reason().english();
        }
        assertThat(expectReport(RunFeeder.Waiting.class).reason()).hasToString("the run waits for data nodes to join");

        clock.addAndGet(FeedFailover.RETRY_INTERVAL_NS);
        reports.expectNoMessage(Duration.ofMillis(2500));
        lateNode.withShards();
        clock.addAndGet(FeedFailover.RETRY_INTERVAL_NS);

        assertThat(expectReport(RunFeeder.Waiting.class).reason().english()).isEmpty();
        assertThat(nodeOf(expectReport(RunFeeder.Ready.class).source())).isSameAs(lateNode);
    }

    private ActorRef<RunFeeder.Command> feeder(Node coordinatorNode, ShardRequest request) {
        return kit.spawn(RunFeeder.create(
                request, 1, new RunFeeder.LocalNode(coordinatorNode.host, coordinatorNode.name, false), reports.ref()));
    }

    private <T extends RunFeeder.Report> T expectReport(Class<T> type) {
        RunFeeder.Report report = reports.receiveMessage(TIMEOUT);
        while (report instanceof RunFeeder.Waiting && type != RunFeeder.Waiting.class) {
            report = reports.receiveMessage(TIMEOUT);
        }
        assertThat(report).isInstanceOf(type);
        return type.cast(report);
    }

    private static DataRecord record(ShardListing listing) {
        return new DataRecord(listing.sets(), List.of());
    }

    private void serve(ActorRef<RunFeeder.Command> feeder, long generation, Endpoint feed, DataLedger ledger) {
        feeder.tell(new RunFeeder.Serve(
                new ShardSupervisor.Serve(generation, List.of(worker.member()), List.of(worker.endpoint()), ledger)));
        worker.joinGeneration(RUN, generation, feed);
    }

    /** Fetches a step, and identifies its blocks by their first tokens. */
    private List<Integer> step(long generation, long step) {
        FakeFeedWorker.await(
                "step " + step + " of generation " + generation,
                () -> {
                    worker.request(RUN, generation, 0, new LeafRange(0, PLAN.leaves()), step, step + 1);
                    return worker.tokens(RUN, generation, step, 0) != null
                            && worker.tokens(RUN, generation, step, 1) != null;
                },
                worker);
        List<Integer> firstTokens = new ArrayList<>();
        for (int leaf = 0; leaf < PLAN.leaves(); leaf++) {
            int[] tokens = worker.tokens(RUN, generation, step, leaf);
            for (int offset = 0; offset < tokens.length; offset += BLOCK_TOKENS) {
                firstTokens.add(tokens[offset]);
            }
        }
        return firstTokens;
    }

    private Node nodeOf(RunFeeder.Source source) {
        return nodes.stream()
                .filter(node -> node.agent.endpoint().equals(source.endpoint()))
                .findFirst()
                .orElseThrow();
    }

    /** Returns the blocks that a run without faults would read. */
    private List<Integer> expectedBlocks(Node node, DataLedger ledger, int steps, ShardRequest.Added... added)
            throws IOException {
        ShardCopies copies = new ShardCopies(List.of(new ShardCopies.Copy(corpus(), node.localCopyDir())));
        List<Integer> firstTokens = new ArrayList<>();
        RunShards reference = RunShards.open(request(), copies);
        for (ShardRequest.Added addition : added) {
            reference = reference.with(addition.set(), reference.candidateShards(addition));
        }
        try (RunShards opened = reference) {
            BlockSource source = opened.source(ledger);
            int[] ids = new int[BLOCK_TOKENS];
            for (long sample = 0; sample < (long) steps * PLAN.globalBatch(); sample++) {
                source.read(sample, ids, 0);
                firstTokens.add(ids[0]);
            }
        }
        return firstTokens;
    }

    @Test
    void shouldReportCorruptionOnlyInCopiesTheRunHasRead() throws IOException {
        Node coordinatorNode = new Node("control", false);
        new Node("data-1", true).withShards();
        ActorRef<RunFeeder.Command> feeder = feeder(coordinatorNode, request());
        String sha256 = expectReport(RunFeeder.Ready.class)
                .listing()
                .sets()
                .get(0)
                .get(0)
                .entry()
                .sha256();
        Path corrupt = ShardFiles.writeConsecutive(
                folder.resolve("data-2/data/a.bin"), TokenType.UINT16, 1, 20 * BLOCK_TOKENS);
        DigestCache.ofUser().record(corrupt, sha256);
        new Node("data-2", true);
        TestProbe<RunFeeder.Intact> intact = kit.createTestProbe(RunFeeder.Intact.class);

        feeder.tell(new RunFeeder.Check(sha256, Set.of("data-1"), 1 << 30, intact.ref()));
        intact.expectMessage(TIMEOUT, new RunFeeder.Intact(sha256));

        nodes.get(1).stopHost();
        assertThat(expectReport(RunFeeder.FailedOver.class).source().node()).isEqualTo("data-2");
        feeder.tell(new RunFeeder.Check(sha256, Set.of("data-1"), 1 << 30, intact.ref()));
        RunFeeder.Damaged damaged = expectReport(RunFeeder.Damaged.class);
        assertThat(damaged.node()).isEqualTo("data-2");
        assertThat(damaged.damage().file()).isEqualTo(corrupt.toString());
    }

    @Test
    void shouldResumeWithTheSameSamplesFromAnotherNode() throws IOException {
        Node coordinatorNode = new Node("control", false);
        new Node("data-1", true).withShards();
        new Node("data-2", true).withShards();
        new Node("data-3", true).withShards();
        ActorRef<RunFeeder.Command> feeder = feeder(coordinatorNode, request());
        RunFeeder.Ready ready = expectReport(RunFeeder.Ready.class);
        DataLedger ledger = record(ready.listing()).initialLedger(List.of(1.0));
        List<Integer> trainedBlocks = new ArrayList<>();
        Endpoint feed = ready.source().endpoint();
        assertThat(ready.source().local()).isFalse();

        serve(feeder, 1, feed, ledger);
        trainedBlocks.addAll(step(1, 1));
        trainedBlocks.addAll(step(1, 2));
        Node lost = nodeOf(ready.source());
        lost.stopHost();
        RunFeeder.Source second = expectReport(RunFeeder.FailedOver.class).source();
        assertThat(second.reason().english())
                .startsWith(lost.name + " left the cluster; training data comes from data-");
        serve(feeder, 2, second.endpoint(), ledger);
        assertThat(step(2, 2)).as("the interrupted step gets the same samples").isEqualTo(trainedBlocks.subList(4, 8));
        trainedBlocks.addAll(step(2, 3));
        Node broken = nodeOf(second);
        Files.delete(broken.localCopyDir().resolve("data/a.bin"));
        worker.request(RUN, 2, 0, new LeafRange(0, PLAN.leaves()), 4, 5);
        FakeFeedWorker.await(
                "the failure",
                () -> {
                    worker.request(RUN, 2, 0, new LeafRange(0, PLAN.leaves()), 4, 5);
                    return broken.agent.dataPlaneCounters().refused() > 0;
                },
                worker);
        RunFeeder.Source third = expectReport(RunFeeder.FailedOver.class).source();
        assertThat(third.reason().english()).contains(broken.name + " no longer feeds the run", "a.bin", "is gone now");
        serve(feeder, 3, third.endpoint(), ledger);
        trainedBlocks.addAll(step(3, 4));
        trainedBlocks.addAll(step(3, 5));

        assertThat(trainedBlocks)
                .as("one epoch over all blocks")
                .doesNotHaveDuplicates()
                .hasSize(STEPS * PLAN.globalBatch());
        Node healthyNode = nodeOf(third);
        assertThat(trainedBlocks).isEqualTo(expectedBlocks(healthyNode, ledger, STEPS));

        healthyNode.stopHost();
        assertThat(expectReport(RunFeeder.Failed.class).reason())
                .as("the coordinator's node was tried last")
                .contains("control: " + coordinatorNode.localCopyDir().resolve("data"));
    }

    @Test
    void shouldFallBackToTheCoordinatorsNode() throws IOException {
        Node coordinatorNode = new Node("control", false).withShards();
        new Node("data-1", true);
        ActorRef<RunFeeder.Command> feeder = feeder(coordinatorNode, request());
        RunFeeder.Ready ready = expectReport(RunFeeder.Ready.class);
        assertThat(ready.source().local()).isTrue();
        assertThat(nodeOf(ready.source())).isSameAs(coordinatorNode);
        DataLedger ledger = record(ready.listing()).initialLedger(List.of(1.0));
        serve(feeder, 1, ready.source().endpoint(), ledger);
        assertThat(step(1, 1)).isEqualTo(expectedBlocks(coordinatorNode, ledger, 1));
    }

    @Test
    void shouldReportTheMissingShardPath() throws IOException {
        Node coordinatorNode = new Node("control", false);
        feeder(coordinatorNode, request());
        assertThat(expectReport(RunFeeder.Failed.class).reason())
                .as("the error omits the node name if there is only one node")
                .startsWith(coordinatorNode.localCopyDir().resolve("data").toString());
    }

    @Test
    void shouldNotStartIfNodesHaveDifferentShards() throws IOException {
        Node coordinatorNode = new Node("control", false).withShards();
        new Node("data-1", true).withShards();
        Node other = new Node("data-2", true);
        ShardFiles.writeConsecutive(other.localCopyDir().resolve("data/a.bin"), TokenType.UINT16, 1, 20 * BLOCK_TOKENS);
        feeder(coordinatorNode, request());
        assertThat(expectReport(RunFeeder.Failed.class).reason())
                .contains("different shards", "data-1", "data-2", "data/a.bin with sha256");
    }

    @Test
    void shouldRejectANodeWithMismatchedShards() throws IOException {
        Node coordinatorNode = new Node("control", false);
        Node matchingNode = new Node("data-1", true).withShards();
        Node mismatchedNode = new Node("data-2", true);
        ShardFiles.writeConsecutive(
                mismatchedNode.localCopyDir().resolve("data/a.bin"), TokenType.UINT16, 1, 20 * BLOCK_TOKENS);
        feeder(coordinatorNode, request().withListed(listing(matchingNode).sets()));
        assertThat(nodeOf(expectReport(RunFeeder.Ready.class).source())).isSameAs(matchingNode);
        matchingNode.stopHost();
        assertThat(expectReport(RunFeeder.Failed.class).reason())
                .contains("data-2: data/a.bin was changed", "data.json", "control: ");
    }

    @Test
    void shouldSwitchToTheNodeThatHasTheAddedShards() throws IOException {
        Node coordinatorNode = new Node("control", false);
        new Node("data-1", true).withShards();
        new Node("data-2", true).withShards();
        ActorRef<RunFeeder.Command> feeder = feeder(coordinatorNode, request());
        RunFeeder.Ready ready = expectReport(RunFeeder.Ready.class);
        ShardRequest.Added addition =
                new ShardRequest.Added(0, List.of(corpus().resolve("more").toString()));
        feeder.tell(new RunFeeder.Offer(addition));
        assertThat(expectReport(RunFeeder.OfferRejected.class).reason())
                .contains("data-1: ", "data-2: ", "more: there is no such file");

        Node activeNode = nodeOf(ready.source());
        Node other = nodes.stream()
                .filter(node -> node != activeNode && node != coordinatorNode)
                .findFirst()
                .orElseThrow();
        other.withAddedShards();
        feeder.tell(new RunFeeder.Offer(addition));
        RunFeeder.OfferAccepted offered = expectReport(RunFeeder.OfferAccepted.class);
        assertThat(offered.shards()).extracting(ListedShard::name).containsExactly("more/b.bin");
        feeder.tell(new RunFeeder.CommitAddition(addition, offered.shards()));
        RunFeeder.Source newSource = expectReport(RunFeeder.FailedOver.class).source();
        assertThat(nodeOf(newSource)).as("the node with the added shards").isSameAs(other);

        DataRecord extendedRecord = record(ready.listing())
                .with(new Addition(0, addition.paths(), offered.shards(), null))
                .scheduledAt(new DataPlace(2, 3));
        DataLedger ledger = extendedRecord.ledger(List.of(1.0), PLAN.globalBatch());
        serve(feeder, 3, newSource.endpoint(), ledger);
        List<Integer> trainedBlocks = new ArrayList<>();
        for (long step = 1; step <= 8; step++) {
            trainedBlocks.addAll(step(3, step));
        }
        assertThat(trainedBlocks)
                .doesNotHaveDuplicates()
                .hasSize(32)
                .isEqualTo(expectedBlocks(other, ledger, 8, addition));

        Node late = addDataNode("data-9");
        other.stopHost();
        assertThat(nodeOf(expectReport(RunFeeder.FailedOver.class).source())).isSameAs(late);
    }

    @Test
    void shouldFailOverFromAnUnresponsiveNode() throws IOException {
        Node coordinatorNode = new Node("control", false);
        Node withShards = new Node("aside", false).withShards();
        AtomicLong nowNs = new AtomicLong();
        TestProbe<FeedHost.Command> host = kit.createTestProbe(FeedHost.Command.class);
        TestProbe<ShardSupervisor.Command> supervisor = kit.createTestProbe(ShardSupervisor.Command.class);
        kit.system().receptionist().tell(Receptionist.register(FeedHost.KEY, host.ref()));
        kit.spawn(RunFeeder.create(
                request(),
                1,
                new RunFeeder.LocalNode(coordinatorNode.host, coordinatorNode.name, false),
                reports.ref(),
                nowNs::get));
        FeedHost.Feed feedRequest = host.expectMessageClass(FeedHost.Feed.class, TIMEOUT);
        Endpoint paused = new Endpoint("data-0", 3, "127.0.0.1:9");
        feedRequest
                .replyTo()
                .tell(new ShardSupervisor.Opened(
                        RUN, "data-0", listing(withShards), paused, supervisor.ref(), List.of()));
        assertThat(expectReport(RunFeeder.Ready.class).source().endpoint()).isEqualTo(paused);
        Node data = addDataNode("data-1");

        for (int ping = 0; ping < 4; ping++) {
            supervisor.expectMessageClass(ShardSupervisor.Ping.class, TIMEOUT);
            nowNs.addAndGet(1_000_000_000L);
            feedRequest.replyTo().tell(new ShardSupervisor.Here(RUN, 0));
        }
        // The node stops responding.
        for (int ping = 0; ping < 8; ping++) {
            supervisor.expectMessageClass(ShardSupervisor.Ping.class, TIMEOUT);
            nowNs.addAndGet(1_000_000_000L);
        }
        RunFeeder.Source source = expectReport(RunFeeder.FailedOver.class).source();
        assertThat(nodeOf(source)).isSameAs(data);
        assertThat(source.reason().english()).startsWith("data-0 does not answer; training data comes from data-1 now");
    }

    @Test
    void shouldNotFailOverWhenAddedShardsAreOfferedAgain() throws IOException {
        Node coordinatorNode = new Node("control", false);
        Node unregistered = new Node("aside", false).withShards().withAddedShards();
        TestProbe<FeedHost.Command> host = kit.createTestProbe(FeedHost.Command.class);
        TestProbe<ShardSupervisor.Command> supervisor = kit.createTestProbe(ShardSupervisor.Command.class);
        kit.system().receptionist().tell(Receptionist.register(FeedHost.KEY, host.ref()));
        ActorRef<RunFeeder.Command> feeder = kit.spawn(RunFeeder.create(
                request(),
                1,
                new RunFeeder.LocalNode(coordinatorNode.host, coordinatorNode.name, false),
                reports.ref(),
                () -> 0));
        FeedHost.Feed feedRequest = host.expectMessageClass(FeedHost.Feed.class, TIMEOUT);
        Endpoint activeEndpoint = new Endpoint("data-0", 3, "127.0.0.1:9");
        feedRequest
                .replyTo()
                .tell(new ShardSupervisor.Opened(
                        RUN, "data-0", listing(unregistered), activeEndpoint, supervisor.ref(), List.of()));
        assertThat(expectReport(RunFeeder.Ready.class).source().endpoint()).isEqualTo(activeEndpoint);
        addDataNode("data-1");
        ShardRequest.Added addition =
                new ShardRequest.Added(0, List.of(corpus().resolve("more").toString()));

        feeder.tell(new RunFeeder.Offer(addition));
        supervisor.fishForMessage(
                TIMEOUT,
                command -> command instanceof ShardSupervisor.Add
                        ? FishingOutcomes.complete()
                        : FishingOutcomes.continueAndIgnore());
        List<ListedShard> shards = offered(unregistered, addition);
        feedRequest.replyTo().tell(new ShardSupervisor.Added(RUN, addition, shards, List.of()));
        assertThat(expectReport(RunFeeder.OfferAccepted.class).shards()).isEqualTo(shards);
        feeder.tell(new RunFeeder.CommitAddition(addition, shards));

        feeder.tell(new RunFeeder.Offer(addition));

        assertThat(expectReport(RunFeeder.OfferAccepted.class).shards())
                .as("accepted without a second reply from the active node")
                .isEqualTo(shards);
        // The other node replies again during this wait, which must not trigger a failover.
        reports.expectNoMessage(Duration.ofMillis(2500));
    }

    private List<ListedShard> offered(Node node, ShardRequest.Added addition) throws IOException {
        ShardCopies copies = new ShardCopies(List.of(new ShardCopies.Copy(corpus(), node.localCopyDir())));
        try (RunShards opened = RunShards.open(request(), copies);
                CandidateShards offer = opened.candidateShards(addition)) {
            return offer.listShards();
        }
    }

    private ShardListing listing(Node node) throws IOException {
        ShardCopies copies = new ShardCopies(List.of(new ShardCopies.Copy(corpus(), node.localCopyDir())));
        try (RunShards opened = RunShards.open(request(), copies)) {
            return opened.listing();
        }
    }
}
