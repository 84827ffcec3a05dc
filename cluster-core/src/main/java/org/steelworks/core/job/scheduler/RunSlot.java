package org.steelworks.core.job.scheduler;

import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.NullUnmarked;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.device.DeviceReport;
import org.steelworks.core.device.Trust;
import org.steelworks.core.halving.Contender;
import org.steelworks.core.home.FolderCheck;
import org.steelworks.core.job.JobView;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.schedule.GrantHold;
import org.steelworks.core.schedule.StartRule;

/** The scheduler's state for an active job's run: its actor, latest progress, result and restart count. */
@NullUnmarked
final class RunSlot {
    private final long runNumber;
    private final int restarts;
    private final long stepAtRestart;
    private final int minWorkers;
    private final ActorRef<RunCommand> actor;
    private final ActorRef<RunUpdate> updates;
    private RunUpdate.Progress progress;
    private RunUpdate.UnitProgress unitProgress;
    private RunUpdate.Regrouped group;
    private long resumeStep = -1;
    private boolean hasReportedResumeStep;
    private long unrecordedLostSteps;
    private Reason waitReason = Reason.NONE;
    private RunUpdate result;
    private Crash crash;
    private boolean restartDue;
    private final GrantHold hold = new GrantHold();
    private RunUpdate.Limits limits = RunUpdate.Limits.NONE;
    private JobView.Results results;
    private RunCommand.Scale scale;
    private RunCommand.Slots slots;
    private DeviceKind foundKind;
    private boolean resumes;
    private DeviceKind unfit;
    private Reason pauseReason = Reason.NONE;
    private boolean pausing;
    private boolean released;
    private Trust trust;
    private Contender contender;
    private DeviceReport devices = DeviceReport.EMPTY;

    /**
     * Describes a run that terminated without a result.
     *
     * @param outages the number of journal outages up to that time
     * @param journalFailed whether the journal was down or had just failed
     */
    record Crash(String cause, int outages, boolean journalFailed) {}

    /**
     * @param runNumber an ID that is unique among this scheduler's runs
     * @param minWorkers the number of workers required before the first step
     */
    RunSlot(
            long runNumber,
            int restarts,
            long stepAtRestart,
            int minWorkers,
            ActorRef<RunCommand> actor,
            ActorRef<RunUpdate> updates) {
        this.runNumber = runNumber;
        this.restarts = restarts;
        this.stepAtRestart = stepAtRestart;
        this.minWorkers = minWorkers;
        this.actor = actor;
        this.updates = updates;
    }

    long runNumber() {
        return runNumber;
    }

    int minWorkers() {
        return minWorkers;
    }

    ActorRef<RunCommand> actor() {
        return actor;
    }

    ActorRef<RunUpdate> updates() {
        return updates;
    }

    /** Whether the run has neither finished nor crashed. */
    boolean isAlive() {
        return result == null && crash == null;
    }

    /** Stores an update from the run. */
    void applyUpdate(RunUpdate update) {
        if (update instanceof RunUpdate.Progress next) {
            progress = next;
            resumeStep = -1;
        } else if (update instanceof RunUpdate.Regrouped next) {
            group = next;
        } else if (update instanceof RunUpdate.ResumedFrom continues) {
            hasReportedResumeStep = true;
            resumeStep = continues.step();
            unrecordedLostSteps += continues.lostSteps();
        } else if (update instanceof RunUpdate.UnitProgress next) {
            unitProgress = next;
        } else if (update instanceof RunUpdate.Waiting next) {
            waitReason = next.cause();
        } else if (update instanceof RunUpdate.Limits next) {
            limits = next;
            pausing &= next.canSave();
        } else if (update instanceof RunUpdate.Released) {
            released = true;
        } else if (update instanceof RunUpdate.KindFound found) {
            foundKind = found.kind().equals(DeviceKind.ANY) ? null : found.kind();
        } else if (update instanceof RunUpdate.Unfit next) {
            unfit = next.kind();
        } else if (update instanceof RunUpdate.Assessed next) {
            trust = next.trust();
        } else if (update instanceof RunUpdate.Measured next) {
            results = next.results();
        } else if (!(update instanceof RunUpdate.AboutDevices || update instanceof RunUpdate.Fenced)) {
            result = update;
        }
    }

    /** See {@link RunUpdate.Released}. */
    boolean hasReleasedWorkers() {
        return released;
    }

    GrantHold hold() {
        return hold;
    }

    RunUpdate.Limits limits() {
        return limits;
    }

    /** Null if the run has reported none. */
    JobView.Results results() {
        return results;
    }

    /** See {@link RunRequest#resume}. */
    boolean resumes() {
        return resumes;
    }

    void launchedWith(int workers, boolean resume) {
        resumes = resume;
        scale = new RunCommand.Scale(workers);
    }

    void competesAs(Contender launched) {
        contender = launched;
    }

    /** See {@link RunRequest#contender}. */
    Contender contender() {
        return contender;
    }

    /** Tells the run its grant, unless it knows it. */
    void scale(RunCommand.Scale next) {
        if (isAlive() && !next.equals(scale)) {
            scale = next;
            actor.tell(next);
        }
    }

    /** Tells the run its slots, unless it knows them. */
    void confine(RunCommand.Slots next) {
        if (isAlive() && !next.equals(slots)) {
            slots = next;
            actor.tell(next);
        }
    }

    /** Null if the run has reported none. */
    DeviceKind foundKind() {
        return foundKind;
    }

    /** Returns the kind that the run has reported as {@link RunUpdate.Unfit} since the last call. */
    Optional<DeviceKind> takeUnfit() {
        Optional<DeviceKind> reported = Optional.ofNullable(unfit);
        unfit = null;
        return reported;
    }

    /** Tells the run the cluster's record of devices, unless it knows it. */
    void inform(DeviceReport next) {
        if (isAlive() && !next.equals(devices)) {
            devices = next;
            actor.tell(new RunCommand.Devices(next));
        }
    }

    /** Null if the run has reported none. */
    Trust trust() {
        return trust;
    }

    void pause(Reason reason) {
        pauseReason = FolderCheck.isObstacle(pauseReason) ? pauseReason : reason;
        pausing = true;
        actor.tell(new RunCommand.Pause());
    }

    void abandon(Reason reason) {
        pauseReason = reason;
        actor.tell(new RunCommand.Abandon(reason));
    }

    boolean isPausing() {
        return pausing;
    }

    /** Why the run was last asked to pause or was abandoned; empty if it never was. */
    Reason pauseReason() {
        return pauseReason;
    }

    void markCrashed(Crash cause) {
        crash = cause;
    }

    /**
     * Returns the final update ({@link RunUpdate.Finished}, {@link RunUpdate.Stopped} or {@link RunUpdate.Failed}), or
     * null if none has arrived.
     */
    RunUpdate result() {
        return result;
    }

    /** Returns the crash details, or null if the run has not crashed. */
    Crash crash() {
        return crash;
    }

    /** Marks the restart backoff as elapsed. */
    void markRestartDue() {
        restartDue = true;
    }

    boolean restartDue() {
        return restartDue;
    }

    /** The latest progress, null before the first step. */
    RunUpdate.Progress progress() {
        return progress;
    }

    /** Returns the latest progress of a unit-based job such as preprocessing, or null if none was reported. */
    RunUpdate.UnitProgress unitProgress() {
        return unitProgress;
    }

    /** Returns why the run is not advancing, or an empty reason if it is. */
    Reason waitReason() {
        return waitReason;
    }

    long step() {
        if (unitProgress != null) {
            return unitProgress.unitsDone();
        }
        return progress == null ? stepAtRestart : progress.step();
    }

    /**
     * Returns the step to display. It is below {@code journalled} only if the run has reported the step from which it
     * resumes.
     */
    long displayStep(long journalled) {
        if (resumeStep >= 0) {
            return resumeStep;
        }
        return hasReportedResumeStep ? step() : Math.max(journalled, step());
    }

    /**
     * Returns the latest generation and its members. Returns null if none was reported yet or this is not a training
     * run.
     */
    RunUpdate.Regrouped group() {
        return group;
    }

    /** Steps that were lost in rollbacks and are not in the journal yet. */
    long unrecordedLostSteps() {
        return unrecordedLostSteps;
    }

    void markLostStepsRecorded(long steps) {
        unrecordedLostSteps -= steps;
    }

    /** Returns the number of restarts since the run last advanced beyond its previous step. */
    int restartsWithoutProgress() {
        return step() > stepAtRestart ? 0 : restarts;
    }

    StartRule.Phase startPhase() {
        if (progress != null || unitProgress != null) {
            return StartRule.Phase.COMPLETE;
        }
        boolean withoutWorkers = group != null && group.members().isEmpty();
        boolean withoutDataNodes = waitReason.is(ReasonCode.FEED_AWAITS_NODES)
                || waitReason.is(ReasonCode.FEED_AWAITS_SHARDS)
                || waitReason.is(ReasonCode.NO_DATA_NODE);
        boolean waitsForItsTurn = waitReason.is(ReasonCode.PREPARATION_QUEUED) || waitReason.is(ReasonCode.FOLDER_HELD);
        // The run itself has started and ended by then.
        boolean reports = waitReason.is(ReasonCode.REPORTING)
                || waitReason.is(ReasonCode.REPORT_WAITS)
                || waitReason.is(ReasonCode.REPORT_ON_CONTROL);
        return withoutWorkers || withoutDataNodes || waitsForItsTurn || reports
                ? StartRule.Phase.WAITING
                : StartRule.Phase.WORKING;
    }
}
