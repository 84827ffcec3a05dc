package org.steelworks.core.run.machine;

import java.util.List;
import java.util.Optional;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.CoordinatorMachine.Phase;
import org.steelworks.core.run.machine.RunNotice.Type;

/** Acts on results that may be wrong: non-finite steps, audits, and replicas or replays that differ. */
public final class Verdicts {

    private final CoordinatorParts run;
    private boolean voterExpected;

    Verdicts(CoordinatorParts run) {
        this.run = run;
    }

    void onNonFinite(StepNotice.NonFinite notice, long nowNs) {
        NonFiniteRule.Diagnosis diagnosis = run.planner.nonFinite().recordAttempt(run.generations.plan(), notice);
        Reason description = run.planner.nonFinite().description();
        run.notices.emit(Type.NON_FINITE, notice.step(), description);
        if (diagnosis instanceof NonFiniteRule.FaultyDevice faulty) {
            Reason reason = ReasonCode.NON_FINITE_DEVICE.of(faulty.worker(), notice.step());
            run.planner.nonFinite().reset();
            run.port.onFinding(faulty.worker(), reason);
            run.workers.removeFaulty(faulty.worker(), reason);
            run.progressWatch.recordFault(nowNs);
            run.changes.begin(reason, nowNs);
        } else if (diagnosis instanceof NonFiniteRule.Unexplained unexplained) {
            run.departures.fail(ReasonCode.NON_FINITE_VARIES.of(description, unexplained.attempts()));
        } else if (diagnosis instanceof NonFiniteRule.Undecided) {
            run.changes.begin(ReasonCode.NON_FINITE_RETRIED.of(description), nowNs);
        } else if (run.settings.skipNonFinite()) {
            run.planner.skip(notice.step());
            run.notices.emit(
                    Type.SKIPPED,
                    notice.step(),
                    ReasonCode.NON_FINITE_COUNT.of(run.generations.plan().countSkippedSteps() + 1, notice.step()));
            run.changes.begin(ReasonCode.NON_FINITE_SKIPPED.of(description), nowNs);
        } else {
            run.departures.onFailure(ReasonCode.NON_FINITE_STOPS.of(description), nowNs);
        }
    }

    /**
     * Handles diverged replicas. It is unknown which is wrong, so the run rolls back to a step at which all matched.
     * A report during a stop counts too, because the wrong copy may be gone in the next generation.
     */
    void onReplicaMismatch(Member member, StepNotice.Differs notice, boolean current, long nowNs) {
        boolean late = run.phase() == Phase.STOPPING
                && run.generations.isNewest(notice.generation())
                && !run.generations.isForeign(notice.generation())
                && run.generations.includes(member)
                && !run.audits.hasStoredRollback();
        if (!(current || late) || run.generations.size() <= notice.primary()) {
            return;
        }
        PendingRollback rollback = run.workers.onReplicaMismatch(member, notice);
        boolean canVote = run.audits.deferRollback(rollback);
        if (late) {
            return;
        }
        if (canVote && canAudit()) {
            run.changes.begin(rollback.reason(), nowNs);
        } else {
            rollBack(rollback, nowNs);
        }
    }

    /** Handles a replayed step that differs from the ledger. Returns false if no rollback can repair that. */
    public boolean onReplayMismatch(Reason mismatch, long nowNs) {
        if (pendingRollback() == null && run.phase() != Phase.ENDED) {
            Optional.ofNullable(run.audits.onReplayMismatch(mismatch)).ifPresent(rollback -> rollBack(rollback, nowNs));
        }
        return pendingRollback() != null;
    }

    void onAudited(StepNotice.Audited audited, boolean current, long nowNs) {
        if (!run.generations.isNewest(audited.generation())
                || run.generations.isForeign(audited.generation())
                || pendingRollback() != null
                || run.phase() == Phase.ENDED) {
            return;
        }
        if (audited.result().isClean() && !run.generations.plan().audit().mode().pausesTraining()) {
            run.audits.onPeriodicClean(audited);
        } else if (current) {
            Audits.Action action = run.audits.onPaused(audited);
            if (action instanceof Audits.Regroup regroup) {
                run.changes.begin(regroup.reason(), nowNs);
                regroup.leaving().forEach((member, reason) -> run.departures.letLeave(member, reason, nowNs));
            } else {
                rollBack(((Audits.RollBack) action).rollback(), nowNs);
            }
        } else {
            run.audits.onInterrupted(audited);
        }
    }

    boolean canAudit() {
        return run.phase() != Phase.WAITING
                && run.phase() != Phase.ENDED
                && !run.stopIntent.isEnding()
                && !run.history.isWaitingForDisk()
                && run.audits.isPossible(run.progressWatch.lastDecidedStep());
    }

    /** Starts an audit that is due at once, or releases what waits for one that has become impossible. */
    void tickAudits(long nowNs) {
        if (!canAudit()) {
            run.audits.takeLeaving().forEach((member, reason) -> run.departures.letLeave(member, reason, nowNs));
        } else if (run.phase() == Phase.RUNNING && run.audits.needsGeneration(run.progressWatch.lastDecidedStep())) {
            run.changes.begin(ReasonCode.AUDIT_DUE.of(), nowNs);
        }
    }

    void rollBack(PendingRollback rollback, long nowNs) {
        run.rollbacks.setDue(rollback);
        run.planner.setReason(rollback.reason());
        run.saves.onRollback();
        run.generations.dropPending();
        run.enter(Phase.WAITING, nowNs);
    }

    /** Returns the pending rollback of suspect state, or null if there is none. Beginning a chapter clears it. */
    public PendingRollback pendingRollback() {
        return run.rollbacks.due();
    }

    /** Excludes the workers that caused the pending rollback, without waiting for its chapter. */
    public void excludeBlamedWorkers() {
        if (pendingRollback() != null) {
            run.workers.excludeBlamed();
        }
    }

    /** Stops refusing a faulty worker, because the cluster has excluded it or an operator has readmitted it. */
    public void admit(WorkerId worker) {
        run.audits.admit(worker);
    }

    /**
     * Rolls back steps that a device has spoiled, whichever job found that.
     *
     * @param wrong the workers that had the device
     * @param lastStep the ledger's last step
     * @param refused the faulty workers that the cluster has not excluded
     */
    public void onDoubt(
            PendingRollback rollback, List<String> wrong, long lastStep, List<WorkerId> refused, long nowNs) {
        refused.forEach(run.audits::refuse);
        PendingRollback deferred = run.rollbacks.deferred();
        rollBack(
                run.audits.onDoubt(
                        deferred != null && deferred.lastGoodStep() < rollback.lastGoodStep() ? deferred : rollback,
                        wrong,
                        lastStep),
                nowNs);
    }

    /** Whether the run would use a third worker to settle a dispute between two. */
    public boolean wantsVoter() {
        return run.audits.wantsVoter();
    }

    /** While a third worker is expected, the next generation waits for it. Otherwise a dispute at the last step would stay. */
    public void expectVoter(boolean expected) {
        voterExpected = expected;
    }

    boolean awaitsVoter() {
        return voterExpected
                && wantsVoter()
                && run.workers.count() == AuditRule.QUORUM - 1
                && !run.stopIntent.isEnding();
    }

    /**
     * Begins a chapter after {@code step}, because the workers' fingerprint has changed or later state may be corrupt.
     * Later records are dropped. Allowed only while the run is waiting with no workers, or has a pending rollback
     * ({@link PendingRollback}).
     *
     * @param announce logs the chapter. It runs before a requested end, which must be the run's last event
     */
    public void onChapter(long step, Runnable announce) {
        if (run.rollbacks.due() != null) {
            run.workers.discardState();
        }
        if (run.phase() != Phase.WAITING || !run.workers.isEmpty()) {
            throw new IllegalStateException(
                    "a chapter cannot begin while the run is " + run.phase() + " with " + run.workers.all());
        }
        run.takeover.beginChapter(step);
        announce.run();
        if (run.stopIntent.isEnding()) {
            run.departures.end(step, false, Math.max(run.lastTickNs, run.phaseStartNs));
        }
    }
}
