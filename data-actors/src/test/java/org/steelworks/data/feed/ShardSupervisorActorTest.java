package org.steelworks.data.feed;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.aeron.AeronSettings;
import org.steelworks.core.aeron.MediaDriverOwner;
import org.steelworks.core.frame.FrameRejection;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.id.RunId;
import org.steelworks.core.io.Disk;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.ledger.DataLedger;
import org.steelworks.core.ledger.ShardEntry;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.core.testkit.ActorKits;
import org.steelworks.core.testkit.InterruptAfter;
import org.steelworks.data.growth.Addition;
import org.steelworks.data.growth.DataRecord;
import org.steelworks.data.growth.ListedShard;
import org.steelworks.data.plan.FeedPlan;
import org.steelworks.data.shard.ShardCopies;
import org.steelworks.data.shard.ShardFiles;
import org.steelworks.data.shard.format.TokenType;

@InterruptAfter(60)
class ShardSupervisorActorTest {
    private static final RunId RUN = new RunId("run-1");
    private static final FeedPlan PLAN = new FeedPlan(4, 1, 2);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    private Path folder;

    private final ActorTestKit kit = ActorKits.create();
    private final TestProbe<ShardSupervisor.Answer> probe = kit.createTestProbe(ShardSupervisor.Answer.class);
    private AeronSettings settings;
    private MediaDriverOwner driver;
    private FeedAgent agent;
    private FakeFeedWorker worker;
    private ActorRef<ShardSupervisor.Command> supervisor;

    @BeforeEach
    void start() throws IOException {
        settings = FakeFeedWorker.settings(Files.createDirectories(folder.resolve("aeron")));
        driver = MediaDriverOwner.start(settings, "node-1", 1);
        agent = FeedAgent.start(
                sink -> FakeFeedWorker.plane(settings, driver.driverFolder(), 1, sink),
                settings.idleStrategy(),
                FeedLimits.STANDARD);
        worker = new FakeFeedWorker(0, settings, driver.driverFolder());
        supervisor = spawn();
        ShardFiles.writeConsecutive(folder.resolve("data/a.bin"), TokenType.UINT16, 100, 24);
    }

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
        worker.close();
        agent.close();
        driver.close();
    }

    private ActorRef<ShardSupervisor.Command> spawn() {
        return kit.spawn(ShardSupervisor.create(agent, ShardCopies.NONE, "data-1"));
    }

    private ShardRequest request(List<List<ListedShard>> listedShards) {
        String data = folder.resolve("data").toString();
        return new ShardRequest(
                RUN,
                List.of(new DataSpec.ShardSource(data, 1)),
                List.of(),
                listedShards,
                "data.json",
                2,
                -1,
                false,
                DataSpec.Order.SEQUENTIAL,
                1,
                PLAN,
                500,
                null);
    }

    private ShardSupervisor.Opened open() {
        supervisor.tell(new ShardSupervisor.Open(request(List.of()), probe.ref()));
        return probe.expectMessageClass(ShardSupervisor.Opened.class, TIMEOUT);
    }

    /** Returns the initial data ledger for the opened shards. */
    private static DataLedger ledger(ShardSupervisor.Opened opened) {
        return record(opened).initialLedger(List.of(1.0));
    }

    private static DataRecord record(ShardSupervisor.Opened opened) {
        return new DataRecord(opened.listing().sets(), List.of());
    }

    private ShardSupervisor.Serve serve(long generation, DataLedger ledger) {
        return new ShardSupervisor.Serve(generation, List.of(worker.member()), List.of(worker.endpoint()), ledger);
    }

    private void fetch(long generation, long step, int leaf) {
        worker.joinGeneration(RUN, generation, agent.endpoint());
        FakeFeedWorker.await(
                "leaf " + leaf + " of step " + step,
                () -> {
                    worker.request(RUN, generation, 0, new LeafRange(leaf, leaf + 1), step, step + 1);
                    return worker.tokens(RUN, generation, step, leaf) != null;
                },
                worker);
    }

    /** Returns whether this process has an open file descriptor for the shard, according to /proc/self/fd. */
    private boolean isOpen() throws IOException {
        Path shard = folder.resolve("data/a.bin").toRealPath();
        for (Path descriptor : Disk.list(Path.of("/proc/self/fd"))) {
            if (descriptor.toFile().getCanonicalFile().toPath().equals(shard)) {
                return true;
            }
        }
        return false;
    }

    private void awaitClosed() {
        Awaitility.await().atMost(TIMEOUT).until(() -> !isOpen());
    }

    @Test
    void shouldServeShardsAndCloseTheirFilesWhenIdle() throws IOException {
        ShardSupervisor.Opened opened = open();
        assertThat(opened.run()).isEqualTo(RUN);
        assertThat(opened.node()).isEqualTo("data-1");
        assertThat(opened.endpoint()).isEqualTo(agent.endpoint());
        assertThat(opened.supervisor()).isEqualTo(supervisor);
        assertThat(opened.listing().sets().get(0))
                .extracting(shard -> shard.entry().blocks())
                .containsExactly(8L);

        supervisor.tell(serve(1, ledger(opened)));
        fetch(1, 2, 1);
        assertThat(worker.tokens(RUN, 1, 2, 1)).containsExactly(118, 119, 120, 121, 122, 123);
        supervisor.tell(serve(2, ledger(opened)));
        fetch(2, 1, 0);
        assertThat(worker.tokens(RUN, 2, 1, 0)).containsExactly(100, 101, 102, 103, 104, 105);
        supervisor.tell(new ShardSupervisor.Ping());
        assertThat(probe.receiveMessage(TIMEOUT)).isEqualTo(new ShardSupervisor.Here(RUN, 2));

        supervisor.tell(new ShardSupervisor.Open(request(List.of()), probe.ref()));
        assertThat(probe.receiveMessage(TIMEOUT)).isEqualTo(opened);
        supervisor.tell(new ShardSupervisor.Open(request(opened.listing().sets()), probe.ref()));
        assertThat(probe.expectMessageClass(ShardSupervisor.OpenFailed.class, TIMEOUT)
                        .reason())
                .contains("already has other shards");
        awaitClosed();
        assertThat(Files.readString(Path.of("/proc/self/maps")))
                .doesNotContain(folder.resolve("data").toString());
        supervisor.tell(new ShardSupervisor.Stop("the run is done"));
        probe.expectTerminated(supervisor, TIMEOUT);
        awaitClosed();
    }

    @Test
    void shouldServeAddedShardsOnceTheyAreInTheLedger() throws IOException {
        ShardSupervisor.Opened opened = open();
        ShardFiles.writeConsecutive(folder.resolve("more/b.bin"), TokenType.UINT16, 300, 12);
        ShardRequest.Added missingAddition =
                new ShardRequest.Added(0, List.of(folder.resolve("nowhere").toString()));
        ShardRequest.Added addition =
                new ShardRequest.Added(0, List.of(folder.resolve("more").toString()));
        supervisor.tell(new ShardSupervisor.Add(missingAddition));
        supervisor.tell(new ShardSupervisor.Add(addition));
        assertThat(probe.expectMessageClass(ShardSupervisor.AddFailed.class, TIMEOUT)
                        .reason())
                .contains(folder.resolve("nowhere").toString());
        ShardSupervisor.Added added = probe.expectMessageClass(ShardSupervisor.Added.class, TIMEOUT);
        assertThat(added.shards()).extracting(ListedShard::name).containsExactly("more/b.bin");
        supervisor.tell(new ShardSupervisor.Add(addition));
        assertThat(probe.receiveMessage(TIMEOUT))
                .as("a repeated request gets the same reply")
                .isEqualTo(added);

        DataRecord extendedRecord = record(opened).with(new Addition(0, addition.paths(), added.shards(), null));
        DataLedger ledger = extendedRecord.scheduledAt(new DataPlace(2, 3)).ledger(List.of(1.0), 4);
        supervisor.tell(serve(3, ledger));
        fetch(3, 3, 0);
        assertThat(worker.tokens(RUN, 3, 3, 0))
                .as("the first two of the added blocks")
                .containsExactly(300, 301, 302, 303, 304, 305);
        supervisor.tell(new ShardSupervisor.Stop("the run is done"));
        probe.expectTerminated(supervisor, TIMEOUT);
        awaitClosed();
    }

    @Test
    void shouldNameAMissingLedgerShard() throws IOException {
        ShardSupervisor.Opened opened = open();
        ListedShard other = new ListedShard("more/b.bin", new ShardEntry("ab".repeat(32), 4));
        DataRecord extendedRecord = record(opened).with(new Addition(0, List.of("/more"), List.of(other), null));
        supervisor.tell(serve(1, extendedRecord.scheduledAt(new DataPlace(2, 3)).ledger(List.of(1.0), 4)));
        assertThat(probe.expectMessageClass(ShardSupervisor.FeedFailed.class, TIMEOUT)
                        .reason())
                .contains("ab".repeat(32));
    }

    @Test
    void shouldCloseShardsWhenTheActorIsStoppedExternally() throws IOException {
        DataLedger ledger = ledger(open());
        supervisor.tell(serve(1, ledger));
        fetch(1, 1, 0);
        kit.stop(supervisor, TIMEOUT);
        FakeFeedWorker.await(
                "a refused request",
                () -> {
                    worker.request(RUN, 1, 0, new LeafRange(0, 1), 1, 2);
                    return agent.dataPlaneCounters().refused(FrameRejection.OTHER_RUN) > 0;
                },
                worker);
        awaitClosed();
        ActorRef<ShardSupervisor.Command> other = spawn();
        other.tell(new ShardSupervisor.Open(request(List.of()), probe.ref()));
        kit.stop(other, TIMEOUT);
        awaitClosed();
    }

    @Test
    void shouldCheckTheShardsAgainstTheListOfAResumedRun() throws IOException {
        List<List<ListedShard>> listedShards = open().listing().sets();
        ShardFiles.writeConsecutive(folder.resolve("data/new.bin"), TokenType.UINT16, 1, 3);
        ActorRef<ShardSupervisor.Command> resumed = spawn();
        resumed.tell(new ShardSupervisor.Open(request(listedShards), probe.ref()));
        ShardSupervisor.Opened opened = probe.expectMessageClass(ShardSupervisor.Opened.class, TIMEOUT);
        assertThat(opened.listing().notes())
                .singleElement()
                .asString()
                .contains("new.bin")
                .contains("is not used for training");

        Files.delete(folder.resolve("data/a.bin"));
        ActorRef<ShardSupervisor.Command> third = spawn();
        third.tell(new ShardSupervisor.Open(request(listedShards), probe.ref()));
        assertThat(probe.expectMessageClass(ShardSupervisor.OpenFailed.class, TIMEOUT)
                        .reason())
                .contains("data/a.bin is missing")
                .contains("Restore the original files");
        third.tell(new ShardSupervisor.Stop("it failed"));
        probe.expectTerminated(third, TIMEOUT);
    }

    @Test
    void shouldAllowRetryingAFailedOpenAndRejectDuplicateShards() throws IOException {
        Path shard = folder.resolve("data/a.bin");
        Path movedShard = Files.move(shard, folder.resolve("aside.bin"));
        supervisor.tell(new ShardSupervisor.Open(request(List.of()), probe.ref()));
        probe.expectMessageClass(ShardSupervisor.OpenFailed.class, TIMEOUT);
        Files.move(movedShard, shard);
        assertThat(ledger(open()).blocks()).isEqualTo(8);
        ShardFiles.writeConsecutive(folder.resolve("data/b.bin"), TokenType.UINT16, 100, 24);
        ActorRef<ShardSupervisor.Command> other = spawn();
        other.tell(new ShardSupervisor.Open(request(List.of()), probe.ref()));
        assertThat(probe.expectMessageClass(ShardSupervisor.OpenFailed.class, TIMEOUT)
                        .reason())
                .contains("b.bin has the same content as data/a.bin");
    }

    @Test
    void shouldReportAChangedShard() throws IOException {
        DataLedger ledger = ledger(open());
        supervisor.tell(serve(1, ledger));
        fetch(1, 1, 0);
        Files.delete(folder.resolve("data/a.bin"));
        FakeFeedWorker.await(
                "the failure",
                () -> {
                    worker.request(RUN, 1, 0, new LeafRange(0, 1), 2, 3);
                    return agent.dataPlaneCounters().refused() > 0;
                },
                worker);
        assertThat(probe.expectMessageClass(ShardSupervisor.FeedFailed.class, TIMEOUT)
                        .reason())
                .contains("a.bin")
                .contains("is gone now");
        supervisor.tell(serve(2, ledger));
        assertThat(probe.expectMessageClass(ShardSupervisor.FeedFailed.class, TIMEOUT)
                        .run())
                .isEqualTo(RUN);
        supervisor.tell(new ShardSupervisor.Open(request(List.of()), probe.ref()));
        probe.expectMessageClass(ShardSupervisor.OpenFailed.class, TIMEOUT);
        supervisor.tell(new ShardSupervisor.Stop("it failed"));
        probe.expectTerminated(supervisor, TIMEOUT);
    }

    @Test
    void shouldStopWhileOpening() {
        supervisor.tell(new ShardSupervisor.Open(request(List.of()), probe.ref()));
        supervisor.tell(new ShardSupervisor.Stop("not wanted any more"));
        probe.expectTerminated(supervisor, TIMEOUT);
        awaitClosed();
    }
}
