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
import org.steelworks.core.testkit.Faults;

class CheckpointKeeperActorTest {
    private static final List<String> MEMBERS = List.of("a/w0", "b/w0");

    /** A request to sync the ledger through a step. The test completes the future manually. */
    private record Request(long step, CompletableFuture<Long> answer) {}

    private final LinkedBlockingQueue<Request> gate = new LinkedBlockingQueue<>();
    private final ActorTestKit kit = ActorTestKit.create();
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

    private ActorRef<CheckpointKeeper.Command> spawn(CheckpointKeeper.TemporaryFolderPolicy leftovers) {
        return kit.spawn(CheckpointKeeper.create(
                new CheckpointPublisher(store, 2),
                step -> {
                    Request request = new Request(step, new CompletableFuture<>());
                    gate.add(request);
                    return request.answer();
                },
                leftovers));
    }

    private CheckpointKeeper.Begin begin(long step) {
        return new CheckpointKeeper.Begin(
                3, SampleState.facts(step, SampleState.TINY), Set.copyOf(MEMBERS), false, probe.ref());
    }

    private List<BucketGroup> write(long step) throws IOException {
        return SampleState.write(store, step, SampleState.TINY, MEMBERS);
    }

    private Request awaitLedgerRequest() throws InterruptedException {
        Request request = gate.poll(5, TimeUnit.SECONDS);
        assertThat(request).as("ledger sync request within 5 s").isNotNull();
        return request;
    }

    private void save(ActorRef<CheckpointKeeper.Command> keeper, long step) throws Exception {
        keeper.tell(begin(step));
        write(step).forEach(group -> keeper.tell(new CheckpointKeeper.PartWritten(3, group)));
        Request request = awaitLedgerRequest();
        request.answer().complete(request.step());
        assertThat(probe.expectMessageClass(CheckpointKeeper.Published.class).step())
                .isEqualTo(step);
    }

    @Test
    void shouldPublishOnceAllPartsAreThereAndTheLedgerIsDurable() throws Exception {
        ActorRef<CheckpointKeeper.Command> keeper = spawn();
        keeper.tell(begin(10));
        List<BucketGroup> groups = write(10);
        keeper.tell(new CheckpointKeeper.PartWritten(3, groups.get(0)));
        probe.expectNoMessage();
        assertThat(gate).isEmpty();

        keeper.tell(new CheckpointKeeper.PartWritten(3, groups.get(1)));
        Request request = awaitLedgerRequest();
        assertThat(store.list("")).containsExactly("step-00000010.tmp");
        request.answer().complete(12L);

        CheckpointKeeper.Published published = probe.expectMessageClass(CheckpointKeeper.Published.class);
        assertThat(published.step()).isEqualTo(10);
        assertThat(published.bytes()).isPositive();
        assertThat(store.list("")).containsExactly("step-00000010");
    }

    @Test
    void shouldKeepGroupsThatComeBeforeTheirBegin() throws Exception {
        ActorRef<CheckpointKeeper.Command> keeper = spawn();
        write(10).forEach(group -> keeper.tell(new CheckpointKeeper.PartWritten(3, group)));

        keeper.tell(begin(10));

        awaitLedgerRequest().answer().complete(10L);
        probe.expectMessageClass(CheckpointKeeper.Published.class);
    }

    @Test
    void shouldDropWhatOtherGenerationsWrote() throws Exception {
        ActorRef<CheckpointKeeper.Command> keeper = spawn();
        List<BucketGroup> groups = write(10);
        keeper.tell(new CheckpointKeeper.PartWritten(3, groups.get(0)));
        keeper.tell(new CheckpointKeeper.PartWritten(2, groups.get(0)));
        keeper.tell(begin(10));
        keeper.tell(new CheckpointKeeper.PartFailed(2, 10, "b/w0", "old"));
        keeper.tell(new CheckpointKeeper.PartWritten(2, groups.get(1)));
        probe.expectNoMessage();
        assertThat(gate).isEmpty();

        keeper.tell(new CheckpointKeeper.PartWritten(3, groups.get(1)));
        awaitLedgerRequest().answer().complete(10L);
        probe.expectMessageClass(CheckpointKeeper.Published.class);
    }

    @Test
    @Faults(49)
    void shouldNeverHaveTwoSavesInFlight() throws Exception {
        ActorRef<CheckpointKeeper.Command> keeper = spawn();
        keeper.tell(begin(10));
        write(20).forEach(group -> keeper.tell(new CheckpointKeeper.PartWritten(3, group)));
        keeper.tell(begin(20));

        CheckpointKeeper.Failed refused = probe.expectMessageClass(CheckpointKeeper.Failed.class);
        assertThat(refused.step()).isEqualTo(20);
        assertThat(refused.reason().english())
                .contains("step 10 is still in flight")
                .contains("a/w0");
        write(10).forEach(group -> keeper.tell(new CheckpointKeeper.PartWritten(3, group)));
        awaitLedgerRequest().answer().complete(10L);
        assertThat(probe.expectMessageClass(CheckpointKeeper.Published.class).step())
                .isEqualTo(10);
        assertThat(store.list("")).containsExactly("step-00000010");
    }

    @Test
    void shouldPublishTheNextCheckpointAfterAFailedPart() throws Exception {
        ActorRef<CheckpointKeeper.Command> keeper = spawn();
        save(keeper, 10);
        keeper.tell(begin(20));
        keeper.tell(new CheckpointKeeper.PartWritten(3, write(20).get(0)));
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
        write(20).forEach(group -> keeper.tell(new CheckpointKeeper.PartWritten(3, group)));
        Request request = awaitLedgerRequest();
        store.limitBytes(store.usedBytes());
        request.answer().complete(20L);

        assertThat(probe.expectMessageClass(CheckpointKeeper.Failed.class)
                        .reason()
                        .english())
                .contains("No space left");
        store.limitBytes(Long.MAX_VALUE);
        save(keeper, 30);
    }

    @Test
    void shouldAbandonAndIgnoreTheLateLedger() throws Exception {
        ActorRef<CheckpointKeeper.Command> keeper = spawn();
        keeper.tell(begin(10));
        write(10).forEach(group -> keeper.tell(new CheckpointKeeper.PartWritten(3, group)));
        Request late = awaitLedgerRequest();
        keeper.tell(new CheckpointKeeper.Abandon(10, "generation 3"));
        probe.expectMessage(new CheckpointKeeper.Abandoned(10, "generation 3"));

        keeper.tell(begin(10));
        late.answer().complete(10L);
        probe.expectNoMessage();
        write(10).forEach(group -> keeper.tell(new CheckpointKeeper.PartWritten(3, group)));
        awaitLedgerRequest().answer().complete(10L);
        probe.expectMessageClass(CheckpointKeeper.Published.class);
    }

    @Test
    void shouldNotPublishAheadOfTheLedger() throws Exception {
        ActorRef<CheckpointKeeper.Command> keeper = spawn();
        keeper.tell(begin(10));
        write(10).forEach(group -> keeper.tell(new CheckpointKeeper.PartWritten(3, group)));
        awaitLedgerRequest().answer().complete(9L);
        assertThat(probe.expectMessageClass(CheckpointKeeper.Failed.class)
                        .reason()
                        .english())
                .contains("through step 9 only");

        keeper.tell(begin(20));
        write(20).forEach(group -> keeper.tell(new CheckpointKeeper.PartWritten(3, group)));
        awaitLedgerRequest().answer().completeExceptionally(new IOException("disk gone"));
        assertThat(probe.expectMessageClass(CheckpointKeeper.Failed.class)
                        .reason()
                        .english())
                .contains("disk gone");
        assertThat(store.list("")).isEmpty();
    }

    @Test
    void shouldRemoveTemporaryFoldersAtAColdStart() throws Exception {
        write(40);
        ActorRef<CheckpointKeeper.Command> keeper = spawn(CheckpointKeeper.TemporaryFolderPolicy.CLEAR);
        keeper.tell(begin(50));
        keeper.tell(new CheckpointKeeper.Abandon(50, "it has started"));
        probe.expectMessageClass(CheckpointKeeper.Abandoned.class);

        assertThat(store.list("")).isEmpty();
    }

    @Test
    void shouldKeepTemporaryFoldersAfterAFailover() throws Exception {
        write(5);
        List<BucketGroup> groups = write(10);
        ActorRef<CheckpointKeeper.Command> keeper = spawn(CheckpointKeeper.TemporaryFolderPolicy.KEEP);
        keeper.tell(begin(10));
        groups.forEach(group -> keeper.tell(new CheckpointKeeper.PartWritten(3, group)));
        awaitLedgerRequest().answer().complete(10L);
        probe.expectMessageClass(CheckpointKeeper.Published.class);

        assertThat(store.list("")).containsExactly("step-00000010");
    }
}
