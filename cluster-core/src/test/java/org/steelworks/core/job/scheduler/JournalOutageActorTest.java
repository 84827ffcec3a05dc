package org.steelworks.core.job.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.persistence.testkit.JournalOperation;
import org.apache.pekko.persistence.testkit.PersistenceTestKitPlugin;
import org.apache.pekko.persistence.testkit.ProcessingResult;
import org.apache.pekko.persistence.testkit.ProcessingSuccess;
import org.apache.pekko.persistence.testkit.StorageFailure;
import org.apache.pekko.persistence.testkit.WriteEvents;
import org.apache.pekko.persistence.testkit.javadsl.PersistenceTestKit;
import org.awaitility.Awaitility;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobAnswer.Accepted;
import org.steelworks.core.job.JobAnswer.Cause;
import org.steelworks.core.job.JobAnswer.Refused;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobSettings;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.job.SchedulerNotice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.testkit.ActorKits;
import org.steelworks.core.testkit.Faults;
import org.steelworks.core.witness.JournalSite;

/** Tests the job scheduler when its journal fails during an active run. */
@Faults(55)
@NullUnmarked
class JournalOutageActorTest {
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final String PERSISTENCE_ID = "job-scheduler";
    private static final JobId FIRST_JOB = new JobId("prepare-0001");
    private static final String RECIPE = "kind: prepare\nprepare:\n  in: [raw]\n";

    /** How the database handles the next operations: it works, fails, or stores one write and then fails. */
    private enum DatabaseMode {
        SERVES,
        IS_AWAY,
        KEEPS_AND_IS_AWAY
    }

    @TempDir
    Path folder;

    private volatile DatabaseMode databaseMode = DatabaseMode.SERVES;
    private volatile ActorRef<RunCommand> run;
    private final Queue<JournalOperation> failedOperations = new ConcurrentLinkedQueue<>();
    private ActorTestKit kit;
    private PersistenceTestKit storage;
    private ActorRef<JobScheduler.Command> scheduler;
    private TestProbe<RunRequest> launches;
    private TestProbe<JobAnswer> answers;
    private TestProbe<JobView> views;
    private TestProbe<SchedulerNotice> notices;

    @BeforeEach
    void start() throws IOException {
        Files.createDirectory(folder.resolve("raw"));
        Config root = ConfigFactory.parseMap(Map.of("steel.jobs.restart-backoff", "10ms", "steel.jobs.run-restarts", 1))
                .withFallback(ConfigFactory.load());
        kit = ActorKits.create(
                "jobs", PersistenceTestKitPlugin.getInstance().config().withFallback(root));
        storage = PersistenceTestKit.create(kit.system()).withPolicy(this::process);
        launches = kit.createTestProbe(RunRequest.class);
        answers = kit.createTestProbe(JobAnswer.class);
        views = kit.createTestProbe(JobView.class);
        notices = kit.createTestProbe(SchedulerNotice.class);
        kit.system().receptionist().tell(Receptionist.register(JobScheduler.WATCHERS, views.getRef()));
        kit.system().receptionist().tell(Receptionist.register(JobScheduler.NOTICES, notices.getRef()));
        scheduler = kit.spawn(JobSchedulerActor.create(
                JobSettings.from(root, folder),
                new RecipeReader(path -> {
                    throw new IllegalArgumentException("a cleaning has no model");
                }),
                request -> Behaviors.setup(context -> {
                    run = context.getSelf();
                    launches.getRef().tell(request);
                    return Behaviors.receiveMessage(command -> {
                        throw new IllegalStateException("asked for " + command);
                    });
                }),
                JournalSite.NONE,
                Clock.systemUTC(),
                () -> false,
                UnaryOperator.identity()));
    }

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    private ProcessingResult process(String id, JournalOperation operation) {
        DatabaseMode mode = databaseMode;
        if (mode == DatabaseMode.SERVES) {
            return ProcessingSuccess.getInstance();
        }
        if (mode == DatabaseMode.KEEPS_AND_IS_AWAY && operation instanceof WriteEvents write) {
            databaseMode = DatabaseMode.IS_AWAY;
            storage.persistForRecovery(id, List.copyOf(write.getBatch()));
        }
        failedOperations.add(operation);
        return StorageFailure.create(new IOException("No space left on device"));
    }

    private void sendSubmit(String key) {
        scheduler.tell(new JobScheduler.Submit(
                key, RECIPE, "recipe.yaml", folder.toString(), null, "my run", 0, null, answers.getRef()));
    }

    private JobAnswer submit(String key) {
        sendSubmit(key);
        return answers.receiveMessage(DEADLINE);
    }

    private JobView awaitState(JobState state) {
        return views.fishForMessage(
                        DEADLINE,
                        view -> view.state() == state
                                ? FishingOutcomes.complete()
                                : FishingOutcomes.continueAndIgnore())
                .get(0);
    }

    private SchedulerNotice awaitNotice(boolean accepting) {
        return notices.fishForMessage(
                        DEADLINE,
                        awaitNotice -> awaitNotice.accepting() == accepting
                                ? FishingOutcomes.complete()
                                : FishingOutcomes.continueAndIgnore())
                .get(0);
    }

    @Test
    void shouldReportTheOutageKeepRunsAliveAndRecordTheirResultsLater() {
        submit("first");
        RunRequest run = launches.receiveMessage(DEADLINE);
        databaseMode = DatabaseMode.IS_AWAY;

        Refused refused = (Refused) submit("second");

        assertThat(refused.cause()).isEqualTo(Cause.UNAVAILABLE);
        assertThat(refused.reason()).contains("journal").contains("No space left on device");
        assertThat(refused.hint()).contains("Free space");
        SchedulerNotice awaitNotice = awaitNotice(false);
        assertThat(awaitNotice.reason().english()).contains("No space left on device");
        scheduler.tell(new JobScheduler.Get(FIRST_JOB, answers.getRef()));
        assertThat(((JobAnswer.Found) answers.receiveMessage(DEADLINE)).job().state())
                .as("reads return the state from before the outage")
                .isEqualTo(JobState.STARTING);
        run.replyTo()
                .tell(new RunUpdate.UnitProgress(
                        1, 4, new JobView.Cleaning(1, 4, 1, 1, 1, null), Reason.plain("a quarter")));
        run.replyTo().tell(new RunUpdate.Finished(4));

        databaseMode = DatabaseMode.SERVES;

        assertThat(awaitState(JobState.SUCCEEDED).step()).isEqualTo(4);
        assertThat(awaitNotice(true).reason().english()).isEmpty();
        Accepted accepted = (Accepted) submit("second");
        assertThat(accepted.created()).isTrue();
        assertThat(accepted.job().id().value()).isEqualTo("prepare-0002");
        assertThat(launches.receiveMessage(DEADLINE).job().value())
                .as("the first run is not started again")
                .isEqualTo("prepare-0002");
    }

    @Test
    void shouldCreateOneJobIfAWriteFailsAfterBeingStored() {
        submit("warm");
        launches.receiveMessage(DEADLINE);
        databaseMode = DatabaseMode.KEEPS_AND_IS_AWAY;
        sendSubmit("doubt");
        answers.expectNoMessage(Duration.ofMillis(300));

        databaseMode = DatabaseMode.SERVES;

        assertThat(((Accepted) answers.receiveMessage(DEADLINE)).created()).isTrue();
        assertThat(launches.receiveMessage(DEADLINE).job().value()).isEqualTo("prepare-0002");
        assertThat(((Accepted) submit("doubt")).created()).isFalse();
        launches.expectNoMessage(Duration.ofMillis(100));
    }

    @Test
    void shouldDiscardAStoredJobWhoseSubmissionWasRejected() {
        submit("warm");
        launches.receiveMessage(DEADLINE);
        databaseMode = DatabaseMode.KEEPS_AND_IS_AWAY;

        Refused refused = (Refused) submit("doubt");
        assertThat(refused.cause()).isEqualTo(Cause.UNAVAILABLE);
        assertThat(refused.reason()).contains("it is not known yet");
        databaseMode = DatabaseMode.SERVES;
        awaitNotice(false);
        awaitNotice(true);

        Accepted again = (Accepted) submit("doubt");
        assertThat(again.created()).isTrue();
        assertThat(again.job().id().value()).isEqualTo("prepare-0003");
        assertThat(launches.receiveMessage(DEADLINE).job().value()).isEqualTo("prepare-0003");
    }

    @Test
    void shouldNotCountARunThatEndsWhileTheJournalFailsAsAFailedAttempt() {
        submit("first");
        launches.receiveMessage(DEADLINE);
        for (int outage = 0; outage < 3; outage++) {
            failedOperations.clear();
            databaseMode = DatabaseMode.IS_AWAY;
            run.tell(new RunCommand.Stop());
            Awaitility.await().atMost(DEADLINE).until(() -> !failedOperations.isEmpty());

            databaseMode = DatabaseMode.SERVES;

            assertThat(launches.receiveMessage(DEADLINE).resume())
                    .as("launched again after outage " + outage)
                    .isTrue();
        }
    }

    @Test
    void shouldStepDownWhenAnotherNodesSchedulerTakesOver() {
        submit("first");
        launches.receiveMessage(DEADLINE);
        databaseMode = DatabaseMode.IS_AWAY;
        sendSubmit("second");
        Awaitility.await().atMost(DEADLINE).until(() -> !failedOperations.isEmpty());
        storage.persistForRecovery(
                PERSISTENCE_ID, List.of(new JobEvent.SchedulerStarted(7, 8, "pekko://steel@127.0.0.1:1", true, "")));

        databaseMode = DatabaseMode.SERVES;

        assertThat(awaitNotice(false).reason().english()).contains("pekko://steel@127.0.0.1:1");
        assertThat(((Refused) answers.receiveMessage(DEADLINE)).cause()).isEqualTo(Cause.UNAVAILABLE);
    }
}
