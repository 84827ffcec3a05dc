package org.steelworks.core.job;

import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.apache.pekko.cluster.typed.ClusterSingleton;
import org.apache.pekko.cluster.typed.ClusterSingletonSettings;
import org.apache.pekko.cluster.typed.SingletonActor;
import org.steelworks.core.id.JobId;
import org.steelworks.core.recipe.RecipeReader;

/**
 * Accepts, queues, starts, stops and remembers jobs: one per cluster, a singleton on the oldest control node.
 *
 * <p>Every change is in the journal before it is answered or acted upon. A scheduler that takes over writes the next
 * fencing number first; the journal's key (scheduler, sequence number) lets one of two writers fail. Runs that were active
 * when the last scheduler ended are launched again with {@code resume}, unless {@link StartRule} gives them up.
 *
 * <p>While the journal takes no writes, runs go on, jobs are shown as they were last, and changes are refused with
 * {@link JobAnswer.Cause#UNAVAILABLE}; what happens to runs meanwhile is written once it does. It looks for job folders, so it
 * runs on the blocking dispatcher. Recipes are read on other threads.
 */
public final class JobScheduler {
    /** Whoever registers under this key hears of every job: all of them at first, then each change. */
    public static final ServiceKey<JobView> WATCHERS = ServiceKey.create(JobView.class, "job-watchers");

    /** Whoever registers under this key hears whether jobs can be changed: at once, at each change and every 5 s. */
    public static final ServiceKey<SchedulerNotice> NOTICES =
            ServiceKey.create(SchedulerNotice.class, "job-scheduler-notices");

    private static final String NAME = "jobs";

    private JobScheduler() {}

    /** Requests; all but {@link WorkersCounted} are answered. Repeating any of them is harmless. */
    public sealed interface Command {}

    /** What the scheduler tells itself. */
    non-sealed interface Internal extends Command {}

    /** See {@link #announceShutdown}. */
    record ShuttingDown() implements Internal {}

    /** Asks for something that the journal must keep. */
    sealed interface Change extends Command {
        ActorRef<JobAnswer> replyTo();
    }

    /** A change whose recipe has been read. */
    record WithRecipe(Change change, RecipeSource source, RecipeReading reading) implements Change {
        @Override
        public ActorRef<JobAnswer> replyTo() {
            return change.replyTo();
        }
    }

    /**
     * Makes a job.
     *
     * @param clientKey makes a repeated submit answer with the same job; null: every submit is new
     * @param recipe text
     * @param recipeName what messages call it
     * @param folder against which relative paths of the recipe are resolved
     * @param dir absolute folder of the job's files, null: one below the node's
     * @param name what its owner calls it, null: its id
     * @param priority higher starts first
     * @param owner whose token asks, null where no token does
     * @param inputs all that the job may use; null: no limit
     */
    public record Submit(
            String clientKey,
            String recipe,
            String recipeName,
            String folder,
            String dir,
            String name,
            int priority,
            JobOwner owner,
            JobInputs inputs,
            ActorRef<JobAnswer> replyTo)
            implements Change, JobMessage {
        /** A job that may use any file. */
        public Submit(
                String clientKey,
                String recipe,
                String recipeName,
                String folder,
                String dir,
                String name,
                int priority,
                JobOwner owner,
                ActorRef<JobAnswer> replyTo) {
            this(clientKey, recipe, recipeName, folder, dir, name, priority, owner, null, replyTo);
        }
    }

    /**
     * Finds the job that a submit repeats. It makes no job and reads no file, so it may be asked before the submit is authorized.
     * Answered with the job, or refused with {@code KEY_REUSED} (the job's request differs) or {@code NOT_FOUND} (the key is new).
     */
    public record Recall(Submit submit) implements Change, JobMessage {
        @Override
        public ActorRef<JobAnswer> replyTo() {
            return submit.replyTo();
        }
    }

    /**
     * Lets a job that has ended go on under another text of its recipe: other workers, checkpoints or folders. Changed
     * hyperparameters are refused with the keys named. The job stays ended; {@link Resume} starts it.
     *
     * @param clientKey of its submit
     * @param recipe text
     * @param recipeName what messages call it
     * @param folder against which relative paths of the recipe are resolved
     * @param dir absolute folder where the job's files are now
     */
    public record Revise(
            String clientKey, String recipe, String recipeName, String folder, String dir, ActorRef<JobAnswer> replyTo)
            implements Change, JobMessage {}

    /** Save a checkpoint and end. */
    public record Stop(JobId job, ActorRef<JobAnswer> replyTo) implements Change, JobMessage {}

    /**
     * Queue a stopped or failed job again.
     *
     * @param newChapter whether it may go on with workers whose fingerprint differs from those before
     */
    public record Resume(JobId job, boolean newChapter, ActorRef<JobAnswer> replyTo) implements Change, JobMessage {
        /** Goes on with workers like those before. */
        public Resume(JobId job, ActorRef<JobAnswer> replyTo) {
            this(job, false, replyTo);
        }
    }

    /** Forget a job that has ended. Its folder stays, its id is not given out again. */
    public record Delete(JobId job, ActorRef<JobAnswer> replyTo) implements Change, JobMessage {}

    /**
     * The scheduler's node is about to end: no run starts any more, and those that run save their last decided step and end.
     * Their jobs stay active, so that the next scheduler goes on with them at once. Answered with
     * {@link JobAnswer.Suspended} when they have ended, or after 5 s with those that have not. May be repeated.
     */
    public record Suspend(ActorRef<JobAnswer> replyTo) implements Command, JobMessage {}

    /** Change the priority. */
    public record SetPriority(JobId job, int priority, ActorRef<JobAnswer> replyTo) implements Change, JobMessage {}

    /** Change the number of workers. */
    public record Scale(JobId job, int workers, ActorRef<JobAnswer> replyTo) implements Change, JobMessage {}

    /**
     * Add shards to the data of a job, whether it runs or not. The answer comes once they were read.
     *
     * @param paths absolute shard files or folders of them
     * @param set which shard set they are for, its number or path; null where the job has only one
     */
    public record AddData(JobId job, List<String> paths, String set, ActorRef<JobAnswer> replyTo)
            implements Command, JobMessage {
        public AddData {
            paths = List.copyOf(paths);
        }
    }

    /**
     * Draw the samples of a job from its sets with other weights, whether it runs or not.
     *
     * @param weights by number or path of a set; one that is not named keeps its weight
     */
    public record MixData(JobId job, Map<String, Double> weights, ActorRef<JobAnswer> replyTo)
            implements Command, JobMessage {
        public MixData {
            weights = Map.copyOf(weights);
        }
    }

    /** One job. */
    public record Get(JobId job, ActorRef<JobAnswer> replyTo) implements Command, JobMessage {}

    /** The resolved recipe of a job; answered with {@link JobAnswer.RecipeText}. */
    public record GetRecipe(JobId job, ActorRef<JobAnswer> replyTo) implements Command, JobMessage {}

    /** A page of jobs behind {@code after} (null: from the first). */
    public record ListJobs(JobId after, int limit, ActorRef<JobAnswer> replyTo) implements Command, JobMessage {}

    /** The cluster has so many workers now. */
    public record WorkersCounted(int workers) implements Command, JobMessage {}

    /**
     * The same.
     *
     * @param holds asked at each start: whether jobs that have not ended wait as {@link JobState#STOPPED} until they are
     *     asked for, because their folder or workers may be others now
     * @param around wraps the behaviour inside its supervision, so that it sees failures and restarts
     */
    public static Behavior<Command> create(
            JobSettings settings,
            RecipeReader recipes,
            RunLauncher launcher,
            Clock clock,
            BooleanSupplier holds,
            UnaryOperator<Behavior<Command>> around) {
        return Behaviors.supervise(around.apply(JobSchedulerActor.create(settings, recipes, launcher, clock, holds)))
                .onFailure(SupervisorStrategy.restartWithBackoff(Duration.ofMillis(500), Duration.ofSeconds(30), 0.2));
    }

    /** The same with a behaviour of {@link #create}; {@code props} must name the blocking dispatcher. */
    public static ActorRef<Command> singleton(ActorSystem<?> system, Behavior<Command> scheduler, Props props) {
        return ClusterSingleton.get(system)
                .init(SingletonActor.of(scheduler, NAME)
                        .withProps(props)
                        .withSettings(ClusterSingletonSettings.create(system).withRole("control")));
    }

    /**
     * Tells the scheduler, if it is on this node, that the node is about to hand its jobs to another control node. The starts that this
     * interrupts do not count against their jobs. Pekko's own shutdown cannot tell that, because it also follows a fatal error.
     */
    public static void announceShutdown(ActorSystem<?> system) {
        system.eventStream().tell(new EventStream.Publish<>(new ShuttingDown()));
    }
}
