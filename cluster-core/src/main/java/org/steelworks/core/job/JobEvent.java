package org.steelworks.core.job;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import org.steelworks.core.alert.Acknowledgement;
import org.steelworks.core.device.DeviceEvent;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.device.Trust;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.halving.SweepPoint;
import org.steelworks.core.home.JobHome;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.schedule.RunningTime;
import org.steelworks.core.schedule.StartRule;
import org.steelworks.core.witness.JournalMark;
import org.steelworks.core.witness.Recovery;

/**
 * An event in the job journal. Each carries the writing scheduler's fencing token ({@code fence}) and the wall-clock
 * time. {@link EventEffects} defines what each event does to the {@link JobTable}.
 *
 * <p>The journal stores an event as JSON with the full name of its class, so a record cannot be renamed or moved without
 * a migration. Fields may only be added, and their absence must have a defined meaning. An earlier release cannot read a
 * new event, so list it in {@code docs/internals/compatibility.md}.
 */
public sealed interface JobEvent {
    void accept(Visitor visitor);

    long fence();

    long atMs();

    /** The id of the job that the event changes, or an empty string. */
    default String job() {
        return "";
    }

    /** Whether snapshots must follow, so that the events of a deleted job leave the journal. */
    default boolean deletesAJob() {
        return false;
    }

    /**
     * A scheduler took over with the next fencing token. Earlier schedulers may no longer act.
     *
     * @param writesAlive whether it writes {@link Alive}. False if absent
     * @param name the name of the node. Its address if absent
     */
    record SchedulerStarted(long fence, long atMs, String node, boolean writesAlive, String name) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /**
     * The journal had gone back, and takes over what a copy knows. See {@code JournalRecoveryRule}.
     *
     * @param jobs they replace the journal's records of these jobs
     * @param mark how far the lost journal was, or absent
     * @param restoredMs when a backup was restored, or 0
     * @param report absent if the event adds nothing to the last one
     */
    record Recovered(long fence, long atMs, List<JobRecord> jobs, JournalMark mark, long restoredMs, Recovery report)
            implements JobEvent {
        @Override
        public boolean deletesAJob() {
            return jobs.stream().anyMatch(job -> job.live() == null);
        }

        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /** Alerts were acknowledged, or their acknowledgements have ended. Witnesses do not keep them. */
    record Acknowledged(long fence, long atMs, List<Acknowledgement> added, List<Acknowledgement> ended)
            implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /**
     * Written if jobs have run for a while without another event, so that downtime does not count as usage. Each
     * snapshot is also stored with one.
     */
    record Alive(long fence, long atMs) implements JobEvent {
        public static final long INTERVAL_MS = 600_000;

        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /**
     * A job was accepted.
     *
     * @param requestDigest a digest of the request, which distinguishes a retry from a different request with the same
     *     key
     * @param recipe the resolved recipe text
     * @param owner absent if unknown
     * @param inputs the inputs that the job may use, or absent for no restriction
     * @param group absent if the job belongs to none
     * @param ownsFolder whether the folder held no files other than those of earlier jobs. False if absent
     * @param hasAutoKeys whether the accepting release left keys to the run. False if absent; see {@code AutoKeys}
     * @param arithmetic the accepting release's newest version, with which the job's run starts
     * @param home the base of the job's paths. Absent in an earlier release, and on the node of a single command
     * @param halving absent unless the job is in a sweep with halving
     */
    @RecordBuilder
    record Submitted(
            long fence,
            long atMs,
            String job,
            String clientKey,
            String requestDigest,
            String name,
            String kind,
            String recipe,
            String dir,
            int priority,
            long steps,
            int minWorkers,
            int maxWorkers,
            JobOwner owner,
            JobInputs inputs,
            String group,
            boolean ownsFolder,
            boolean hasAutoKeys,
            Arithmetic arithmetic,
            JobHome home,
            SweepPoint halving)
            implements JobEvent, JobEventSubmittedBuilder.With {
        public Submitted {
            arithmetic = arithmetic == null ? Arithmetic.OF_EARLIER_JOBS : arithmetic;
        }

        /** Creates the event without the facts that {@link #completed} adds. */
        public Submitted(
                long fence,
                long atMs,
                String job,
                String clientKey,
                String requestDigest,
                String name,
                String kind,
                String recipe,
                String dir,
                int priority,
                long steps,
                int minWorkers,
                int maxWorkers,
                JobOwner owner,
                JobInputs inputs,
                String group,
                boolean ownsFolder,
                boolean hasAutoKeys,
                Arithmetic arithmetic) {
            this(
                    fence,
                    atMs,
                    job,
                    clientKey,
                    requestDigest,
                    name,
                    kind,
                    recipe,
                    dir,
                    priority,
                    steps,
                    minWorkers,
                    maxWorkers,
                    owner,
                    inputs,
                    group,
                    ownsFolder,
                    hasAutoKeys,
                    arithmetic,
                    null,
                    null);
        }

        public Submitted completed(boolean owned, JobHome base, SweepPoint point) {
            return with().ownsFolder(owned).home(base).halving(point).build();
        }

        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /** Workers were granted for the job's {@code attempt}th run. The run starts after the commit. */
    record Launched(long fence, long atMs, String job, int attempt, int workers) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /**
     * Updates the job's count of interrupted start-ups. Written when a start-up begins, pauses or ends; see
     * {@link StartRule}.
     *
     * @param unfinished the number of consecutive start-ups that count as interrupted if the scheduler terminates now
     */
    record StartsCounted(long fence, long atMs, String job, int unfinished) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /**
     * The run reported its first stable step or its first progress. Also written with the step at which a shutdown
     * has suspended the run.
     *
     * @param steps the total steps if the run computed them, as preprocessing does after planning, or 0 to keep the
     *     submitted value
     */
    record Running(long fence, long atMs, String job, long step, long generation, long steps) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /**
     * The run formed a generation or was rolled back.
     *
     * @param lostSteps the total steps that the job has lost in rollbacks
     */
    record Regrouped(long fence, long atMs, String job, long generation, int workers, long lostSteps)
            implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /** A stop was requested. The job is {@link JobState#STOPPING} until its run ends. */
    record StopAsked(long fence, long atMs, String job) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /** The job has stopped at this step, and can be resumed. If its folder was unusable, {@code step} is 0. */
    record Stopped(long fence, long atMs, String job, long step) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /**
     * The job failed.
     *
     * @param reason the cause as English text
     * @param cause the structured cause; if absent, it is built from {@code reason}
     */
    record Failed(long fence, long atMs, String job, long step, String reason, Reason cause) implements JobEvent {
        public Failed {
            cause = cause == null ? Reason.plain(reason) : cause;
        }

        public static Failed of(long fence, long atMs, String job, long step, Reason cause) {
            return new Failed(fence, atMs, job, step, cause.english(), cause);
        }

        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /** @param caveat see {@link RunUpdate.Finished}; absent in older journals */
    record Succeeded(long fence, long atMs, String job, long step, Reason caveat) implements JobEvent {
        public Succeeded {
            caveat = caveat == null ? Reason.NONE : caveat;
        }

        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /**
     * The node of a single command has started and found the job unfinished. The job stays stopped until it is resumed.
     * A cluster does not write this event, because its jobs resume by themselves.
     */
    record Interrupted(long fence, long atMs, String job) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /**
     * The job's recipe was revised. Workers, checkpoints or folders changed, but no hyperparameters.
     *
     * @param recipe the resolved recipe text
     * @param arithmetic the newest version of the release that accepted the revision
     */
    record Revised(
            long fence,
            long atMs,
            String job,
            String recipe,
            String dir,
            int minWorkers,
            int maxWorkers,
            Arithmetic arithmetic)
            implements JobEvent {
        public Revised {
            arithmetic = arithmetic == null ? Arithmetic.OF_EARLIER_REVISIONS : arithmetic;
        }

        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /**
     * The cluster's folder is at another place than the job's record says, or the record names none.
     *
     * @param recipe absent if it is unchanged, or if the job was deleted
     * @param home absent if the job was deleted
     */
    record Moved(long fence, long atMs, String job, String dir, String recipe, JobInputs inputs, JobHome home)
            implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /**
     * An ended job was resumed, or a job that waits for its kind of device was allowed a new chapter.
     *
     * @param newChapter whether it may use workers with a different fingerprint. False if absent
     */
    record Resumed(long fence, long atMs, String job, boolean newChapter) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /**
     * The job was deleted. Its ID is not reused.
     *
     * @param files whether its files were deleted too. False if absent
     * @param kept the user's own files, which stay in its folder and in the copies. Empty if absent
     */
    record Deleted(long fence, long atMs, String job, boolean files, List<String> kept) implements JobEvent {
        public Deleted {
            kept = kept == null ? List.of() : List.copyOf(kept);
        }

        @Override
        public boolean deletesAJob() {
            return true;
        }

        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    record PriorityChanged(long fence, long atMs, String job, int priority) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /** A run below its maximum size was granted workers that joined or became free. */
    record Widened(long fence, long atMs, String job, int workers) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /** The scheduler took workers from a run. Its maximum is unchanged. */
    record Narrowed(long fence, long atMs, String job, int workers) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /**
     * The run has ended, and the job is queued again. The cause may be another job, a change of the device kind, a
     * round of its sweep, or an unusable folder. If the folder is the cause, {@code step} may have no checkpoint.
     */
    record Paused(long fence, long atMs, String job, long step, Reason cause) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /**
     * The job has reached a round of its sweep, and waits for the verdict. It follows {@link Paused} in one write.
     *
     * @param cost the job's result in that round. Lower is better
     */
    record Scored(long fence, long atMs, String job, double cost) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /** A round of the job's sweep has kept the job, or has stopped it. */
    record Judged(long fence, long atMs, String job, boolean kept, Reason cause) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /** The job became first in the queue, and keeps that place until it starts. */
    record Placed(long fence, long atMs, String job) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /** The job started before these jobs, which were ahead of it. */
    record Overtook(long fence, long atMs, String job, List<String> others) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /** The scheduler gives the job's run only workers of this kind. */
    record KindChosen(long fence, long atMs, String job, DeviceKind kind) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /** A copy of the kind in the job's fingerprint, as its run has reported it. */
    record KindFound(long fence, long atMs, String job, DeviceKind kind) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /** The job became exempt from being paused for other jobs, or that has ended. */
    record Exempted(long fence, long atMs, String job, boolean exempt) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /** The job's total running time is limited. The time counts from its first such event on. */
    record TimeLimited(long fence, long atMs, String job, long seconds) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /** A job with a time limit still runs. See {@link RunningTime}. */
    record TimeCounted(long fence, long atMs, String job) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /** Like {@link StopAsked}, because the time limit of the job or of its pipeline is used up. */
    record TimeRanOut(long fence, long atMs, String job, Reason cause) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /** The cluster's record of devices has changed. */
    record DevicesChanged(long fence, long atMs, DeviceEvent change) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /** A copy of what the job's folder says about its newest step. */
    record Assessed(long fence, long atMs, String job, Trust trust) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /** The figures with which a run ended. */
    record Measured(long fence, long atMs, String job, JobView.Results results) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /** A different maximum was requested. Unlike {@link Scaled}, this grants no worker. */
    record Limited(long fence, long atMs, String job, int workers) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /**
     * A different number of workers was requested. It becomes the job's maximum, and an active job is granted it at once.
     * It is written only under the queue policy, for an operator's request. Otherwise {@link Limited} is written.
     */
    record Scaled(long fence, long atMs, String job, int workers) implements JobEvent {
        @Override
        public void accept(Visitor visitor) {
            visitor.on(this);
        }
    }

    /** Handles every event, so a new event does not compile until each visitor handles it. */
    interface Visitor {
        void on(SchedulerStarted event);

        void on(Recovered event);

        void on(Acknowledged event);

        void on(Alive event);

        void on(Submitted event);

        void on(Launched event);

        void on(StartsCounted event);

        void on(Running event);

        void on(Regrouped event);

        void on(StopAsked event);

        void on(Stopped event);

        void on(Failed event);

        void on(Succeeded event);

        void on(Interrupted event);

        void on(Revised event);

        void on(Moved event);

        void on(Resumed event);

        void on(Deleted event);

        void on(PriorityChanged event);

        void on(Widened event);

        void on(Narrowed event);

        void on(Paused event);

        void on(Scored event);

        void on(Judged event);

        void on(Placed event);

        void on(Overtook event);

        void on(KindChosen event);

        void on(KindFound event);

        void on(Exempted event);

        void on(TimeLimited event);

        void on(TimeCounted event);

        void on(TimeRanOut event);

        void on(DevicesChanged event);

        void on(Assessed event);

        void on(Measured event);

        void on(Limited event);

        void on(Scaled event);
    }
}
