package org.steelworks.core.run.machine;

import java.util.OptionalDouble;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.CoordinatorMachine.Phase;
import org.steelworks.core.run.machine.RunNotice.Type;

/** Lets workers leave and ends the run, in both cases after a checkpoint if state would otherwise be lost. */
public final class Departures {

    private final CoordinatorParts run;
    private OptionalDouble haltValidation = OptionalDouble.empty();

    Departures(CoordinatorParts run) {
        this.run = run;
    }

    /** Handles a registered worker that is being drained or is surplus. A member is audited before it leaves. */
    public void onLeaving(Member member, Reason reason, long nowNs) {
        if (run.generations.includes(member) && !run.workers.isDraining(member) && run.verdicts.canAudit()) {
            run.audits.holdUntilAudited(member, reason);
        } else {
            letLeave(member, reason, nowNs);
        }
    }

    /** Releases a worker at once if other workers hold all state, otherwise after a checkpoint. */
    void letLeave(Member member, Reason reason, long nowNs) {
        if (reason.is(ReasonCode.PAUSED)) {
            pause(nowNs);
            return;
        }
        if (!run.workers.contains(member) || run.phase() == Phase.ENDED) {
            return;
        }
        if (mayCompleteMissingState(member)) { // The request is repeated.
            return;
        }
        run.workers.drain(member, reason);
        if (run.stopIntent.isEnding()) {
            return;
        }
        boolean isMember = run.generations.plan() != null
                && (run.generations.includes(member) || run.generations.pendingIncludes(member));
        if (!isMember
                || run.phase() == Phase.WAITING
                || run.phase() == Phase.FINDING_BASE
                || run.workers.remainingWorkersHoldAllBuckets()) {
            run.workers.releaseDrained(member);
            run.machine.onExited(member, reason, nowNs);
        } else {
            saveAndEnd(ReasonCode.DRAIN_SAVE.of(), nowNs);
        }
    }

    private boolean mayCompleteMissingState(Member member) {
        return run.generations.includes(member)
                && run.rollbacks.due() == null
                && run.machine.isLookingForState()
                && (run.phase() == Phase.WAITING || !run.workers.remainingWorkersHoldAllBuckets());
    }

    /** Keeps the surplus workers that have not left yet, because the run's grant has grown again. */
    public void onShrinkCancelled(long nowNs) {
        run.audits.cancelLeaving(ReasonCode.SCALED_DOWN);
        if (run.workers.cancelDraining(ReasonCode.SCALED_DOWN)) {
            resumeIfEndingFor(ReasonCode.DRAIN_SAVE, nowNs);
        }
    }

    /** Handles the user's stop request or a time limit: saves the last decided step and ends the run. */
    public void onStopped(Reason cause, long nowNs) {
        saveAndEnd(cause, nowNs);
    }

    /** Handles a shutdown of the run's node: saves the last decided step, so that nothing is recomputed on resume. */
    public void onSuspended(long nowNs) {
        saveAndEnd(ReasonCode.SUSPENDED.of(), nowNs);
    }

    /** Audits the members, saves and ends, to make room for another job. Call it until the run has ended or cannot save. */
    public void onPauseRequested(long nowNs) {
        if (run.verdicts.canAudit()) {
            run.audits.holdUntilAudited(run.generations.members().get(0), ReasonCode.PAUSED.of());
        } else {
            pause(nowNs);
        }
    }

    private void pause(long nowNs) {
        if (canSave() && !run.stopIntent.isEnding() && !run.workers.awaitsHolders()) {
            saveAndEnd(ReasonCode.PAUSED.of(), nowNs);
        }
    }

    /** False from a failed write until the next successful one. */
    public boolean canSave() {
        return run.history.writeError().isEmpty() && run.saves.failureReason().isEmpty();
    }

    /** Whether a write has failed since the end was requested, and none has succeeded. */
    public boolean failsToSaveEnd() {
        return !run.history.writeError().isEmpty()
                || !run.stopIntent.saveFailureReason().isEmpty();
    }

    /** Ends a stopping run at its newest checkpoint. A rollback that is due stays recorded for the next start. */
    public void stopWithoutSaving() {
        long step = run.history.lastCheckpointStep();
        if (run.stopIntent.isFailing()) {
            fail(run.stopIntent.failure());
        } else {
            close(Type.ENDED, step, ReasonCode.STOPPED_UNSAVED.of(step).and(run.machine.blockedReason()));
            run.port.ended(step, false);
        }
    }

    void resumeIfEndingFor(ReasonCode cause, long nowNs) {
        if (run.stopIntent.reason().is(cause) && run.phase() != Phase.ENDED) {
            run.stopIntent.resume();
            if (run.phase() != Phase.WAITING && run.phase() != Phase.STOPPING) {
                run.changes.begin(ReasonCode.TRAINING_RESUMES.of(run.history.lastAcceptedStep()), nowNs);
            }
        }
    }

    /**
     * Handles a fatal error that leaves the training state valid. Saves the last decided step if possible, then fails
     * the run.
     */
    public void onFailure(Reason reason, long nowNs) {
        if (run.phase() == Phase.ENDED || run.stopIntent.isFailing()) {
            return;
        }
        run.stopIntent.fail(reason, nowNs);
        saveAndEnd(ReasonCode.RUN_FAILS.of(reason), nowNs);
    }

    /** Like {@link #onFailure}, but the run fails even if it has reached its last step. */
    public void onDataDamaged(Reason reason, long nowNs) {
        run.stopIntent.onDataDamaged(reason);
        onFailure(reason, nowNs);
    }

    private void saveAndEnd(Reason reason, long nowNs) {
        if (run.phase() == Phase.ENDED) {
            return;
        }
        run.stopIntent.requestEnd(reason);
        switch (run.phase()) {
            // No worker has state newer than the newest checkpoint.
            case WAITING, FINDING_BASE -> {
                if (run.rollbacks.due() == null) {
                    end(run.history.lastCheckpointStep(), false, nowNs);
                }
            }
            case FORMING, JOURNALING, RUNNING -> run.changes.begin(reason, nowNs);
            // STOPPING handles the stop request once all reports have arrived. ENDING only has the checkpoint left to
            // write.
            case STOPPING, ENDING, ENDED -> {}
        }
    }

    void tryEnd(long nowNs) {
        if ((run.phase() != Phase.RUNNING && run.phase() != Phase.ENDING)
                || !run.recorder.isDurable(run.generations.plan())) {
            return;
        }
        long step = run.generations.plan().lastStep();
        boolean completed = step >= run.settings.lastStep() && !run.recorder.lacksValidation(step);
        if (hasReachedHalt(run.generations.plan())) {
            halt(step, nowNs);
        } else if (completed || run.stopIntent.isEnding()) {
            end(step, completed, nowNs);
        } else {
            run.changes.begin(ReasonCode.TRAINING_RESUMES.of(step), nowNs);
        }
    }

    /** A generation that skips validation has no score, and a run that fails or is stopped needs none. */
    private boolean hasReachedHalt(GenerationPlan plan) {
        return run.settings.haltsAt(plan.lastStep())
                && plan.validation() != GenerationPlan.BaseValidation.SKIP
                && !run.stopIntent.isFailing()
                && !run.stopIntent.reason().is(ReasonCode.STOP_REQUESTED)
                && !run.stopIntent.reason().is(ReasonCode.TIME_LIMIT);
    }

    private void halt(long step, long nowNs) {
        if (run.rollbacks.deferred() != null) {
            run.verdicts.rollBack(run.rollbacks.deferred(), nowNs);
            return;
        }
        OptionalDouble validation = score(step);
        if (validation.isEmpty()) {
            fail(ReasonCode.HALVING_UNSCORED.of(run.settings.haltStep(), step));
            return;
        }
        haltValidation = validation;
        close(Type.ENDED, step, ReasonCode.HALVING_HALT.of());
        run.port.ended(step, false);
    }

    /** A run is beyond its halt if the job journal has gone back to before the verdict that kept it. */
    private OptionalDouble score(long step) {
        if (step > run.settings.haltStep()) {
            return run.settings.recordedHaltValidation();
        }
        Double validation = run.lastStepReports.meanValidationLoss();
        return validation == null ? OptionalDouble.empty() : OptionalDouble.of(validation);
    }

    /** The validation loss or reward of a run that has halted for its sweep. It may be NaN. Empty for any other run. */
    public OptionalDouble haltValidation() {
        return haltValidation;
    }

    void end(long step, boolean completed, long nowNs) {
        if (run.rollbacks.deferred() != null) {
            run.verdicts.rollBack(run.rollbacks.deferred(), nowNs);
        } else if (!completed && run.stopIntent.isFailing()) {
            fail(run.stopIntent.failure());
        } else if (!run.stopIntent.dataDamage().isEmpty()) {
            fail(run.stopIntent.dataDamage());
        } else if (!completed && run.stopIntent.reason().is(ReasonCode.DRAIN_SAVE)) {
            // This checkpoint was only for draining workers. Release them and resume training.
            run.stopIntent.resume();
            run.workers.releaseAllDrained();
            run.changes.begin(ReasonCode.TRAINING_RESUMES.of(step), nowNs);
        } else {
            if (completed) {
                run.audits.onCompleted(step);
            }
            close(
                    Type.ENDED,
                    step,
                    completed ? ReasonCode.COMPLETED.of().withDetail(caveat()) : run.stopIntent.reason());
            run.port.ended(step, completed);
        }
    }

    /** Returns the skipped and the disputed steps of a completed run, or an empty reason. */
    public Reason caveat() {
        return RunCaveat.of(run.generations.plan(), run.audits.record(), run.settings.lastStep());
    }

    /** Fails the run without another checkpoint, because its state is absent, suspect or already saved. */
    public void fail(Reason reason) {
        close(Type.FAILED, run.history.lastAcceptedStep(), reason);
        run.port.failed(reason);
    }

    private void close(Type type, long step, Reason reason) {
        run.enter(Phase.ENDED, run.phaseStartNs);
        run.notices.emit(type, step, reason);
        run.workers.releaseAll(reason);
    }
}
