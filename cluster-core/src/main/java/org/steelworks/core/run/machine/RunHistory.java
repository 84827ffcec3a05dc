package org.steelworks.core.run.machine;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.step.StepMachine;

/** Tracks the run's progress: the last stable step, the last step in the ledger and the newest checkpoint. */
final class RunHistory {
    private long lastAcceptedStep = -1;
    private long highestAccepted;
    private long lastRecordedStep;
    /** The highest step of this chapter that was passed to the ledger. */
    private long submittedStep;
    /** The step through which members may discard their decisions. It falls back when steps are replayed. */
    private long acknowledgedStep;

    /**
     * The last step that this coordinator passed to the ledger, or from which it resumed. Members that report a later
     * step may be replaying it, so it is compared even if the ledger has it.
     */
    private long comparedStep = -1;

    private Reason writeError = Reason.NONE;
    private long lastCheckpointStep;

    /**
     * @param lastRecordedStep last step in the ledger
     * @param lastCheckpointStep step of the newest checkpoint, 0 for none
     */
    RunHistory(long lastRecordedStep, long lastCheckpointStep) {
        this.lastRecordedStep = lastRecordedStep;
        this.lastCheckpointStep = lastCheckpointStep;
        this.highestAccepted = lastRecordedStep;
        this.submittedStep = lastRecordedStep;
    }

    /** Last step whose decision was handed to ledger and metrics; -1 before the first generation. */
    long lastAcceptedStep() {
        return lastAcceptedStep;
    }

    /** Returns the highest step ever passed to the ledger and metrics, regardless of later rollbacks. */
    long highestAccepted() {
        return highestAccepted;
    }

    /** Step of the newest published checkpoint, 0 for none. */
    long lastCheckpointStep() {
        return Math.max(lastCheckpointStep, 0);
    }

    /** Whether a step is in the ledger or is being written to it. */
    boolean contains(long step) {
        return Math.max(lastAcceptedStep, lastRecordedStep) >= step;
    }

    boolean isRecorded(long step) {
        return lastAcceptedStep >= step && lastRecordedStep >= step;
    }

    void onRecorded(long step) {
        lastRecordedStep = Math.max(lastRecordedStep, step);
        acknowledgedStep = Math.max(acknowledgedStep, Math.min(step, lastAcceptedStep));
    }

    long acknowledgedStep() {
        return acknowledgedStep;
    }

    /** Why the ledger cannot be written, or an empty reason. */
    Reason writeError() {
        return writeError;
    }

    void setWriteError(Reason reason) {
        writeError = reason;
    }

    /** Whether members hold as many unrecorded decisions as they can, counting the one that is not stable yet. */
    boolean isWaitingForDisk() {
        return !writeError.isEmpty()
                && lastAcceptedStep + 1 - Math.max(acknowledgedStep, Math.min(lastRecordedStep, lastAcceptedStep))
                        >= StepMachine.MAX_UNRECORDED_STEPS;
    }

    /** Whether every step through {@code step} that was passed to the ledger is on disk. */
    boolean isFlushedThrough(long step) {
        return lastRecordedStep >= Math.min(submittedStep, step);
    }

    void onPublished(long step) {
        lastCheckpointStep = Math.max(lastCheckpointStep, step);
    }

    /** After a coordinator restart, treats every step in the ledger as accepted. */
    void recover() {
        lastAcceptedStep = lastRecordedStep;
    }

    /** Resumes after {@code step}, even if later steps were decided before. */
    void resumeFrom(long step) {
        acknowledgedStep = Math.min(lastRecordedStep, step);
        lastAcceptedStep = step;
        comparedStep = step;
    }

    /** Discards the progress recorded or saved after {@code step}. */
    void truncateAfter(long step) {
        comparedStep = step;
        submittedStep = step;
        acknowledgedStep = step;
        lastAcceptedStep = step;
        lastRecordedStep = step;
        lastCheckpointStep = step;
    }

    /** Accepts the steps that leave no gap in the ledger, and returns those that must be recorded or compared. */
    List<StableStep> accept(List<StableStep> steps) {
        List<StableStep> newSteps = new ArrayList<>();
        for (StableStep step : steps) {
            if (acceptIfNext(step.step())) {
                newSteps.add(step);
            }
        }
        return updateHighestAccepted(newSteps);
    }

    /** Notes that members have no decision left to compare. Returns false if this coordinator has compared the step itself. */
    boolean confirm(long step) {
        boolean isNew = step > comparedStep;
        comparedStep = Math.max(comparedStep, step);
        return isNew;
    }

    private boolean acceptIfNext(long step) {
        if (step <= comparedStep || step > lastAcceptedStep + 1) {
            return false;
        }
        lastAcceptedStep = Math.max(lastAcceptedStep, step);
        comparedStep = step;
        return true;
    }

    /**
     * Accepts decisions from stop reports, which may be their only copy.
     *
     * @param baseStep the step from which the next generation starts. That generation records this step's decision itself
     * @return the steps to record
     */
    List<StableStep> accept(List<StopReport> reports, long baseStep) {
        // Of the steps that the coordinator missed, the last one is compared. A difference in an earlier one shows in
        // it.
        long lastMissed = Math.min(lastRecordedStep, baseStep - 1);
        lastAcceptedStep = Math.max(lastAcceptedStep, lastMissed);
        comparedStep = Math.max(comparedStep, lastMissed - 1);
        Map<Long, Decision> decisions = new TreeMap<>();
        for (StopReport report : reports) {
            for (Decision decision : report.unrecorded()) {
                // Only members that decided the next step have the values measured after this one.
                if (decision.step() < report.decided()) {
                    decisions.merge(decision.step(), decision, Decision::moreComplete);
                }
            }
        }
        List<StableStep> newSteps = new ArrayList<>();
        for (Decision decision : decisions.values()) {
            if (decision.step() < baseStep && acceptIfNext(decision.step())) {
                newSteps.add(StableStep.unmeasured(decision));
            }
        }
        return updateHighestAccepted(newSteps);
    }

    private List<StableStep> updateHighestAccepted(List<StableStep> newSteps) {
        if (!newSteps.isEmpty()) {
            submittedStep = Math.max(submittedStep, lastAcceptedStep);
            highestAccepted = Math.max(highestAccepted, lastAcceptedStep);
        }
        return newSteps;
    }

    /**
     * Returns the reason for recomputing steps whose files were lost. Members discard recorded steps, so there is no
     * other copy.
     */
    Reason lostRecordsReason(long lastLostStep) {
        return ReasonCode.RECORDS_GONE.of(lastAcceptedStep + 1, lastLostStep);
    }
}
