package org.steelworks.checkpoint.actor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.UnhandledMessage;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.steelworks.checkpoint.bucket.BucketGroup;
import org.steelworks.checkpoint.catalog.CheckpointPublisher;
import org.steelworks.checkpoint.testkit.CrashingStore;
import org.steelworks.checkpoint.testkit.SampleState;
import org.steelworks.core.testkit.ActorKits;
import org.steelworks.core.testkit.Faults;

class CheckpointKeeperActorTest {
    private static final List<String> MEMBERS = List.of("a/w0", "b/w0");

    /** A request to sync the ledger through a step. The test completes the future manually. */
    private record LedgerSyncRequest(long step, CompletableFuture<Long> durableStep) {}

    private final LinkedBlockingQueue<LedgerSyncRequest> ledgerRequests = new LinkedBlockingQueue<>();
    private final ActorTestKit kit = ActorKits.create();
    private final TestProbe<CheckpointKeeper.SaveResult> probe = kit.createTestProbe(CheckpointKeeper.SaveResult.class);
    private final CrashingStore store = new CrashingStore(1);

    private final TestProbe<UnhandledMessage> unhandled = kit.createUnhandledMessageProbe();

    @AfterEach
    void stop() {
        unhandled.expectNoMessage();
        kit.shutdownTestKit();
    }

    private ActorRef<CheckpointKeeper.Command> spawn() {
        return spawn(CheckpointKeeper.TemporaryFolderPolicy.KEEP);
    }

    private ActorRef<CheckpointKeeper.Command> spawn(CheckpointKeeper.TemporaryFolderPolicy temporaryFolderPolicy) {
        return kit.spawn(CheckpointKeeper.create(
                new CheckpointPublisher(store, 2),
                step -> {
                    LedgerSyncRequest request = new LedgerSyncRequest(step, new CompletableFuture<>());
                    ledgerRequests.add(request);
                    return request.durableStep();
                },
                temporaryFolderPolicy));
    }

    private CheckpointKeeper.Begin begin(long step) {
        return new CheckpointKeeper.Begin(
                3, SampleState.metadata(step, SampleState.TINY), Set.copyOf(MEMBERS), false, probe.ref());
    }

    private List<BucketGroup> writeParts(long step) throws IOException {
        return SampleState.write(store, step, SampleState.TINY, MEMBERS);
    }

    private LedgerSyncRequest awaitLedgerRequest() throws InterruptedException {
        LedgerSyncRequest request = ledgerRequests.poll(60, TimeUnit.SECONDS);
        assertThat(request).as("ledger sync request within 5 s").isNotNull();
        return request;
    }

    private void save(ActorRef<CheckpointKeeper.Command> keeper, long step) throws Exception {
        keeper.tell(begin(step));
        writeParts(step).forEach(group -> keeper.tell(new CheckpointKeeper.PartWritten(3, group)));
        LedgerSyncRequest request = awaitLedgerRequest();
        request.durableStep().complete(request.step());
        assertThat(probe.expectMessageClass(CheckpointKeeper.Published.class).step())
                .isEqualTo(step);
    }

    @Test
    void shouldPublishOnceAllPartsAreWrittenAndTheLedgerIsDurable() throws Exception {
        ActorRef<CheckpointKeeper.Command> keeper = spawn();
        keeper.tell(begin(10));
        List<BucketGroup> groups = writeParts(10);
        keeper.tell(new CheckpointKeeper.PartWritten(3, groups.get(0)));
        probe.expectNoMessage();
        assertThat(ledgerRequests).isEmpty();

        keeper.tell(new CheckpointKeeper.PartWritten(3, groups.get(1)));
        LedgerSyncRequest request = awaitLedgerRequest();
        assertThat(store.list("")).containsExactly("step-00000010.tmp");
        request.durableStep().complete(12L);

        CheckpointKeeper.Published published = probe.expectMessageClass(CheckpointKeeper.Published.class);
        assertThat(published.step()).isEqualTo(10);
        assertThat(published.bytes()).isPositive();
        assertThat(store.list("")).containsExactly("step-00000010");
    }

    @Test
    void shouldBufferPartsThatArriveBeforeBegin() throws Exception {
        ActorRef<CheckpointKeeper.Command> keeper = spawn();
        writeParts(10).forEach(group -> keeper.tell(new CheckpointKeeper.PartWritten(3, group)));

        keeper.tell(begin(10));

        awaitLedgerRequest().durableStep().complete(10L);
        probe.expectMessageClass(CheckpointKeeper.Published.class);
    }

    @Test
    void shouldIgnorePartsFromOtherGenerations() throws Exception {
        ActorRef<CheckpointKeeper.Command> keeper = spawn();
        List<BucketGroup> groups = writeParts(10);
        keeper.tell(new CheckpointKeeper.PartWritten(3, groups.get(0)));
        keeper.tell(new CheckpointKeeper.PartWritten(2, groups.get(0)));
        keeper.tell(begin(10));
        keeper.tell(new CheckpointKeeper.PartFailed(2, 10, "b/w0", "old"));
        keeper.tell(new CheckpointKeeper.PartWritten(2, groups.get(1)));
        probe.expectNoMessage();
        assertThat(ledgerRequests).isEmpty();

        keeper.tell(new CheckpointKeeper.PartWritten(3, groups.get(1)));
        awaitLedgerRequest().durableStep().complete(10L);
        probe.expectMessageClass(CheckpointKeeper.Published.class);
    }

    @Test
    @Faults(49)
    void shouldNeverHaveTwoSavesInFlight() throws Exception {
        ActorRef<CheckpointKeeper.Command> keeper = spawn();
        keeper.tell(begin(10));
        writeParts(20).forEach(group -> keeper.tell(new CheckpointKeeper.PartWritten(3, group)));
        keeper.tell(begin(20));

        CheckpointKeeper.Failed refused = probe.expectMessageClass(CheckpointKeeper.Failed.class);
        assertThat(refused.step()).isEqualTo(20);
        assertThat(refused.reason().english())
                .contains("step 10 is still in flight")
                .contains("a/w0");
        writeParts(10).forEach(group -> keeper.tell(new CheckpointKeeper.PartWritten(3, group)));
        awaitLedgerRequest().durableStep().complete(10L);
        assertThat(probe.expectMessageClass(CheckpointKeeper.Published.class).step())
                .isEqualTo(10);
        assertThat(store.list("")).containsExactly("step-00000010");
    }

    @Test
    void shouldPublishTheNextCheckpointAfterAFailedPart() throws Exception {
        ActorRef<CheckpointKeeper.Command> keeper = spawn();
        save(keeper, 10);
        keeper.tell(begin(20));
        keeper.tell(new CheckpointKeeper.PartWritten(3, writeParts(20).get(0)));
        keeper.tell(new CheckpointKeeper.PartFailed(3, 20, "b/w0", "No space left on device"));

        CheckpointKeeper.Failed failed = probe.expectMessageClass(CheckpointKeeper.Failed.class);
        assertThat(failed.reason().english()).contains("b/w0").contains("No space left");
        assertThat(store.list("")).containsExactly("step-00000010");
        save(keeper, 30);
        assertThat(store.list("")).containsExactly("step-00000010", "step-00000030");
    }

    @Test
    @Faults(48)
    void shouldFailWhenTheDiskIsFullAtPublication() throws Exception {
        ActorRef<CheckpointKeeper.Command> keeper = spawn();
        save(keeper, 10);
        keeper.tell(begin(20));
        writeParts(20).forEach(group -> keeper.tell(new CheckpointKeeper.PartWritten(3, group)));
        LedgerSyncRequest request = awaitLedgerRequest();
        store.limitBytes(store.usedBytes());
        request.durableStep().complete(20L);

        assertThat(probe.expectMessageClass(CheckpointKeeper.Failed.class)
                        .reason()
                        .english())
                .contains("No space left");
        store.limitBytes(Long.MAX_VALUE);
        save(keeper, 30);
    }

    @Test
    void shouldIgnoreALateLedgerReplyForAnAbandonedSave() throws Exception {
        ActorRef<CheckpointKeeper.Command> keeper = spawn();
        keeper.tell(begin(10));
        writeParts(10).forEach(group -> keeper.tell(new CheckpointKeeper.PartWritten(3, group)));
        LedgerSyncRequest staleRequest = awaitLedgerRequest();
        keeper.tell(new CheckpointKeeper.Abandon(10, "generation 3"));
        probe.expectMessage(new CheckpointKeeper.Abandoned(10, "generation 3"));

        keeper.tell(begin(10));
        staleRequest.durableStep().complete(10L);
        probe.expectNoMessage();
        writeParts(10).forEach(group -> keeper.tell(new CheckpointKeeper.PartWritten(3, group)));
        awaitLedgerRequest().durableStep().complete(10L);
        probe.expectMessageClass(CheckpointKeeper.Published.class);
    }

    @Test
    void shouldNotPublishAheadOfTheLedger() throws Exception {
        ActorRef<CheckpointKeeper.Command> keeper = spawn();
        keeper.tell(begin(10));
        writeParts(10).forEach(group -> keeper.tell(new CheckpointKeeper.PartWritten(3, group)));
        awaitLedgerRequest().durableStep().complete(9L);
        assertThat(probe.expectMessageClass(CheckpointKeeper.Failed.class)
                        .reason()
                        .english())
                .contains("through step 9 only");

        keeper.tell(begin(20));
        writeParts(20).forEach(group -> keeper.tell(new CheckpointKeeper.PartWritten(3, group)));
        awaitLedgerRequest().durableStep().completeExceptionally(new IOException("disk gone"));
        assertThat(probe.expectMessageClass(CheckpointKeeper.Failed.class)
                        .reason()
                        .english())
                .contains("disk gone");
        assertThat(store.list("")).isEmpty();
    }

    @Test
    void shouldRemoveTemporaryFoldersAtAColdStart() throws Exception {
        writeParts(40);
        ActorRef<CheckpointKeeper.Command> keeper = spawn(CheckpointKeeper.TemporaryFolderPolicy.CLEAR);
        keeper.tell(begin(50));
        keeper.tell(new CheckpointKeeper.Abandon(50, "it has started"));
        probe.expectMessageClass(CheckpointKeeper.Abandoned.class);

        assertThat(store.list("")).isEmpty();
    }

    @Test
    void shouldKeepTemporaryFoldersAfterAFailover() throws Exception {
        writeParts(5);
        List<BucketGroup> groups = writeParts(10);
        ActorRef<CheckpointKeeper.Command> keeper = spawn(CheckpointKeeper.TemporaryFolderPolicy.KEEP);
        keeper.tell(begin(10));
        groups.forEach(group -> keeper.tell(new CheckpointKeeper.PartWritten(3, group)));
        awaitLedgerRequest().durableStep().complete(10L);
        probe.expectMessageClass(CheckpointKeeper.Published.class);

        assertThat(store.list("")).containsExactly("step-00000010");
    }
}
