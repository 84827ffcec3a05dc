package org.steelworks.core.job;

import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.apache.pekko.cluster.typed.ClusterSingleton;
import org.apache.pekko.cluster.typed.ClusterSingletonSettings;
import org.apache.pekko.cluster.typed.SingletonActor;
import org.steelworks.core.alert.Acknowledgement;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.device.SlotCensus;
import org.steelworks.core.halving.SweepPoint;
import org.steelworks.core.id.JobId;
import org.steelworks.core.schedule.StartRule;

/**
 * Accepts, queues, starts, stops and persists jobs. It is a cluster singleton on the oldest control node.
 *
 * <p>Every change is journalled before it is acknowledged or acted on. A scheduler that takes over first writes the
 * next fencing number. The journal's primary key (scheduler, sequence number) makes one of two concurrent writers fail.
 * Runs that were active when the previous scheduler ended are relaunched with {@code resume}, unless {@link StartRule}
 * fails them.
 *
 * <p>During a journal outage, runs continue, reads return the last known state, and changes are refused with
 * {@link JobAnswer.Cause#UNAVAILABLE}. Run events are written once the journal recovers. The scheduler checks job
 * folders on disk, so it runs on the blocking dispatcher. Recipes are read on other threads.
 */
public final class JobScheduler {
    /** Actors registered under this key receive all existing jobs, and then each change. */
    public static final ServiceKey<JobView> WATCHERS = ServiceKey.create(JobView.class, "job-watchers");

    /**
     * Actors registered under this key are notified whether jobs can be changed: at once, on each change and every 5 s.
     */
    public static final ServiceKey<SchedulerNotice> NOTICES =
            ServiceKey.create(SchedulerNotice.class, "job-scheduler-notices");

    private static final String NAME = "jobs";

    private JobScheduler() {}

    /**
     * A request to the scheduler. All requests are safe to retry, and all that have a {@code replyTo} get a reply.
     */
    public sealed interface Command {}

    /** A message from the scheduler to itself. */
    public non-sealed interface Internal extends Command {}

    /** See {@link #announceShutdown}. */
    public record ShuttingDown() implements Internal {}

    /** A request that may need a journal write. */
    public sealed interface Change extends Command {
        ActorRef<JobAnswer> replyTo();
    }

    /** A change whose recipe has been read. */
    public record WithRecipe(Change change, RecipeSource source, RecipeReadResult reading) implements Change {
        @Override
        public ActorRef<JobAnswer> replyTo() {
            return change.replyTo();
        }
    }

    /**
     * Creates a job.
     *
     * @param clientKey an idempotency key, so that a retry returns the same job. If null, every submission creates a
     *     job
     * @param recipe the recipe text
     * @param recipeName the recipe's name in error messages
     * @param folder the base for the recipe's relative paths
     * @param dir the job's absolute folder, or null for one under the node's jobs folder
     * @param name the display name, or null to use the ID
     * @param priority higher values start first
     * @param owner the owner of the request's token, or null if there is no token
     * @param inputs the inputs that the job may use, or null for no restriction
     * @param group the name of the job's group, or null
     * @param trialJobs if positive, no job is created. The answer then says whether this many such jobs would be accepted
     * @param timeLimitSeconds the job's running time, or 0 for the owner's maximum
     * @param halving null unless the job is in a sweep with halving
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
            String group,
            int trialJobs,
            long timeLimitSeconds,
            SweepPoint halving,
            ActorRef<JobAnswer> replyTo)
            implements Change, JobMessage {
        /** Creates a submission without a time limit or halving. */
        public Submit(
                String clientKey,
                String recipe,
                String recipeName,
                String folder,
                String dir,
                String name,
                int priority,
                JobOwner owner,
                JobInputs inputs,
                String group,
                int trialJobs,
                ActorRef<JobAnswer> replyTo) {
            this(
                    clientKey,
                    recipe,
                    recipeName,
                    folder,
                    dir,
                    name,
                    priority,
                    owner,
                    inputs,
                    group,
                    trialJobs,
                    0,
                    null,
                    replyTo);
        }

        /** Creates a submission with no restriction on inputs. */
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
            this(clientKey, recipe, recipeName, folder, dir, name, priority, owner, null, null, 0, replyTo);
        }
    }

    /**
     * Looks up the job that a submission duplicates. It creates no job and reads no file, so it may be sent before the
     * submission is authorized. Answered with the job, or refused with {@code KEY_REUSED} (the job's request differs)
     * or {@code NOT_FOUND} (the key is new).
     */
    public record Recall(Submit submit) implements Change, JobMessage {
        @Override
        public ActorRef<JobAnswer> replyTo() {
            return submit.replyTo();
        }
    }

    /**
     * Changes the workers, checkpoints or folders in an ended job's recipe. Changed hyperparameters are refused, and
     * the reply lists their keys. The job is not started until {@link Resume}.
     *
     * @param clientKey the idempotency key of the job's submission
     * @param recipe the recipe text
     * @param recipeName the recipe's name in error messages
     * @param folder the base for the recipe's relative paths
     * @param dir the absolute folder that now contains the job's files
     */
    public record Revise(
            String clientKey, String recipe, String recipeName, String folder, String dir, ActorRef<JobAnswer> replyTo)
            implements Change, JobMessage {}

    /** Save a checkpoint and end. */
    public record Stop(JobId job, ActorRef<JobAnswer> replyTo) implements Change, JobMessage {}

    /**
     * Queue a stopped or failed job again. With {@code newChapter}, a job that waits for its kind of device qualifies too.
     *
     * @param newChapter whether it may continue on workers with a different fingerprint
     * @param limitedBy the token whose limits apply, or null for an operator
     * @param timeLimitSeconds the job's total running time, or 0 to keep its limit
     */
    public record Resume(
            JobId job, boolean newChapter, JobOwner limitedBy, long timeLimitSeconds, ActorRef<JobAnswer> replyTo)
            implements Change, JobMessage {
        /** Resumes with the job's time limit. */
        public Resume(JobId job, boolean newChapter, JobOwner limitedBy, ActorRef<JobAnswer> replyTo) {
            this(job, newChapter, limitedBy, 0, replyTo);
        }

        /** Resumes without requesting a new chapter. */
        public Resume(JobId job, ActorRef<JobAnswer> replyTo) {
            this(job, false, null, replyTo);
        }
    }

    /** Delete a job that has ended. Its folder is kept unless {@code files} is set, and its ID is not reused. */
    public record Delete(JobId job, boolean files, ActorRef<JobAnswer> replyTo) implements Change, JobMessage {}

    /**
     * Prepare for node shutdown. No more runs start, and active runs save their last decided step and end. Their jobs
     * stay active, so the next scheduler resumes them at once. Answered with {@link JobAnswer.Suspended} once all runs
     * have ended, or after 5 s with the unfinished ones. Idempotent.
     */
    public record Suspend(ActorRef<JobAnswer> replyTo) implements Command, JobMessage {}

    /** Change the priority. */
    public record SetPriority(JobId job, int priority, ActorRef<JobAnswer> replyTo) implements Change, JobMessage {}

    /** Exempt a job from being paused, or end that. */
    public record Exempt(JobId job, boolean exempt, ActorRef<JobAnswer> replyTo) implements Change, JobMessage {}

    /** The end of a {@link Delete} whose files are gone, except for the user's own. */
    public record FilesDeleted(JobId job, List<String> kept, ActorRef<JobAnswer> replyTo) implements Change {}

    /** Get each owner's {@link JobAnswer.Usage} for a period in epoch milliseconds. */
    public record GetUsage(long fromMs, long toMs, ActorRef<JobAnswer> replyTo) implements Command, JobMessage {}

    /**
     * Change the number of workers.
     *
     * @param limitedBy the token whose limits apply, or null for an operator
     */
    public record Scale(JobId job, int workers, JobOwner limitedBy, ActorRef<JobAnswer> replyTo)
            implements Change, JobMessage {}

    /**
     * Add shards to a job's data, whether or not it is running. Answered once the shards have been read.
     *
     * @param paths absolute paths of shard files or folders
     * @param set the index or path of the target shard set, or null if the job has only one
     */
    public record AddData(JobId job, List<String> paths, String set, ActorRef<JobAnswer> replyTo)
            implements Command, JobMessage {
        public AddData {
            paths = List.copyOf(paths);
        }
    }

    /**
     * Change a job's mixture weights, whether or not it is running.
     *
     * @param weights keyed by a set's index or path. Other sets keep their weights
     */
    public record MixData(JobId job, Map<String, Double> weights, ActorRef<JobAnswer> replyTo)
            implements Command, JobMessage {
        public MixData {
            weights = Map.copyOf(weights);
        }
    }

    /**
     * Lift the findings and the exclusion of a worker's device, whether or not the worker is in the cluster. Answered with
     * {@link JobAnswer.Acceptable}, or refused with {@code NOT_FOUND} if there was nothing to lift.
     */
    public record Readmit(String worker, ActorRef<JobAnswer> replyTo) implements Command, JobMessage {}

    /** Add and end acknowledgements of alerts. Answered with {@link JobAnswer.Acceptable}. */
    public record Acknowledge(List<Acknowledgement> added, List<Acknowledgement> ended, ActorRef<JobAnswer> replyTo)
            implements Change, JobMessage {}

    /** Get one job. */
    public record Get(JobId job, ActorRef<JobAnswer> replyTo) implements Command, JobMessage {}

    /** Get a job's resolved recipe. The reply is a {@link JobAnswer.RecipeText}. */
    public record GetRecipe(JobId job, ActorRef<JobAnswer> replyTo) implements Command, JobMessage {}

    /** List a page of the jobs submitted after {@code after}, or the first page if it is null. */
    public record ListJobs(JobId after, int limit, ActorRef<JobAnswer> replyTo) implements Command, JobMessage {}

    /**
     * A node has revoked tokens or certificates again, because the database had lost that.
     *
     * @param names of the tokens or machines
     */
    public record RevocationsRestored(List<String> names) implements Command, JobMessage {}

    /** Reports how many workers of each kind are in service. The scheduler's {@link SlotCensus} counts them. */
    public record WorkersCounted(Map<DeviceKind, Integer> workers) implements Command {}

    /**
     * Starts the behaviour of {@code JobSchedulerActor} as the cluster singleton. {@code props} must select the blocking
     * dispatcher.
     */
    public static ActorRef<Command> singleton(ActorSystem<?> system, Behavior<Command> scheduler, Props props) {
        return ClusterSingleton.get(system)
                .init(SingletonActor.of(scheduler, NAME)
                        .withProps(props)
                        .withSettings(ClusterSingletonSettings.create(system).withRole("control")));
    }

    /**
     * Notifies the scheduler, if it is on this node, that the node is about to hand its jobs to another control node.
     * Starts interrupted by this do not count against their jobs. Pekko's shutdown cannot serve as this signal, because
     * it also runs after a fatal error.
     */
    public static void announceShutdown(ActorSystem<?> system) {
        system.eventStream().tell(new EventStream.Publish<>(new ShuttingDown()));
    }
}
