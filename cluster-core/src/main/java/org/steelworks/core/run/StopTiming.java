package org.steelworks.core.run;

import org.steelworks.core.job.RunCommand;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.CoordinatorMachine;

/**
 * Decides when the {@link CoordinatorMachine} learns of a run's request to stop, suspend or pause. After a takeover, the
 * workers of the recovered generation first get time to register, so that their newest state is saved.
 */
final class StopTiming {
    private static final long STOP_GRACE_NS = 5_000_000_000L;
    /** The longer wait while steps are unsaved. Nodes need some time to rejoin a restarted control node. */
    private static final long RETURN_GRACE_NS = 30_000_000_000L;
    /** Nobody has asked for a pause, so it waits for such workers as long as training would. */
    private static final long PAUSE_GRACE_NS = 120_000_000_000L;
    /** The shorter wait on node shutdown. The node's own workers either register at once or have no state. */
    private static final long SUSPEND_GRACE_NS = 1_500_000_000L;

    /** A stop waits this long for storage that fails. Freeing the disk may need the job to end first. */
    private static final long FAILING_STORAGE_NS = 30_000_000_000L;

    private final RunLife life;
    private final CoordinatorMachine machine;
    private final long startNs;
    /** The last time at which no member with unsaved steps was missing. */
    private long hadStateNs;

    /** The last time at which no stop was held up by storage. */
    private long unhinderedNs;

    private Reason stopCause = ReasonCode.STOP_REQUESTED.of();

    StopTiming(RunLife life, CoordinatorMachine machine, long startNs) {
        this.life = life;
        this.machine = machine;
        this.startNs = startNs;
        this.hadStateNs = startNs;
        this.unhinderedNs = startNs;
    }

    void onStop(RunCommand.Stop command) {
        stopCause = RunCommand.causeOf(command, stopCause);
    }

    /** Whether a shutdown ends the run without releasing its workers, because only the next coordinator can save their state. */
    boolean leavesWorkers(long nowNs) {
        return life.is(RunLife.State.STOPPING)
                && life.request() == RunLife.Request.SUSPEND
                && !isInGracePeriod(SUSPEND_GRACE_NS, nowNs)
                && machine.isLookingForState();
    }

    /** @param awaitsSpace whether a new chapter or a data change waits for disk space */
    void stopWhenDue(boolean awaitsSpace, long nowNs) {
        if (life.request() != RunLife.Request.STOP
                || life.hasResult()
                || !(awaitsSpace || machine.departures().failsToSaveEnd())) {
            unhinderedNs = nowNs;
        }
        // A rollback discards the workers' state, so there is nothing to wait for.
        long patienceNs = life.is(RunLife.State.ROLLING_BACK) && awaitsSpace ? STOP_GRACE_NS : FAILING_STORAGE_NS;
        if (nowNs - unhinderedNs >= patienceNs) {
            machine.departures().stopWithoutSaving();
        }
        if (!life.is(RunLife.State.STOPPING)) {
            return;
        }
        if (life.request() == RunLife.Request.STOP && !awaitsWorkers(nowNs)) {
            life.onSaveBegins();
            machine.departures().onStopped(stopCause, nowNs);
        } else if (life.request() == RunLife.Request.SUSPEND && !isInGracePeriod(SUSPEND_GRACE_NS, nowNs)) {
            life.onSaveBegins();
            machine.departures().onSuspended(nowNs);
        }
    }

    /** Repeats the request, because a rollback or a drain may come first. */
    void pauseWhenDue(long nowNs) {
        if (!machine.isLookingForState()) {
            hadStateNs = nowNs;
        }
        if (!machine.departures().canSave()) {
            life.onCannotSave();
        } else if (life.is(RunLife.State.PAUSING)
                && !isInGracePeriod(STOP_GRACE_NS, nowNs)
                && (hadStateNs == nowNs || nowNs - hadStateNs >= PAUSE_GRACE_NS)) {
            machine.departures().onPauseRequested(nowNs);
        }
    }

    private boolean awaitsWorkers(long nowNs) {
        return isInGracePeriod(STOP_GRACE_NS, nowNs)
                || (nowNs - startNs < RETURN_GRACE_NS && machine.isLookingForState());
    }

    private boolean isInGracePeriod(long graceNs, long nowNs) {
        return machine.phase() == CoordinatorMachine.Phase.WAITING
                && machine.plan() != null
                && nowNs - startNs < graceNs;
    }
}
