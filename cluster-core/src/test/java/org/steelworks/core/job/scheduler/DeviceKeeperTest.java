package org.steelworks.core.job.scheduler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.device.Histories.WRONG;
import static org.steelworks.core.device.Histories.finding;

import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.testkit.typed.Effect;
import org.apache.pekko.actor.testkit.typed.javadsl.BehaviorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.Test;
import org.steelworks.core.device.DeviceEvent;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.device.DeviceRecord.Present;
import org.steelworks.core.device.DeviceReport;
import org.steelworks.core.device.Dispute;
import org.steelworks.core.device.Exclusion;
import org.steelworks.core.device.Finding;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobTable;
import org.steelworks.core.job.Recipes;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunLauncher;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.job.journal.JournalLink;
import org.steelworks.core.protocol.SlotProtocol;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.testkit.TestModels;

/** The messages and journal writes of a {@link DeviceKeeper}, without threads. */
@NullUnmarked
class DeviceKeeperTest {
    private static final long FENCE = 3;
    private static final long NOW_MS = 50_000;
    private static final DeviceKind KIND = DeviceKind.ofGpu("A100", 108);
    private static final Finding FINDING = finding("GPU-1", "a/w1", 0, 0);

    /** Its runs never read their recipes, so they only collect commands. */
    private static final class IdleLauncher implements RunLauncher {
        @Override
        public Behavior<RunCommand> launch(RunRequest request) {
            return Behaviors.ignore();
        }

        @Override
        public Executor recipeThreads() {
            return task -> {};
        }
    }

    private final JobTable table = new JobTable();
    private final TestInbox<SlotProtocol.ToSlot> slot = TestInbox.create("slot");
    private final TestInbox<JobAnswer> operator = TestInbox.create("operator");
    private BehaviorTestKit<JobScheduler.Command> scheduler;
    private ActiveRuns runs;
    private DeviceKeeper keeper;

    /** Starts a scheduler with one running job of each kind. A job's id is its kind. */
    private void start(String... kinds) {
        table.apply(new JobEvent.SchedulerStarted(FENCE, 0, "n", true, ""));
        RecipeReader recipes = new RecipeReader(path -> TestModels.small().build());
        scheduler = BehaviorTestKit.create(Behaviors.setup(context -> {
            runs = new ActiveRuns(
                    context, recipes, new IdleLauncher(), new JobPlaces(new IdleLauncher(), false, Clock.systemUTC()));
            keeper = new DeviceKeeper(context, runs, Clock.fixed(Instant.ofEpochMilli(NOW_MS), ZoneOffset.UTC));
            for (String kind : kinds) {
                table.apply(new JobEvent.Submitted(
                        FENCE,
                        0,
                        kind,
                        kind,
                        "",
                        kind,
                        kind,
                        Recipes.TRAINING,
                        "/d",
                        0,
                        20,
                        1,
                        1,
                        null,
                        null,
                        null,
                        false,
                        true,
                        Arithmetic.NEWEST));
                runs.launch(table, table.find(new JobId(kind)), false, 0, 0);
            }
            return Behaviors.ignore();
        }));
    }

    private void listSlot() {
        Set<ActorRef<SlotProtocol.ToSlot>> slots = Set.of(slot.getRef());
        keeper.onListed(new DeviceKeeper.SlotsListed(Receptionist.listing(SlotProtocol.KEY, slots)));
        // The slot is unreachable in this listing, and must be known nevertheless.
        keeper.onListed(
                new DeviceKeeper.SlotsListed(Receptionist.listing(SlotProtocol.ALL_KEY, Set.of(), slots, true)));
    }

    private void answer(Exclusion mark) {
        keeper.onInspected(new SlotProtocol.Inspected(slot.getRef(), new Present("a/w1", "GPU-1", mark), KIND));
    }

    /** Commits all due writes, and returns their events. */
    private List<JobEvent> journal() {
        List<JobEvent> events = new ArrayList<>();
        for (JournalLink.Write write = keeper.nextWrite(table).orElse(null);
                write != null;
                write = keeper.nextWrite(table).orElse(null)) {
            events.addAll(write.events());
            assertThat(events).as("the writes must end").hasSizeLessThan(10);
            write.events().forEach(table::apply);
            write.onCommit().run();
        }
        return events;
    }

    private static JobEvent changed(DeviceEvent event) {
        return new JobEvent.DevicesChanged(FENCE, NOW_MS, event);
    }

    private List<RunCommand> commandsOf(String job) {
        return scheduler.childInbox(runs.find(new JobId(job)).actor()).getAllReceived();
    }

    @Test
    void shouldSubscribeToAllSlotsAndToThoseInService() {
        start();
        scheduler.expectEffectClass(Effect.MessageAdapter.class);
        Effect.SpawnedAnonymous<?> spawned = scheduler.expectEffectClass(Effect.SpawnedAnonymous.class);
        ActorRef<Receptionist.Listing> subscriber = spawned.ref().unsafeUpcast();
        Receptionist.Listing listing = Receptionist.listing(SlotProtocol.KEY, Set.of(slot.getRef()));

        BehaviorTestKit<Receptionist.Listing> forwarder = scheduler.childTestKit(subscriber);
        forwarder.run(listing);

        assertThat(scheduler.receptionistInbox().getAllReceived())
                .containsExactly(
                        Receptionist.subscribe(SlotProtocol.ALL_KEY, subscriber),
                        Receptionist.subscribe(SlotProtocol.KEY, subscriber));
        assertThat(scheduler.selfInbox().getAllReceived()).containsExactly(new DeviceKeeper.SlotsListed(listing));
        assertThat(forwarder.isAlive()).isTrue();
    }

    @Test
    void shouldAskANewSlotForItsDeviceAndCountIt() {
        start();

        listSlot();
        assertThat(slot.receiveMessage()).isInstanceOf(SlotProtocol.Inspect.class);
        answer(null);

        assertThat(scheduler.selfInbox().getAllReceived())
                .containsExactly(new JobScheduler.WorkersCounted(Map.of(KIND, 1)));
        assertThat(keeper.census().slotsOf(KIND)).isEqualTo(Map.of(slot.getRef(), 1));
        assertThat(journal()).isEmpty();
        assertThat(slot.hasMessages()).isFalse();
    }

    @Test
    void shouldAskTheSlotsAgainOnATick() {
        start();
        listSlot();
        answer(null);
        slot.getAllReceived();

        assertThat(keeper.onTick()).isFalse();

        assertThat(slot.receiveMessage()).isInstanceOf(SlotProtocol.Inspect.class);
    }

    @Test
    void shouldJournalAFindingAndPassItsExclusionToTheSlot() {
        start();
        listSlot();
        answer(null);
        slot.getAllReceived();

        keeper.onUpdate(new RunUpdate.Found(FINDING, true));
        assertThat(journal()).hasSize(2).startsWith(changed(new DeviceEvent.Found(FINDING)));
        assertThat(slot.receiveMessage()).isInstanceOf(SlotProtocol.Inspect.class);
        answer(null);

        assertThat(journal()).isEmpty();
        assertThat(slot.getAllReceived())
                .containsExactly(new SlotProtocol.Exclude(
                        null, table.devices().report().exclusions().get(0)));
    }

    @Test
    void shouldCountTheSlotsTowardsTheLimitOnExclusions() {
        start();
        listSlot();
        answer(new Exclusion(WRONG, true, 7));

        keeper.onUpdate(new RunUpdate.Found(finding("GPU-2", "a/w2", 0, 0), true));
        journal();

        assertThat(table.devices().report().exclusions())
                .extracting(Exclusion::device)
                .containsExactly("GPU-1");
    }

    @Test
    void shouldSendTheRecordWithoutDisputesOnlyToTrainingRuns() {
        start("pretrain", "eval");
        commandsOf("pretrain");
        Dispute dispute = new Dispute("pretrain", List.of(), WRONG, 5);

        keeper.onUpdate(new RunUpdate.Disputed(dispute));
        keeper.onUpdate(new RunUpdate.Found(FINDING, false));

        assertThat(journal())
                .containsExactly(changed(new DeviceEvent.Disputed(dispute)), changed(new DeviceEvent.Found(FINDING)));
        assertThat(commandsOf("pretrain"))
                .containsExactly(new RunCommand.Devices(new DeviceReport(List.of(FINDING), List.of(), List.of())));
        assertThat(commandsOf("eval")).isEmpty();
    }

    @Test
    void shouldCollectCleanAuditsOnlyWhileARunIsAlive() {
        start("pretrain");
        keeper.onUpdate(new RunUpdate.Audited(Map.of("GPU-1", 10L)));
        assertThat(journal()).hasSize(1);

        keeper.onUpdate(new RunUpdate.Audited(Map.of("GPU-1", 20L)));
        assertThat(keeper.onTick()).isFalse();
        assertThat(journal()).isEmpty();

        runs.find(new JobId("pretrain")).applyUpdate(new RunUpdate.Finished(20));
        assertThat(keeper.onTick()).isTrue();
        assertThat(journal()).containsExactly(changed(new DeviceEvent.Audited(Map.of("GPU-1", 20L))));
    }

    @Test
    void shouldReadmitTheCardThatAWorkerHasAndAnswerARepeatedRequestOnce() {
        start();
        listSlot();
        answer(null);
        table.apply(changed(new DeviceEvent.Found(finding("GPU-1", "elsewhere/w0", 0, 0))));

        keeper.onReadmit(new JobScheduler.Readmit("a/w1", operator.getRef()));
        keeper.onReadmit(new JobScheduler.Readmit("a/w1", operator.getRef()));

        assertThat(journal()).containsExactly(changed(new DeviceEvent.Readmitted("GPU-1", NOW_MS)));
        assertThat(operator.getAllReceived()).containsExactly(new JobAnswer.Acceptable());
    }

    @Test
    void shouldRefuseAReadmissionThatLiftsNothing() {
        start();

        keeper.onReadmit(new JobScheduler.Readmit("a/w1", operator.getRef()));

        assertThat(journal()).isEmpty();
        assertThat(operator.receiveMessage()).isInstanceOfSatisfying(JobAnswer.Refused.class, refused -> {
            assertThat(refused.cause()).isEqualTo(JobAnswer.Cause.NOT_FOUND);
            assertThat(refused.toString()).contains("a/w1");
        });
    }
}
