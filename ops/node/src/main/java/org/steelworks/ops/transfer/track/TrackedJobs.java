package org.steelworks.ops.transfer.track;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.ops.run.folder.RunFolder;

/**
 * Passes the recipes and states of training jobs to {@link RunTrackers}. It is a child of the job scheduler, so only one
 * node of a cluster tracks. A server's URL comes from the accepted recipe, never from a file that a submitter could edit.
 */
public final class TrackedJobs extends AbstractBehavior<TrackedJobs.Message> {
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(20);

    sealed interface Message {}

    private record Changed(JobView job) implements Message {}

    /** @param answer null after a timeout */
    private record RecipeRead(JobView job, JobAnswer answer) implements Message {}

    private final ActorRef<JobScheduler.Command> scheduler;
    private final RunTrackers trackers;
    private final long startedMs;
    /** The job that changed last in each folder. A run with a changed step count has several jobs. */
    private final Map<String, JobView> jobs = new HashMap<>();

    private TrackedJobs(
            ActorContext<Message> context,
            ActorRef<JobScheduler.Command> scheduler,
            RunTrackers trackers,
            long startedMs) {
        super(context);
        this.scheduler = scheduler;
        this.trackers = trackers;
        this.startedMs = startedMs;
        context.getSystem()
                .receptionist()
                .tell(Receptionist.register(
                        JobScheduler.WATCHERS, context.messageAdapter(JobView.class, Changed::new)));
    }

    /** Adds tracking to the scheduler's behaviour. */
    public static Behavior<JobScheduler.Command> wrap(
            Behavior<JobScheduler.Command> scheduling, RunTrackers trackers, Clock clock) {
        return Behaviors.setup(parent -> {
            ActorRef<JobScheduler.Command> scheduler = parent.getSelf();
            long startedMs = clock.millis();
            parent.spawnAnonymous(
                    Behaviors.<Message>setup(context -> new TrackedJobs(context, scheduler, trackers, startedMs)),
                    DispatcherSelector.blocking());
            return scheduling;
        });
    }

    @Override
    public Receive<Message> createReceive() {
        return newReceiveBuilder()
                .onMessage(Changed.class, changed -> onChanged(changed.job()))
                .onMessage(RecipeRead.class, read -> onRecipe(read.job(), read.answer()))
                .onSignal(PostStop.class, stopped -> {
                    trackers.stop();
                    return this;
                })
                .build();
    }

    private Behavior<Message> onChanged(JobView job) {
        if (job.deleted()) {
            jobs.values().removeIf(known -> known.id().equals(job.id()));
        } else if (job.trains() && job.state() != JobState.QUEUED && supersedes(job, jobs.get(job.dir()))) {
            JobView known = jobs.put(job.dir(), job);
            if (job.state().active()
                    || (known != null && hasOtherMark(job, known))
                    || job.changedMs() >= startedMs
                    || Files.exists(Path.of(job.dir(), RunTrackers.PENDING))) {
                requestRecipe(job);
            }
        }
        return this;
    }

    private static boolean supersedes(JobView job, JobView known) {
        if (known == null) {
            return true;
        }
        return job.id().equals(known.id())
                ? job.state() != known.state()
                        || hasOtherMark(job, known)
                        || !TrackedState.of(job).equals(TrackedState.of(known))
                : job.changedMs() > known.changedMs();
    }

    private static boolean hasOtherMark(JobView job, JobView known) {
        return job.isDoubtful() != known.isDoubtful() || job.isRevoked() != known.isRevoked();
    }

    private void requestRecipe(JobView job) {
        getContext()
                .ask(
                        JobAnswer.class,
                        scheduler,
                        ASK_TIMEOUT,
                        replyTo -> new JobScheduler.GetRecipe(job.id(), replyTo),
                        (answer, timeout) -> new RecipeRead(job, answer));
    }

    private Behavior<Message> onRecipe(JobView job, JobAnswer answer) {
        if (!job.equals(jobs.get(job.dir()))) {
            return this;
        }
        if (answer == null) {
            requestRecipe(job);
        } else if (answer instanceof JobAnswer.RecipeText recipe) {
            Path dir = Path.of(job.dir());
            try {
                Map<String, String> values = RecipeReader.yamlValuesByKey(recipe.text(), RunFolder.RECIPE, dir);
                trackers.track(TrackedRun.of(dir, job.name(), values, TrackedState.of(job)));
            } catch (RecipeException e) {
                getContext()
                        .getLog()
                        .warn("Job {} is not tracked, because its recipe cannot be read: {}", job.id(), e.getMessage());
            }
        }
        return this;
    }
}
