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
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.database.JournalSchema;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobSettings;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.job.Recipes;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.testkit.ActorKits;
import org.steelworks.core.testkit.TestModels;
import org.steelworks.core.witness.JournalSite;

/** Tests recovery of jobs that were still starting when the previous scheduler stopped. */
@NullUnmarked
class JobStartsActorTest {
    private static final Duration DEADLINE = Duration.ofSeconds(40);
    private static final ModelSpec MODEL = TestModels.small().build();

    @TempDir
    private Path folder;

    private JobSettings settings;
    private ActorTestKit kit;
    private TestProbe<RunRequest> launches;
    private TestProbe<JobAnswer> answers;
    private TestProbe<JobScheduler.Command> schedulerMessages;
    private ActorRef<JobScheduler.Command> scheduler;
    private Function<Path, ModelSpec> models = path -> MODEL;
    private JobId job;
    private final AtomicInteger schedulerStarts = new AtomicInteger();
    /** A message that the next scheduler gets before its journal has opened. */
    private final AtomicReference<JobScheduler.Command> leftover = new AtomicReference<>();

    @BeforeEach
    void submitAJob() throws IOException {
        Config root = ConfigFactory.load();
        settings = JobSettings.from(root, folder);
        JournalSchema.ensure(settings.database());
        kit = ActorKits.create("jobs", settings.pekkoConfig().withFallback(root));
        launches = kit.createTestProbe();
        answers = kit.createTestProbe();
        startScheduler();
        job = submit("tiny.json");
    }

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    private void startScheduler() {
        schedulerMessages = kit.createTestProbe();
        scheduler = kit.spawn(JobSchedulerActor.create(
                settings,
                new RecipeReader(models),
                request -> {
                    launches.getRef().tell(request);
                    return Behaviors.receiveMessage(command -> {
                        if (RunCommand.isStopOrSuspend(command)) {
                            request.replyTo().tell(new RunUpdate.Stopped(0));
                        }
                        return Behaviors.same();
                    });
                },
                JournalSite.NONE,
                Clock.systemUTC(),
                () -> false,
                behavior -> Behaviors.setup(context -> {
                    schedulerStarts.incrementAndGet();
                    Optional.ofNullable(leftover.getAndSet(null)).ifPresent(context.getSelf()::tell);
                    return Behaviors.monitor(JobScheduler.Command.class, schedulerMessages.getRef(), behavior);
                })));
        scheduler.tell(new JobScheduler.WorkersCounted(Map.of(DeviceKind.ANY, 8)));
    }

    private void restartScheduler() {
        kit.stop(scheduler, DEADLINE);
        startScheduler();
    }

    private JobAnswer ask(Function<ActorRef<JobAnswer>, JobScheduler.Command> request) {
        scheduler.tell(request.apply(answers.getRef()));
        return answers.receiveMessage(DEADLINE);
    }

    private JobId submit(String config) throws IOException {
        Files.writeString(folder.resolve(config), "{}");
        String recipe = Recipes.TRAINING.replace("tiny.json", config);
        JobAnswer answer = ask(replyTo ->
                new JobScheduler.Submit(null, recipe, "r.yaml", folder.toString(), null, null, 0, null, replyTo));
        return ((JobAnswer.Accepted) answer).job().id();
    }

    private RunRequest awaitLaunch() {
        return launches.receiveMessage(DEADLINE);
    }

    private void interruptStarts(int times) {
        for (int i = 0; i < times; i++) {
            awaitLaunch();
            restartScheduler();
        }
    }

    /** Waits until the scheduler has received a message of this type and journalled its effects. */
    private void awaitRecorded(Class<?> messageType) {
        Object next;
        do {
            next = schedulerMessages.receiveMessage(DEADLINE);
        } while (!messageType.isInstance(next));
        // Acts as a barrier: a requested change is journalled after all pending events.
        ask(replyTo -> new JobScheduler.SetPriority(job, 1, replyTo));
    }

    private void report(RunRequest run, RunUpdate update) {
        run.replyTo().tell(update);
        awaitRecorded(ActiveRuns.Updated.class);
    }

    private String awaitFailureReason() {
        return answers.awaitAssert(DEADLINE, () -> {
            JobView view = ((JobAnswer.Found) ask(replyTo -> new JobScheduler.Get(job, replyTo))).job();
            assertThat(view.state()).isEqualTo(JobState.FAILED);
            return view.reason().toString();
        });
    }

    @Test
    void shouldFailAfterThreeInterruptedStartsAndAllowThreeMoreAfterAResume() {
        interruptStarts(3);
        assertThat(awaitFailureReason()).contains("interrupted 3 times in a row", "steel resume pretrain-0001");
        launches.expectNoMessage(Duration.ZERO);

        ask(replyTo -> new JobScheduler.Resume(job, replyTo));

        interruptStarts(3);
        assertThat(awaitFailureReason()).contains("interrupted 3 times in a row");
    }

    @Test
    void shouldResetTheInterruptionCountAfterATrainingStep() {
        interruptStarts(2);
        report(awaitLaunch(), new RunUpdate.Progress(1, 20, 2.5, 100, 1, 2, null));
        restartScheduler();

        interruptStarts(3);

        assertThat(awaitFailureReason()).contains("interrupted 3 times in a row");
    }

    @Test
    void shouldNotCountOrderlyShutdownsOrWaitingForWorkers() {
        interruptStarts(2);

        awaitLaunch();
        assertThat(ask(JobScheduler.Suspend::new)).isEqualTo(new JobAnswer.Suspended(List.of()));
        restartScheduler();

        awaitLaunch();
        JobScheduler.announceShutdown(kit.system());
        awaitRecorded(JobScheduler.ShuttingDown.class);
        restartScheduler();

        report(awaitLaunch(), new RunUpdate.Regrouped(0, List.of(), "cpu"));
        restartScheduler();

        report(awaitLaunch(), new RunUpdate.Waiting(ReasonCode.FEED_AWAITS_NODES.of()));
        restartScheduler();

        RunRequest third = awaitLaunch();
        report(third, new RunUpdate.Regrouped(0, List.of(), "cpu"));
        report(third, new RunUpdate.Regrouped(1, List.of("n/w0", "n/w1"), "cpu"));
        restartScheduler();
        assertThat(awaitFailureReason()).contains("interrupted 3 times in a row");
    }

    @Test
    void shouldDropAReviewThatAnEarlierSchedulerStarted() {
        assertRelaunchDespite(new JobReviews.Reviewed(List.of(), Map.of(), Map.of()));
    }

    @Test
    void shouldDropAFolderProbeThatAnEarlierSchedulerStarted() throws IOException {
        JobId next = new JobId("pretrain-0002");

        assertRelaunchDespite(new JobPlaces.Probed(Map.of(next, Reason.plain("its folder is missing")), Set.of()));

        submit("other.json");
        assertThat(awaitLaunch().job()).isEqualTo(next);
    }

    private void assertRelaunchDespite(JobScheduler.Command stale) {
        awaitLaunch();
        leftover.set(stale);

        restartScheduler();

        assertThat(awaitLaunch().job()).isEqualTo(job);
        assertThat(schedulerStarts).hasValue(2);
    }

    @Test
    void shouldFailOnlyTheStoredJobWhoseModelIsTooLarge() throws IOException {
        awaitLaunch();
        JobId other = submit("other.json");
        awaitLaunch();
        String huge = "{\"model_type\": \"llama\", \"num_hidden_layers\": 20000000}";
        models = path -> path.endsWith("tiny.json") ? ModelConfigReader.read(huge, "tiny.json") : MODEL;

        restartScheduler();

        assertThat(awaitLaunch().job()).isEqualTo(other);
        assertThat(awaitFailureReason()).contains("tiny.json", "num_hidden_layers is 20000000, must be at most 1024");
    }

    @Test
    void shouldFailAStoredJobWhoseModelCannotBeRead() {
        awaitLaunch();
        models = path -> {
            throw new IllegalStateException("manifest.json is damaged");
        };

        restartScheduler();

        assertThat(awaitFailureReason()).contains("manifest.json is damaged");
    }
}
