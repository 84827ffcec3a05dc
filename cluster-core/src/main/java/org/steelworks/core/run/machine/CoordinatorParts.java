package org.steelworks.core.run.machine;

import org.steelworks.core.generation.Member;
import org.steelworks.core.run.machine.CoordinatorMachine.Phase;

/** The state of one {@link CoordinatorMachine}, which the classes that make its transitions share. */
final class CoordinatorParts {
    private static final long RESEND_INTERVAL_NS = 200_000_000L;

    final Generations generations = new Generations();
    final PendingData pendingData = new PendingData();
    final StopRound stopRound = new StopRound();
    final LastStepReports lastStepReports = new LastStepReports();
    final Rollbacks rollbacks = new Rollbacks();
    final GenerationPlanner planner = new GenerationPlanner(this);
    final CoordinatorRecovery takeover = new CoordinatorRecovery(this);
    final GenerationChange changes = new GenerationChange(this);
    final Departures departures = new Departures(this);
    final Verdicts verdicts = new Verdicts(this);
    final CoordinatorMachine machine;
    final RunPlanSettings settings;
    final CoordinatorPort port;
    final RunHistory history;
    final CheckpointScheduler saves;
    final Notices notices;
    final StopIntent stopIntent;
    final Audits audits;
    final WorkBalance balance;
    final Membership workers;
    final StepRecorder recorder;
    final ProgressWatch progressWatch;

    /** A worker that is to join after the step in progress, or null. */
    Member joiningMember;

    long phaseStartNs;
    long lastTickNs = -1;
    private Phase phase = Phase.WAITING;
    private long lastSendNs;

    CoordinatorParts(CoordinatorMachine machine, RunPlanSettings settings, CoordinatorPort port, RunHistory history) {
        this.machine = machine;
        this.settings = settings;
        this.port = port;
        this.history = history;
        Liveness liveness = new Liveness(settings.stateBytes());
        saves = new CheckpointScheduler(settings, port, history);
        notices = new Notices(port, generations, history);
        stopIntent = new StopIntent(saves);
        audits = new Audits(settings, port, generations, notices, rollbacks);
        balance = new WorkBalance(settings, generations, notices, port::isLocal);
        workers = new Membership(settings, port, generations, history, stopRound, liveness, notices, audits, rollbacks);
        recorder = new StepRecorder(settings, port, history, saves, lastStepReports);
        progressWatch = new ProgressWatch(port, generations, workers, liveness, saves, lastStepReports, notices);
    }

    Phase phase() {
        return phase;
    }

    /** The only place where the phase changes. */
    void enter(Phase next, long nowNs) {
        if (!next.mayFollow(phase)) {
            throw new IllegalStateException("a run cannot change from phase " + phase + " to " + next);
        }
        if (next != Phase.WAITING) {
            takeover.complete();
        }
        phase = next;
        phaseStartNs = nowNs;
        lastSendNs = nowNs;
    }

    boolean tryStartResend(long nowNs) {
        boolean due = nowNs - lastSendNs >= RESEND_INTERVAL_NS;
        if (due) {
            lastSendNs = nowNs;
        }
        return due;
    }
}
