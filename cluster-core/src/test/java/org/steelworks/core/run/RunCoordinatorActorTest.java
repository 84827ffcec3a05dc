package org.steelworks.core.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.apache.pekko.actor.testkit.typed.javadsl.LoggingTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.database.JournalSchema;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.RunId;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.job.JobSettings;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.run.machine.AuditRecord;
import org.steelworks.core.run.machine.CoordinatorMachine;
import org.steelworks.core.run.machine.PendingRollback;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.testkit.ActorKits;
import org.steelworks.core.testkit.Faults;
import org.steelworks.core.testkit.TestModels;

class RunCoordinatorActorTest {
    private static final ModelSpec MODEL = TestModels.small().build();
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final Fingerprint FINGERPRINT = new Fingerprint(Map.of("library", "2.7.1", "threads", "1"));
    private static final long LAST_STEP = 9;
    private static final String RECIPE = """
            kind: pretrain
            model: {config: tiny.json}
            data: {train: [{path: shards}], sequence_length: 64}
            train: {steps: 9, global_batch: 16, micro_batch: 4}
            cluster: {workers: {min: 2, max: 2}}
            """;

    @TempDir
    Path folder;

    private final InMemoryRunStorage.Disk disk = new InMemoryRunStorage.Disk();
    private final List<GenerationPlan> servedPlans = new ArrayList<>();
    private final List<ScriptedWorker> workers = new ArrayList<>();
    private volatile int feedStream = 99;
    private volatile String feedReason = "";
    private Consumer<String> feedFailureCallback;
    private ActorTestKit kit;
    private TestProbe<RunUpdate> parent;
    private ActorRef<RunCoordinator.Command> coordinator;
    private int bucketCount;

    @BeforeEach
    void start() throws Exception {
        Files.writeString(folder.resolve("tiny.json"), "{}");
        Config root = ConfigFactory.load();
        JobSettings settings = JobSettings.from(root, folder);
        JournalSchema.ensure(settings.database());
        kit = ActorKits.create("runs", settings.pekkoConfig().withFallback(root));
        parent = kit.createTestProbe(RunUpdate.class);
        bucketCount = assignment(2, 1).plan().bucketElements().length;
    }

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    private RunAssignment assignment(int grantedWorkers, long fence) {
        try {
            RunSpec.Training spec = new RecipeReader(path -> MODEL)
                    .read(RECIPE, "recipe.yaml", folder, Overrides.none())
                    .training();
            return RunAssignment.of(
                    new RunId("run-1"), spec, "/checkpoints", 1, step -> step == LAST_STEP, 0, grantedWorkers, fence);
        } catch (org.steelworks.core.recipe.RecipeException e) {
            throw new AssertionError(e);
        }
    }

    private void launch(int grantedWorkers, long fence) {
        coordinator = kit.spawn(RunCoordinator.create(
                assignment(grantedWorkers, fence),
                new InMemoryRunStorage(disk),
                feed(),
                parent.getRef(),
                Clock.systemUTC()));
    }

    private RunFeed feed() {
        return new RunFeed() {
            @Override
            public Endpoint endpoint() {
                return new Endpoint("m", feedStream, "");
            }

            @Override
            public Reason placementReason() {
                return Reason.plain(feedReason);
            }

            @Override
            public void serve(RunId run, GenerationPlan plan, List<Endpoint> members, Consumer<String> failed) {
                synchronized (servedPlans) {
                    servedPlans.add(plan);
                    feedFailureCallback = failed;
                }
            }
        };
    }

    private ScriptedWorker worker(Fingerprint fingerprint) {
        ScriptedWorker worker = new ScriptedWorker(kit, workers.size(), fingerprint, bucketCount);
        workers.add(worker);
        return worker;
    }

    /** The first offer decides the run's fingerprint. A slot counts as claimed before its worker has made one. */
    private static void awaitOffer(ScriptedWorker worker) {
        await().atMost(DEADLINE).until(() -> worker.hasOffered);
    }

    private void advance(long targetStep) {
        workers.forEach(worker -> worker.advance(targetStep));
    }

    private <T> T withDiskLock(Supplier<T> value) {
        synchronized (disk) {
            return value.get();
        }
    }

    private RunStatus status() {
        TestProbe<RunStatus> probe = kit.createTestProbe(RunStatus.class);
        coordinator.tell(new RunCoordinator.GetStatus(probe.getRef()));
        return probe.receiveMessage(DEADLINE);
    }

    private RunStatus awaitRunning(long generation) {
        return await().atMost(DEADLINE)
                .until(
                        this::status,
                        s -> s.phase() == CoordinatorMachine.Phase.RUNNING && s.generation() == generation);
    }

    private void awaitRecorded(long step) {
        await().atMost(DEADLINE)
                .until(() -> withDiskLock(() -> !disk.ledger.isEmpty() && disk.ledger.lastKey() == step));
    }

    private RunUpdate awaitRollback() {
        return parent.fishForMessage(
                        DEADLINE,
                        update -> update instanceof RunUpdate.ResumedFrom resumed && resumed.lostSteps() > 0
                                ? FishingOutcomes.complete()
                                : FishingOutcomes.continueAndIgnore())
                .get(0);
    }

    private RunUpdate awaitEnd() {
        return parent.fishForMessage(
                        DEADLINE,
                        update -> update instanceof RunUpdate.Finished
                                        || update instanceof RunUpdate.Stopped
                                        || update instanceof RunUpdate.Failed
                                ? FishingOutcomes.complete()
                                : FishingOutcomes.continueAndIgnore())
                .get(0);
    }

    @Test
    void shouldLogAFailureToCloseTheFilesAfterItHasStopped() {
        disk.closing = new CompletableFuture<>();
        launch(2, 1);
        status();
        kit.stop(coordinator, DEADLINE);

        LoggingTestKit.warn("closing the files of run run-1 failed")
                .expect(kit.system(), () -> disk.closing.completeExceptionally(new IOException("disk gone")));
    }

    @Test
    void shouldTrainToTheEndWithTwoWorkers() {
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        RunStatus running = awaitRunning(1);
        assertThat(running.members())
                .containsExactly(
                        new Member(workers.get(0).id(), 1),
                        new Member(workers.get(1).id(), 1));

        advance(4);
        awaitRecorded(3);
        advance(LAST_STEP);

        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Finished(LAST_STEP));
        assertThat(withDiskLock(() -> List.copyOf(disk.ledger.keySet())))
                .containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L, 9L);
        assertThat(withDiskLock(() -> disk.checkpoints)).containsExactly(LAST_STEP);
        List<Digest128> parts = new ArrayList<>();
        for (int bucket = 0; bucket < bucketCount; bucket++) {
            parts.add(new Digest128(bucket, LAST_STEP));
        }
        assertThat(withDiskLock(() -> disk.ledger.get(LAST_STEP).weightsDigest()))
                .isEqualTo(Digest128.combine(parts));
        await().atMost(DEADLINE)
                .until(() ->
                        workers.stream().allMatch(w -> w.eventLog.toString().contains("release")));
        synchronized (servedPlans) {
            assertThat(servedPlans).hasSize(1);
        }
    }

    @Test
    void shouldNotSendAnAcknowledgedPlanAgainWhileItsFilesAreCopied() {
        worker(FINGERPRINT);
        ScriptedWorker slow = worker(FINGERPRINT);
        slow.copyingFiles = true;
        launch(2, 1);

        await().atMost(DEADLINE).until(() -> slow.planReminders.get() >= 1);
        int plans = slow.plans.get();
        await().atMost(DEADLINE).until(() -> slow.planReminders.get() >= 6);
        assertThat(slow.plans).hasValue(plans);

        slow.copyingFiles = false;
        awaitRunning(1);
    }

    @Test
    void shouldLoseNoMessageOfALargeClusterWhileItWaitsForTheJournal() {
        int tenSecondsOf1024Workers = 51_200;
        TestProbe<RunStatus> answers = kit.createTestProbe(RunStatus.class);

        launch(2, 1);
        for (int i = 0; i < tenSecondsOf1024Workers; i++) {
            coordinator.tell(new RunCoordinator.GetStatus(answers.getRef()));
        }

        assertThat(answers.receiveSeveralMessages(tenSecondsOf1024Workers, DEADLINE))
                .hasSize(tenSecondsOf1024Workers);
    }

    @Test
    void shouldOpenTheLinksToAJoiningMachineBeforeItStopsTheMembers() {
        launch(3, 1);
        ScriptedWorker member = worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);

        ScriptedWorker joiner = new ScriptedWorker(kit, new WorkerId("other", 0), FINGERPRINT, bucketCount);
        await().atMost(DEADLINE)
                .until(() -> withDiskLock(() ->
                        disk.events.stream().anyMatch(event -> event.worker().equals("other/w0"))));
        advance(2);

        assertThat(awaitRunning(2).members()).hasSize(3);
        assertThat(member.eventLog).contains("open links to [other/w0#1] while training");
        assertThat(joiner.eventLog).startsWith("open links to [node/w0#1, node/w1#1]");
    }

    @Test
    void shouldContinueWithTheSurvivorAndReadmitTheRestartedWorker() {
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        advance(4);
        awaitRecorded(3);

        workers.get(1).die();

        await().atMost(DEADLINE)
                .until(() ->
                        status().members().contains(new Member(workers.get(1).id(), 2)));
        GenerationPlan plan = withDiskLock(() -> disk.generations.get(disk.generations.size() - 1));
        assertThat(plan.base().step()).isEqualTo(4);
        assertThat(plan.base().source()).isEqualTo(Base.Source.MEMBERS);
        assertThat(plan.generation().members()).hasSize(2);
        assertThat(withDiskLock(() -> disk.events.stream().map(RunNotice::type).toList()))
                .contains(RunNotice.Type.LOST);

        advance(LAST_STEP);
        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Finished(LAST_STEP));
        assertThat(withDiskLock(() -> disk.ledger.size())).isEqualTo((int) LAST_STEP);
    }

    @Test
    void shouldExcludeAnUnreachableWorkerOnlyIfAStepWasLate() {
        launch(2, 1);
        worker(FINGERPRINT);
        ScriptedWorker slow = worker(FINGERPRINT);
        slow.linkFailure = "nothing arrives";
        awaitRunning(1);

        coordinator.tell(new RunCoordinator.DataChangePending());
        assertThat(awaitRunning(2).members()).hasSize(2);

        slow.reportOverdue();
        assertThat(awaitRunning(3).members())
                .containsExactly(new Member(workers.get(0).id(), 1));
        await().atMost(DEADLINE).until(() -> slow.eventLog.contains("release: nothing arrives"));
    }

    @Test
    void shouldAddDataBetweenTwoSteps() {
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        advance(4);
        awaitRecorded(3);

        coordinator.tell(new RunCoordinator.DataChangePending());

        awaitRunning(2);
        GenerationPlan plan = withDiskLock(() -> disk.generations.get(disk.generations.size() - 1));
        assertThat(plan.base().step()).isEqualTo(4);
        assertThat(plan.generation().members()).hasSize(2);
        assertThat(plan.data()).isEqualTo(new DataPlace(4, 2));
        assertThat(withDiskLock(() -> disk.dataChangePoint)).isEqualTo(plan.data());
        assertThat(withDiskLock(() -> disk.events.stream()
                        .filter(event -> event.type() == RunNotice.Type.DATA_ADDED)
                        .map(RunNotice::step)
                        .toList()))
                .containsExactly(4L);
        kit.stop(coordinator, DEADLINE);
        synchronized (disk) {
            disk.dataChangesPending = true;
            disk.dataChangeSummary = new RunStorage.DataChangeSummary("", "other weights");
        }
        launch(2, 2);
        awaitRunning(3);
        assertThat(withDiskLock(() -> disk.dataChangePoint.generation()))
                .as("data changes made while the coordinator was down")
                .isEqualTo(3);
        assertThat(withDiskLock(() -> disk.events.stream()
                        .filter(event ->
                                event.type() == RunNotice.Type.DATA_ADDED || event.type() == RunNotice.Type.DATA_MIXED)
                        .map(event -> event.type().key() + ": " + event.reason())
                        .toList()))
                .containsExactly("data_added: blocks more", "data_mixed: other weights");
        advance(LAST_STEP);
        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Finished(LAST_STEP));
    }

    @Test
    void shouldKeepTheGenerationAfterACoordinatorRestart() {
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        advance(4);
        awaitRecorded(3);

        kit.stop(coordinator, DEADLINE);
        advance(6);
        launch(2, 2);

        awaitRunning(1);
        advance(7);
        awaitRecorded(6);
        assertThat(workers.get(0).eventLog).containsExactly("enter 1 from 0");
        advance(LAST_STEP);
        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Finished(LAST_STEP));
        assertThat(status().generation()).isEqualTo(1);
    }

    @Test
    void shouldFinishAnAuditWhoseResultTheLastCoordinatorMissed() {
        launch(3, 1);
        for (int count = 0; count < 3; count++) {
            worker(FINGERPRINT).losesAuditResults = true;
        }
        AtomicLong step = new AtomicLong();
        await().atMost(DEADLINE).pollInterval(Duration.ofMillis(500)).until(() -> {
            advance(Math.min(step.incrementAndGet(), LAST_STEP - 3));
            return status().members().size() == 3;
        });
        advance(LAST_STEP - 2);
        awaitRecorded(LAST_STEP - 3);
        // A worker is audited before it leaves.
        coordinator.tell(new RunCoordinator.SchedulerCommand(new RunCommand.Scale(2)));
        await().atMost(DEADLINE)
                .until(() -> withDiskLock(() -> disk.generations
                                .get(disk.generations.size() - 1)
                                .audit()
                                .mode()
                                .pausesTraining())
                        && status().phase() == CoordinatorMachine.Phase.RUNNING);

        kit.stop(coordinator, DEADLINE);
        workers.forEach(worker -> worker.losesAuditResults = false);
        launch(3, 2);

        advance(LAST_STEP);
        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Finished(LAST_STEP));
    }

    @Test
    void shouldContinueWithANewFeedAfterTheCoordinatorNodeIsLost() {
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        advance(4);
        awaitRecorded(3);

        kit.stop(coordinator, DEADLINE);
        feedStream = 77;
        launch(2, 2);

        awaitRunning(2);
        GenerationPlan plan = withDiskLock(() -> disk.generations.get(disk.generations.size() - 1));
        assertThat(plan.base().step()).as("no step is lost").isEqualTo(4);
        assertThat(plan.base().source()).isEqualTo(Base.Source.MEMBERS);
        assertThat(workers.get(0).eventLog).containsExactly("enter 1 from 0", "enter 2 from 4");
        assertThat(workers.get(0).feed).isEqualTo(new Endpoint("m", 77, ""));
        advance(LAST_STEP);
        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Finished(LAST_STEP));
    }

    @Test
    void shouldAnnounceAMovedFeedWithANewGeneration() {
        feedReason = "blocks come from data-1";
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        advance(4);
        awaitRecorded(3);

        feedStream = 77;
        coordinator.tell(
                new RunCoordinator.FeedMoved(Reason.plain("data-1 does not answer; blocks come from data-2 now")));

        awaitRunning(2);
        GenerationPlan plan = withDiskLock(() -> disk.generations.get(disk.generations.size() - 1));
        assertThat(plan.base().step()).as("no step is lost").isEqualTo(4);
        assertThat(plan.base().source()).isEqualTo(Base.Source.MEMBERS);
        assertThat(plan.reason()).startsWith("data-1 does not answer; blocks come from data-2 now");
        assertThat(workers.get(0).feed).isEqualTo(new Endpoint("m", 77, ""));
        assertThat(workers.get(1).feed).isEqualTo(new Endpoint("m", 77, ""));
        assertThat(withDiskLock(() -> disk.events.stream()
                        .filter(event -> event.type() == RunNotice.Type.FEED)
                        .map(RunNotice::reason)
                        .toList()))
                .containsExactly("blocks come from data-1", "data-1 does not answer; blocks come from data-2 now");
        advance(LAST_STEP);
        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Finished(LAST_STEP));
    }

    @Test
    void shouldContinueGenerationNumbersAfterLosingCoordinatorAndWorkers() {
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        advance(4);
        awaitRecorded(3);
        kit.stop(coordinator, DEADLINE);
        workers.forEach(ScriptedWorker::die);

        launch(2, 2);

        await().atMost(DEADLINE).until(() -> status().members().size() == 2 && status().generation() > 1);
        assertThat(awaitRollback()).isEqualTo(new RunUpdate.ResumedFrom(0, 3));
        assertThat(withDiskLock(() -> disk.events.stream().map(RunNotice::type).toList()))
                .containsOnlyOnce(RunNotice.Type.ROLLBACK);
        advance(LAST_STEP);
        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Finished(LAST_STEP));
        assertThat(workers.get(0).eventLog).contains("enter 2 from 0");
    }

    @Test
    @Faults(60)
    void shouldRejectAWorkerAndNameTheMismatchedFingerprintItem() {
        launch(2, 1);
        awaitOffer(worker(FINGERPRINT));
        ScriptedWorker mismatched = worker(new Fingerprint(Map.of("library", "2.7.1", "threads", "2")));

        await().atMost(DEADLINE).until(() -> !mismatched.eventLog.isEmpty());

        assertThat(mismatched.eventLog.get(0))
                .startsWith("release")
                .contains("'threads'")
                .contains("'2'")
                .contains("'1'");
        assertThat(withDiskLock(
                        () -> disk.events.stream().map(RunNotice::reason).toList()))
                .anyMatch(reason -> reason.startsWith("the worker was refused: fingerprint item 'threads'"));
        worker(FINGERPRINT);
        awaitRunning(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldNeverMixWorkersWhoseSelfTestsDisagree(boolean firstUpcasts) {
        Map<String, String> items = new HashMap<>(FINGERPRINT.items());
        items.put(Fingerprint.FAILED_MATMULS, "upcast");
        Fingerprint upcasting = new Fingerprint(items);
        launch(2, 1);
        awaitOffer(worker(firstUpcasts ? upcasting : FINGERPRINT));
        ScriptedWorker other = worker(firstUpcasts ? FINGERPRINT : upcasting);

        await().atMost(DEADLINE).until(() -> !other.eventLog.isEmpty());

        assertThat(other.eventLog.get(0)).startsWith("release").contains(Fingerprint.FAILED_MATMULS);
        String expected = firstUpcasts
                ? "warning: the run computes its bf16 matmuls in fp32"
                : "the bf16 matmuls of the CPU failed their self-test";
        await().atMost(DEADLINE)
                .untilAsserted(() -> assertThat(withDiskLock(() -> List.copyOf(disk.events)))
                        .extracting(RunNotice::reason)
                        .anyMatch(reason -> reason.contains(expected) && reason.contains("a gradient differs")));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldBeginAChapterUnaskedOnlyIfTheStepsMayLackTheCorrection(boolean mayLackCorrection) {
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        advance(4);
        awaitRecorded(3);
        coordinator.tell(new RunCoordinator.SchedulerCommand(new RunCommand.Stop()));
        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Stopped(4));
        kit.stop(coordinator, DEADLINE);
        workers.forEach(worker -> worker.leave(kit));
        synchronized (disk) {
            disk.mayLackCorrection = mayLackCorrection;
            disk.events.clear();
        }

        launch(2, 2);
        ScriptedWorker first = worker(corrected());
        worker(corrected());

        await().atMost(DEADLINE).until(() -> first.eventLog.toString().contains("enter 3 from 4"));
        advance(LAST_STEP);
        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Finished(LAST_STEP));
        Chapter chapter = withDiskLock(() -> disk.chapter);
        List<RunNotice> events = withDiskLock(() -> List.copyOf(disk.events));
        assertThat(events).extracting(RunNotice::type).doesNotContain(RunNotice.Type.EXPELLED, RunNotice.Type.FAULTY);
        if (mayLackCorrection) {
            assertThat(chapter)
                    .isEqualTo(new Chapter(2, 4, corrected(), "bf16.single_columns was not known, now upcast"));
            assertThat(events).extracting(RunNotice::reason).anyMatch(text -> text.contains("was corrected"));
        } else {
            assertThat(chapter.number()).isOne();
        }
    }

    @Test
    void shouldExplainAForksReplayOfStepsThatMayLackTheCorrection() {
        synchronized (disk) {
            disk.chapter = Chapter.first(FINGERPRINT);
            disk.mayLackCorrection = true;
            disk.replayMismatchStep = 3;
        }
        coordinator = kit.spawn(RunCoordinator.create(
                assignment(2, 1).forReplay(),
                new InMemoryRunStorage(disk),
                feed(),
                parent.getRef(),
                Clock.systemUTC()));
        worker(corrected());
        worker(corrected());
        awaitRunning(1);

        advance(4);

        assertThat(((RunUpdate.Failed) awaitEnd()).cause().english())
                .contains("step 3 does not repeat the ledger", "no device is at fault");
    }

    private static Fingerprint corrected() {
        Map<String, String> items = new HashMap<>(FINGERPRINT.items());
        items.put(Fingerprint.CORRECTION, "upcast");
        return new Fingerprint(items);
    }

    @Test
    void shouldRecordTheTimeLimitThatStopsIt() {
        Reason limit = ReasonCode.TIME_LIMIT.of("2h", "sft-0001");
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        advance(4);
        awaitRecorded(3);

        coordinator.tell(new RunCoordinator.SchedulerCommand(new RunCommand.Stop(limit)));

        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Stopped(4));
        assertThat(withDiskLock(() -> List.copyOf(disk.events)))
                .filteredOn(event -> event.type() == RunNotice.Type.ENDED)
                .extracting(RunNotice::cause)
                .containsExactly(limit);
    }

    @Test
    void shouldResumeWithAnotherFingerprintIfANewChapterIsRequested() {
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        advance(4);
        awaitRecorded(3);
        coordinator.tell(new RunCoordinator.SchedulerCommand(new RunCommand.Stop()));
        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Stopped(4));
        kit.stop(coordinator, DEADLINE);
        workers.forEach(worker -> worker.leave(kit));

        Fingerprint other = new Fingerprint(Map.of("library", "2.7.1", "threads", "2"));
        coordinator = kit.spawn(RunCoordinator.create(
                assignment(2, 2).withNewChapter(true),
                new InMemoryRunStorage(disk),
                feed(),
                parent.getRef(),
                Clock.systemUTC()));
        ScriptedWorker first = worker(other);
        ScriptedWorker second = worker(other);

        await().atMost(DEADLINE).until(() -> first.eventLog.toString().contains("enter 3 from 4"));
        Chapter chapter = new Chapter(2, 4, other, "threads was 1, now 2");
        assertThat(withDiskLock(() -> disk.chapter)).isEqualTo(chapter);
        assertThat(withDiskLock(() -> disk.events.stream()
                        .filter(event -> event.type() == RunNotice.Type.CHAPTER)
                        .map(RunNotice::reason)
                        .toList()))
                .singleElement()
                .asString()
                .startsWith("chapter 2 begins after step 4: threads was 1, now 2; ");

        kit.stop(coordinator, DEADLINE);
        first.die();
        second.die();
        launch(2, 3);

        await().atMost(DEADLINE).until(() -> first.eventLog.toString().contains("enter 4 from 4"));
        ScriptedWorker old = worker(FINGERPRINT);
        coordinator.tell(new RunCoordinator.SchedulerCommand(new RunCommand.Scale(3)));
        await().atMost(DEADLINE).until(() -> old.eventLog.toString().contains("'threads' is '1', the run has '2'"));
        advance(LAST_STEP);
        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Finished(LAST_STEP));
    }

    @Test
    @Faults(58)
    void shouldRollBackWhenReplicasDiverge() {
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        advance(4);
        awaitRecorded(3);

        workers.get(1).reportReplicaMismatch();

        // A worker that registers late joins in a later generation.
        await().atMost(DEADLINE)
                .until(
                        this::status,
                        s -> s.phase() == CoordinatorMachine.Phase.RUNNING
                                && s.generation() >= 2
                                && s.members().size() == 2);
        String reason =
                workers.get(1).id() + " and " + workers.get(0).id() + " have different weights of bucket 0 after"
                        + " step 4: the memory of one of them was corrupted after step 3";
        assertThat(withDiskLock(() -> disk.chapter)).isEqualTo(new Chapter(2, 0, FINGERPRINT, reason));
        List<Base> bases = withDiskLock(
                () -> disk.generations.stream().skip(1).map(g -> g.base()).toList());
        assertThat(bases).startsWith(Base.initial()).allMatch(base -> base.step() == 0);
        assertThat(withDiskLock(() -> disk.events.stream().map(RunNotice::type).toList()))
                .containsOnlyOnce(RunNotice.Type.DIFFERS, RunNotice.Type.CHAPTER, RunNotice.Type.ROLLBACK);
        assertThat(awaitRollback()).isEqualTo(new RunUpdate.ResumedFrom(0, 3));
        advance(LAST_STEP);
        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Finished(LAST_STEP));
        assertThat(withDiskLock(() -> List.copyOf(disk.ledger.keySet())))
                .containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L, 9L);
    }

    @Test
    void shouldRollBackAfterARestartIfTheVerdictNeverReachedTheFolder() {
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        advance(4);
        awaitRecorded(3);
        disk.full = true;
        workers.get(1).reportReplicaMismatch();
        await().atMost(DEADLINE).until(() -> withDiskLock(() -> disk.blockedRollbacks) == 1);
        assertThat(status().phase()).isEqualTo(CoordinatorMachine.Phase.WAITING);
        kit.stop(coordinator, DEADLINE);
        disk.full = false;

        launch(2, 2);

        assertThat(awaitRollback()).isEqualTo(new RunUpdate.ResumedFrom(0, 3));
        assertThat(withDiskLock(() -> disk.chapter.differs())).contains("have different weights");
    }

    @Test
    void shouldRepeatADisputeWhenItReportsAFinishedRunAgain() {
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        advance(LAST_STEP);
        awaitEnd();
        kit.stop(coordinator, DEADLINE);
        List<AuditRecord.Span> disputed = List.of(new AuditRecord.Span("node/w1", 1, LAST_STEP));
        disk.audits = new AuditRecord(0, List.of(), List.of(), disputed, List.of(), List.of(), null, 0, false, null);

        launch(2, 2);

        assertThat(((RunUpdate.Finished) awaitEnd()).caveat()).isEqualTo(ReasonCode.AUDIT_DISPUTED.of("node/w1", 0L));
    }

    @Test
    void shouldBeginAChapterIfRecordedStepsHaveNoFingerprint() {
        synchronized (disk) {
            disk.ledger.put(1L, ScriptedWorker.decision(1));
        }
        coordinator = kit.spawn(RunCoordinator.create(
                assignment(2, 1).withNewChapter(true),
                new InMemoryRunStorage(disk),
                feed(),
                parent.getRef(),
                Clock.systemUTC()));
        worker(FINGERPRINT);
        worker(FINGERPRINT);

        awaitRunning(1);

        assertThat(withDiskLock(() -> disk.chapter))
                .isEqualTo(new Chapter(2, 0, FINGERPRINT, "the fingerprint before it is not known"));
    }

    @Test
    void shouldStillBeginAChapterAfterWorkersHaveFailedToRepeatStepsWithoutAFingerprint() {
        synchronized (disk) {
            disk.ledger.put(1L, ScriptedWorker.decision(1));
            disk.replayMismatchStep = 1;
        }
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        advance(2);
        assertThat(((RunUpdate.Failed) awaitEnd()).cause().english()).contains("--new-chapter");

        coordinator = kit.spawn(RunCoordinator.create(
                assignment(2, 2).withNewChapter(true),
                new InMemoryRunStorage(disk),
                feed(),
                parent.getRef(),
                Clock.systemUTC()));

        await().atMost(DEADLINE).until(() -> withDiskLock(() -> disk.chapter.number()) == 2);
    }

    @Test
    void shouldFailTheRunWhenAReplayedStepDiffersFromTheLedger() {
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        synchronized (disk) {
            disk.replayMismatchStep = 3;
        }

        advance(4);

        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Failed(0, "step 3 does not repeat the ledger"));
        await().atMost(DEADLINE)
                .until(() ->
                        workers.stream().allMatch(w -> w.eventLog.toString().contains("release")));
    }

    @Test
    void shouldStopWithACheckpointAndResume() {
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        advance(4);
        awaitRecorded(3);

        coordinator.tell(new RunCoordinator.SchedulerCommand(new RunCommand.Stop()));
        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Stopped(4));
        assertThat(withDiskLock(() -> disk.checkpoints)).containsExactly(4L);
        kit.stop(coordinator, DEADLINE);

        launch(2, 1);
        await().atMost(DEADLINE).until(() -> status().members().size() == 2);
        advance(LAST_STEP);
        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Finished(LAST_STEP));
        assertThat(withDiskLock(
                        () -> disk.generations.get(disk.generations.size() - 1).lastStep()))
                .isEqualTo(LAST_STEP);
    }

    @Test
    void shouldSaveOnNodeShutdownAndResumeAfterRestart() {
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        advance(4);
        awaitRecorded(3);

        coordinator.tell(new RunCoordinator.SchedulerCommand(new RunCommand.Suspend()));
        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Stopped(4));
        assertThat(withDiskLock(() -> disk.checkpoints)).containsExactly(4L);
        kit.stop(coordinator, DEADLINE);
        workers.forEach(ScriptedWorker::die);

        launch(2, 2);
        await().atMost(DEADLINE).until(() -> status().members().size() == 2);
        advance(LAST_STEP);
        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Finished(LAST_STEP));
    }

    @Test
    void shouldDiscardTheStateOfLiveWorkersWhenItTakesOverAfterShardDamage() {
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        advance(4);
        awaitRecorded(3);
        kit.stop(coordinator, DEADLINE);
        synchronized (disk) {
            disk.checkpoints.add(3L);
            disk.pendingRollback = new PendingRollback(3, Reason.plain("a.bin is damaged"), List.of());
        }

        launch(2, 2);

        await().atMost(DEADLINE).until(() -> withDiskLock(() -> disk.generations.size()) > 1);
        assertThat(withDiskLock(() -> disk.chapter)).isEqualTo(new Chapter(2, 3, FINGERPRINT, "a.bin is damaged"));
        assertThat(withDiskLock(() -> disk.generations.get(1)).base()).isEqualTo(Base.checkpoint(3, 3, "step-3"));
    }

    @Test
    void shouldRollBackAfterShardDamageWhenTheFingerprintIsUnknown() {
        synchronized (disk) {
            disk.pendingRollback = new PendingRollback(0, Reason.plain("a.bin is damaged"), List.of());
        }
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        assertThat(withDiskLock(() -> disk.chapter)).isEqualTo(new Chapter(2, 0, FINGERPRINT, "a.bin is damaged"));
    }

    @Test
    void shouldLogTheEndAfterTheChapterOfARollbackThatDelayedIt() {
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        advance(4);
        awaitRecorded(3);
        disk.full = true;
        workers.get(1).reportReplicaMismatch();
        await().atMost(DEADLINE).until(() -> withDiskLock(() -> disk.blockedRollbacks) == 1);

        coordinator.tell(new RunCoordinator.ShardDamaged(Reason.plain("b.bin is damaged")));
        disk.full = false;
        disk.space.complete(Done.getInstance());

        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Failed(0, Reason.plain("b.bin is damaged")));
        assertThat(withDiskLock(() -> List.copyOf(disk.events)))
                .extracting(RunNotice::type)
                .endsWith(RunNotice.Type.CHAPTER, RunNotice.Type.FAILED);
    }

    @Test
    void shouldStopWhileARollbackWaitsForSpace() {
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        advance(4);
        awaitRecorded(3);
        disk.full = true;
        workers.get(1).reportReplicaMismatch();
        await().atMost(DEADLINE).until(() -> withDiskLock(() -> disk.blockedRollbacks) == 1);

        coordinator.tell(new RunCoordinator.SchedulerCommand(new RunCommand.Stop()));

        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Stopped(0));
        assertThat(withDiskLock(() -> disk.events.getLast().cause().is(ReasonCode.STOPPED_UNSAVED)))
                .isTrue();
    }

    @Test
    void shouldNotLogACompletionIfAShardIsDamagedAtTheLastStep() {
        synchronized (disk) {
            disk.deferWrites = true;
        }
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        advance(LAST_STEP);
        await().atMost(DEADLINE).until(() -> status().phase() == CoordinatorMachine.Phase.ENDING);

        coordinator.tell(new RunCoordinator.ShardDamaged(Reason.plain("a.bin is damaged")));
        status();
        synchronized (disk) {
            disk.deferWrites = false;
            disk.deferredWrites.forEach(Runnable::run);
        }

        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Failed(LAST_STEP, Reason.plain("a.bin is damaged")));
        assertThat(withDiskLock(() -> List.copyOf(disk.events)))
                .extracting(RunNotice::type)
                .endsWith(RunNotice.Type.FAILED)
                .doesNotContain(RunNotice.Type.ENDED);
    }

    @Test
    void shouldSaveTheLastDecidedStepBeforeItFails() {
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        advance(4);
        awaitRecorded(3);

        synchronized (servedPlans) {
            feedFailureCallback.accept("shards/a.bin was removed");
        }

        assertThat(awaitEnd())
                .isEqualTo(new RunUpdate.Failed(4, ReasonCode.FEED_FAILED.of("shards/a.bin was removed")));
        assertThat(withDiskLock(() -> disk.checkpoints)).containsExactly(4L);
    }

    @Test
    void shouldReportCheckpointFailuresUntilASaveSucceeds() {
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);

        synchronized (disk) {
            disk.host.publishFailed(3, Reason.plain("No space left on device"));
        }
        awaitWaitReason(reason -> reason.startsWith("the checkpoint of step 3 could not be written: No space left"));
        assertThat(status().reason()).contains("No space left on device");
        synchronized (disk) {
            disk.host.published(3);
        }
        awaitWaitReason(String::isEmpty);
    }

    @Test
    void shouldJournalAGenerationOnlyOnceTheStepsBeforeItAreOnDisk() {
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        synchronized (disk) {
            disk.deferWrites = true;
        }
        advance(4);
        await().atMost(DEADLINE).until(() -> withDiskLock(() -> disk.deferredWrites.size() == 1));

        workers.get(1).die();
        await().atMost(DEADLINE).until(() -> withDiskLock(() -> disk.flushes > 0));
        assertThat(status().phase()).isEqualTo(CoordinatorMachine.Phase.JOURNALING);
        assertThat(workers.get(0).eventLog).doesNotContain("enter 2 from 4");

        synchronized (disk) {
            disk.deferWrites = false;
            disk.deferredWrites.forEach(Runnable::run);
        }
        await().atMost(DEADLINE).until(() -> workers.get(0).eventLog.contains("enter 2 from 4"));
    }

    @Test
    void shouldReplaceALostWorkerWhileTheLedgerCannotBeWritten() {
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        synchronized (disk) {
            disk.deferWrites = true;
        }
        advance(4);
        await().atMost(DEADLINE).until(() -> withDiskLock(() -> disk.deferredWrites.size() == 1));
        workers.get(1).die();
        await().atMost(DEADLINE).until(() -> status().phase() == CoordinatorMachine.Phase.JOURNALING);

        synchronized (disk) {
            disk.host.onStorageBlocked(Reason.plain("No space left on device"));
        }

        await().atMost(DEADLINE)
                .until(() ->
                        status().members().contains(new Member(workers.get(1).id(), 2)));
        assertThat(withDiskLock(() -> disk.generations.get(1).base().step())).isEqualTo(4);
        assertThat(withDiskLock(disk.ledger::size)).isZero();
    }

    @Test
    void shouldClaimOnlyTheGrantedWorkersAndRescale() {
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        assertThat(status().claimed()).isEqualTo(2);

        coordinator.tell(new RunCoordinator.SchedulerCommand(new RunCommand.Scale(3)));
        // The third worker joins only after a step completes.
        AtomicLong step = new AtomicLong();
        await().atMost(DEADLINE).pollInterval(Duration.ofMillis(500)).until(() -> {
            advance(Math.min(step.incrementAndGet(), LAST_STEP - 1));
            return status().members().size() == 3;
        });

        coordinator.tell(new RunCoordinator.SchedulerCommand(new RunCommand.Scale(1)));
        await().atMost(DEADLINE).until(() -> status().members().size() == 1);
        assertThat(status().claimed()).isEqualTo(1);
    }

    @Test
    @Faults({28, 36})
    void shouldRejectAStaleFenceAndReportAFinishedRunAgain() {
        launch(2, 5);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        advance(LAST_STEP);
        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Finished(LAST_STEP));
        kit.stop(coordinator, DEADLINE);

        launch(2, 4);
        assertThat(((RunUpdate.Failed) awaitEnd()).reason()).contains("fencing number 5");
        kit.stop(coordinator, DEADLINE);

        launch(2, 6);
        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Finished(LAST_STEP));
    }

    @Test
    void shouldTerminateForARestartWhenStorageFails() {
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);
        synchronized (disk) {
            disk.recordFailure = "input/output error";
        }

        advance(4);
        parent.expectTerminated(coordinator, DEADLINE);

        synchronized (disk) {
            disk.recordFailure = null;
        }
        launch(2, 1);
        awaitRunning(1);
        advance(LAST_STEP);
        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Finished(LAST_STEP));
        assertThat(workers.get(0).eventLog).containsExactly("enter 1 from 0", "release: the last step is done");
    }

    @Test
    void shouldAcceptUnwrappedSchedulerCommands() {
        ActorRef<RunCommand> run = kit.spawn(RunCoordinator.launch(
                assignment(2, 1), new InMemoryRunStorage(disk), feed(), parent.getRef(), Clock.systemUTC()));

        run.tell(new RunCommand.Stop());

        assertThat(awaitEnd()).isEqualTo(new RunUpdate.Stopped(0));
    }

    @Test
    @Faults(54)
    void shouldFailTheRunWhenTheDataFeedFails() {
        launch(2, 1);
        worker(FINGERPRINT);
        worker(FINGERPRINT);
        awaitRunning(1);

        synchronized (servedPlans) {
            feedFailureCallback.accept("shards/a.bin was changed while it was in use");
        }

        assertThat(awaitEnd())
                .isEqualTo(new RunUpdate.Failed(
                        0, ReasonCode.FEED_FAILED.of("shards/a.bin was changed while it was in use")));
    }

    @Test
    void shouldReportWhyTheRunIsWaiting() {
        launch(2, 1);
        worker(FINGERPRINT);

        awaitWaitReason(reason -> reason.contains("1 of the cluster's 1 slots are ready, it needs 2"));
        worker(FINGERPRINT);
        awaitWaitReason(String::isEmpty);

        awaitRunning(1);
        synchronized (disk) {
            disk.host.onStorageBlocked(Reason.plain("the disk is full"));
        }
        awaitWaitReason("the disk is full"::equals);
    }

    private void awaitWaitReason(Predicate<String> reason) {
        parent.fishForMessage(
                DEADLINE,
                update -> update instanceof RunUpdate.Waiting waiting && reason.test(waiting.reason())
                        ? FishingOutcomes.complete()
                        : FishingOutcomes.continueAndIgnore());
    }

    @Test
    void shouldFailWhenTheFilesCannotBeOpened() {
        disk.openFailure = "the folder is locked";
        launch(2, 1);

        assertThat(((RunUpdate.Failed) awaitEnd()).reason()).contains("run-1").contains("the folder is locked");
    }
}
