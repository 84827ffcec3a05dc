package org.steelworks.core.job.scheduler;

import com.typesafe.config.Config;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.jspecify.annotations.NullUnmarked;
import org.steelworks.core.database.JournalSchema;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobSettings;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.SchedulerNotice;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.testkit.ActorKits;
import org.steelworks.core.witness.JournalSite;

/** A test fixture that runs a job scheduler with a real database and no-op runs. */
@NullUnmarked
final class SchedulerFixture implements AutoCloseable {
    static final Duration DEADLINE = Duration.ofSeconds(40);

    private final Path folder;
    private final ActorTestKit kit;
    private final TestProbe<RunRequest> launches;
    private final TestProbe<JobAnswer> answers;
    private final TestProbe<SchedulerNotice> notices;
    private final ActorRef<JobScheduler.Command> scheduler;

    SchedulerFixture(Config root, Path folder) throws IOException {
        this(root, folder, "jobs");
    }

    /** @param cluster the actor system's name. Different names simulate separate clusters */
    SchedulerFixture(Config root, Path folder, String cluster) throws IOException {
        this(root, folder, cluster, kit -> JournalSite.NONE);
    }

    SchedulerFixture(Config root, Path folder, String cluster, Function<ActorTestKit, JournalSite> site)
            throws IOException {
        this.folder = folder;
        Files.createDirectories(folder.resolve("raw"));
        JobSettings settings = JobSettings.from(root, folder);
        JournalSchema.ensure(settings.database());
        kit = ActorKits.create(cluster, settings.pekkoConfig().withFallback(root));
        launches = kit.createTestProbe(RunRequest.class);
        answers = kit.createTestProbe(JobAnswer.class);
        notices = kit.createTestProbe(SchedulerNotice.class);
        kit.system().receptionist().tell(Receptionist.register(JobScheduler.NOTICES, notices.getRef()));
        scheduler = kit.spawn(JobSchedulerActor.create(
                settings,
                new RecipeReader(path -> {
                    throw new IllegalArgumentException("a cleaning has no model");
                }),
                request -> Behaviors.setup(context -> {
                    launches.getRef().tell(request);
                    return Behaviors.ignore();
                }),
                site.apply(kit),
                Clock.systemUTC(),
                () -> false,
                UnaryOperator.identity()));
    }

    JobAnswer submit(String key) {
        submitWithoutWaiting(key);
        return answers.receiveMessage(DEADLINE);
    }

    void submitWithoutWaiting(String key) {
        scheduler.tell(new JobScheduler.Submit(
                key,
                "kind: prepare\nprepare:\n  in: [raw]\n",
                "recipe.yaml",
                folder.toString(),
                null,
                null,
                0,
                null,
                answers.getRef()));
    }

    SchedulerNotice awaitNotice(Predicate<SchedulerNotice> condition) {
        return notices.fishForMessage(
                        DEADLINE,
                        notice -> condition.test(notice)
                                ? FishingOutcomes.complete()
                                : FishingOutcomes.continueAndIgnore())
                .get(0);
    }

    RunRequest awaitLaunch() {
        return launches.receiveMessage(DEADLINE);
    }

    JobState state(JobId job) {
        scheduler.tell(new JobScheduler.Get(job, answers.getRef()));
        return ((JobAnswer.Found) answers.receiveMessage(DEADLINE)).job().state();
    }

    JobAnswer ask(Function<ActorRef<JobAnswer>, JobScheduler.Command> request) {
        scheduler.tell(request.apply(answers.getRef()));
        return answers.receiveMessage(DEADLINE);
    }

    @Override
    public void close() {
        ActorKits.shutDown(kit);
    }

    /** Returns a run that forwards its commands, except the lists of slots. */
    static Behavior<RunCommand> withoutSlots(TestProbe<RunCommand> commands) {
        return Behaviors.receiveMessage(command -> {
            if (!(command instanceof RunCommand.Slots)) {
                commands.getRef().tell(command);
            }
            return Behaviors.same();
        });
    }
}
