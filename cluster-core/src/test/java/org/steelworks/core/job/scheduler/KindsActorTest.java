package org.steelworks.core.job.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.persistence.testkit.JournalOperation;
import org.apache.pekko.persistence.testkit.PersistenceTestKitPlugin;
import org.apache.pekko.persistence.testkit.ProcessingSuccess;
import org.apache.pekko.persistence.testkit.StorageFailure;
import org.apache.pekko.persistence.testkit.WriteEvents;
import org.apache.pekko.persistence.testkit.javadsl.PersistenceTestKit;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.database.JournalSchema;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.device.DeviceRecord;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobSettings;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.job.Recipes;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunLauncher;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.protocol.SlotProtocol;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.testkit.ActorKits;
import org.steelworks.core.testkit.TestModels;
import org.steelworks.core.witness.JournalSite;

/** Gives the real scheduler slots of two kinds. The test plays the slots and the runs. */
@NullUnmarked
class KindsActorTest {
    private static final Duration TIMEOUT = SchedulerFixture.DEADLINE;
    private static final DeviceKind A100 = DeviceKind.ofGpu("NVIDIA A100", 108);
    private static final DeviceKind H100 = DeviceKind.ofGpu("NVIDIA H100", 132);
    private static final DeviceKind T4 = DeviceKind.ofGpu("Tesla T4", 40);

    private static final class Launch {
        final RunRequest request;
        volatile RunCommand.Slots slots;

        Launch(RunRequest request) {
            this.request = request;
        }

        /** Stops as soon as it is asked to. */
        Behavior<RunCommand> behavior() {
            return Behaviors.receiveMessage(command -> {
                if (command instanceof RunCommand.Slots next) {
                    slots = next;
                } else if (RunCommand.isStopOrSuspend(command)) {
                    report(new RunUpdate.Stopped(3));
                }
                return Behaviors.same();
            });
        }

        void report(RunUpdate update) {
            request.replyTo().tell(update);
        }

        void trainsOn(DeviceKind kind) {
            report(new RunUpdate.KindFound(kind));
            report(new RunUpdate.Progress(3, 20, 5.5, 1, 1, request.workers(), null));
        }
    }

    @TempDir
    Path folder;

    private final Map<JobId, Launch> launches = new ConcurrentHashMap<>();
    private final AtomicLong skippedMs = new AtomicLong();
    private boolean joinable = true;

    /** Decides which operations of an in-memory journal fail. Null for the real database. */
    private volatile Predicate<JournalOperation> journalFails;

    private int slotCount;
    private ActorTestKit kit;
    private ActorRef<JobScheduler.Command> scheduler;

    /** Starts a cluster, or restarts it with other slots. */
    private void start(DeviceKind... slots) throws IOException {
        if (kit != null) {
            stop();
        }
        launches.clear();
        Files.writeString(folder.resolve("tiny.json"), "{}");
        JobSettings settings = JobSettings.from(ConfigFactory.load(), folder);
        JournalSchema.ensure(settings.database());
        Config journal = journalFails == null
                ? settings.pekkoConfig()
                : PersistenceTestKitPlugin.getInstance().config();
        kit = ActorKits.create("jobs", journal.withFallback(ConfigFactory.load()));
        if (journalFails != null) {
            PersistenceTestKit.create(kit.system())
                    .withPolicy((String id, JournalOperation operation) -> journalFails.test(operation)
                            ? StorageFailure.create(new IOException("Connection refused"))
                            : ProcessingSuccess.getInstance());
        }
        Stream.of(slots).forEach(this::addSlot);
        RunLauncher launcher = new RunLauncher() {
            @Override
            public Behavior<RunCommand> launch(RunRequest request) {
                Launch launch = new Launch(request);
                launches.put(request.job(), launch);
                return launch.behavior();
            }

            @Override
            public boolean isJoinable() {
                return joinable;
            }
        };
        InstantSource time = () -> Instant.now().plusMillis(skippedMs.get());
        scheduler = kit.spawn(JobSchedulerActor.create(
                settings,
                new RecipeReader(path -> TestModels.small().build()),
                launcher,
                JournalSite.NONE,
                time.withZone(ZoneOffset.UTC),
                () -> false,
                UnaryOperator.identity()));
    }

    /** @param kind null for a slot that never answers */
    private void addSlot(DeviceKind kind) {
        DeviceRecord.Present device = new DeviceRecord.Present("node/w" + slotCount++, "", null);
        ActorRef<SlotProtocol.ToSlot> slot = kit.spawn(Behaviors.receive((context, message) -> {
            if (kind != null && message instanceof SlotProtocol.Inspect inspect) {
                inspect.replyTo().tell(new SlotProtocol.Inspected(context.getSelf(), device, kind));
            }
            return Behaviors.same();
        }));
        kit.system().receptionist().tell(Receptionist.register(SlotProtocol.ALL_KEY, slot));
        kit.system().receptionist().tell(Receptionist.register(SlotProtocol.KEY, slot));
    }

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    private JobAnswer ask(Function<ActorRef<JobAnswer>, JobScheduler.Command> command) {
        TestProbe<JobAnswer> answers = kit.createTestProbe();
        scheduler.tell(command.apply(answers.getRef()));
        return answers.receiveMessage(TIMEOUT);
    }

    private JobId submit(String clusterKeys) {
        String recipe = Recipes.TRAINING
                .replace("steps: 20", "steps: 20, device: cuda")
                .replace("min: 2, max: 4}", "min: 1, max: 4}" + clusterKeys);
        return ((JobAnswer.Accepted) ask(replyTo -> new JobScheduler.Submit(
                        null, recipe, "r.yaml", folder.toString(), null, null, 0, null, replyTo)))
                .job()
                .id();
    }

    /** Also lets time pass, so that the cluster settles. */
    private <T> T eventually(Supplier<T> check) {
        return kit.createTestProbe().awaitAssert(TIMEOUT, () -> {
            skippedMs.addAndGet(1000);
            return check.get();
        });
    }

    private Launch awaitSlots(JobId job, DeviceKind kind, int count) {
        return eventually(() -> {
            Launch launch = launches.get(job);
            assertThat(launch.slots.pools())
                    .singleElement()
                    .matches(pool -> pool.kind().equals(kind) && pool.slots().size() == count && pool.limit() >= count);
            return launch;
        });
    }

    private void await(JobId job, JobState state, String... reason) {
        eventually(() -> {
            JobView view = ((JobAnswer.Found) ask(replyTo -> new JobScheduler.Get(job, replyTo))).job();
            assertThat(view.reason()).contains(reason);
            return assertThat(view.state()).isEqualTo(state);
        });
    }

    @Test
    void shouldWaitForItsKindAfterARestartUntilANewChapterIsRequested() throws IOException {
        start(A100, H100, H100, null);
        JobId job = submit(", device_model: h100");
        awaitSlots(job, H100, 2).trainsOn(H100);
        await(job, JobState.RUNNING, "");
        JobId other = submit("");
        awaitSlots(other, A100, 1).trainsOn(A100);
        await(other, JobState.RUNNING, "");
        assertThat(ask(replyTo -> new JobScheduler.Resume(other, true, null, replyTo)))
                .as("a job that has its workers")
                .isInstanceOf(JobAnswer.Refused.class);

        start(T4);
        await(other, JobState.RUNNING, "waits for 1 worker with NVIDIA A100", "--new-chapter` moves it to Tesla T4");
        assertThat(eventually(() -> launches.get(other).slots.pools())).isEmpty();
        ask(replyTo -> new JobScheduler.Resume(other, true, null, replyTo));
        Launch moved = awaitSlots(other, T4, 1);
        assertThat(moved.request.newChapter() && moved.slots.moves()).isTrue();

        ask(replyTo -> new JobScheduler.Stop(job, replyTo));
        await(job, JobState.STOPPED, "");
        ask(replyTo -> new JobScheduler.Resume(job, replyTo));
        await(job, JobState.QUEUED, "waits for 1 worker with NVIDIA H100", "the cluster has 1 × Tesla T4");
        addSlot(H100);
        awaitSlots(job, H100, 1);
    }

    @Test
    void shouldRequeueAJobWhoseStoredFingerprintHasAnotherKind() throws IOException {
        start(H100);
        JobId job = submit("");
        awaitSlots(job, H100, 1).report(new RunUpdate.KindFound(A100));

        await(job, JobState.QUEUED, "waits for 1 worker with NVIDIA A100");
        addSlot(A100);
        awaitSlots(job, A100, 1);
    }

    /** A returning slot may hold the only copy of a run's newest steps, and the run waits only seconds for it. */
    @Test
    void shouldPassOnSlotsDuringAJournalOutageButNoUnrecordedMove() throws IOException {
        journalFails = operation -> false;
        start(H100, T4);
        JobId steady = submit(", device_model: t4");
        awaitSlots(steady, T4, 1).trainsOn(T4);
        await(steady, JobState.RUNNING, "");
        Launch misplaced = awaitSlots(submit(""), H100, 1);
        AtomicBoolean down = new AtomicBoolean();
        journalFails = operation -> {
            if (operation instanceof WriteEvents write
                    && write.getBatch().stream().anyMatch(JobEvent.KindChosen.class::isInstance)) {
                down.set(true);
            }
            return down.get();
        };

        misplaced.report(new RunUpdate.KindFound(A100));
        eventually(() -> assertThat(down).isTrue());
        for (int slots = 2; slots <= 3; slots++) {
            addSlot(T4);
            int expected = slots;
            eventually(
                    () -> assertThat(launches.get(steady).slots.pools().get(0).slots())
                            .hasSize(expected));
        }

        assertThat(misplaced.slots.moves()).isFalse();
    }

    @Test
    void shouldTryAnotherKindIfAllWorkersOfOneRefuseANewJob() throws IOException {
        start(T4);
        JobId job = submit("");
        Launch first = awaitSlots(job, T4, 1);
        assertThat(first.slots.replaceableKind()).isEmpty();
        addSlot(A100);
        eventually(() -> assertThat(first.slots.replaceableKind()).contains(T4));

        first.report(new RunUpdate.Unfit(T4));

        assertThat(awaitSlots(job, A100, 1).slots.replaceableKind()).isEmpty();
    }

    @Test
    void shouldMoveARunningJobWhoseRecipeAllowsItAndReturnItToItsKind() throws IOException {
        start(A100);
        JobId job = submit(", other_machines: chapter");
        awaitSlots(job, A100, 1).trainsOn(A100);
        await(job, JobState.RUNNING, "");

        start(H100);
        assertThat(awaitSlots(job, H100, 1).slots.moves()).isTrue();
        addSlot(A100);
        assertThat(awaitSlots(job, A100, 1).slots.moves()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldAnswerAnUnknownModelWithThoseThatExist(boolean machinesCanJoin) throws IOException {
        joinable = machinesCanJoin;
        start(A100, H100, H100);

        await(
                submit(", device_model: 4090"),
                machinesCanJoin ? JobState.QUEUED : JobState.FAILED,
                "'4090', the cluster has 1 × NVIDIA A100, 2 × NVIDIA H100");
    }
}
