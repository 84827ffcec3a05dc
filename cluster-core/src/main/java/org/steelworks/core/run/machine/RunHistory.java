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

/** Tracks the run's progress: the last stable step, the last step in the ledger and the newest checkpoint. */
final class RunHistory {
    private long accepted = -1;
    private long highestAccepted;
    private long recorded;
    private long published;

    /**
     * @param recorded last step in the ledger
     * @param published step of the newest checkpoint, 0 for none
     */
    RunHistory(long recorded, long published) {
        this.recorded = recorded;
        this.published = published;
        this.highestAccepted = recorded;
    }

    /** Last step whose decision was handed to ledger and metrics; -1 before the first generation. */
    long accepted() {
        return accepted;
    }

    /** Returns the highest step ever passed to the ledger and metrics, regardless of later rollbacks. */
    long highestAccepted() {
        return highestAccepted;
    }

    /** Step of the newest published checkpoint, 0 for none. */
    long published() {
        return Math.max(published, 0);
    }

    /** Whether a step is in the ledger or is being written to it. */
    boolean contains(long step) {
        return Math.max(accepted, recorded) >= step;
    }

    boolean isRecorded(long step) {
        return accepted >= step && recorded >= step;
    }

    void onRecorded(long step) {
        recorded = Math.max(recorded, step);
    }

    void onPublished(long step) {
        published = Math.max(published, step);
    }

    /** After a coordinator restart, treats every step in the ledger as accepted. */
    void recover() {
        accepted = recorded;
    }

    /** Resumes after {@code step}, even if later steps were decided before. */
    void resumeFrom(long step) {
        accepted = step;
    }

    /** Discards the progress recorded or saved after {@code step}. */
    void truncateAfter(long step) {
        accepted = step;
        recorded = step;
        published = step;
    }

    /** Accepts the steps that directly follow the last accepted one, and returns them for recording. */
    List<StableStep> accept(List<StableStep> steps) {
        List<StableStep> newSteps = new ArrayList<>();
        for (StableStep step : steps) {
            if (step.step() == accepted + 1) {
                newSteps.add(step);
                accepted = step.step();
            }
        }
        return handOver(newSteps);
    }

    /**
     * Accepts decisions from stop reports, which may be their only copy.
     *
     * @param base the step from which the next generation starts. That generation records this step's decision itself
     * @return the steps to record
     */
    List<StableStep> accept(List<StopReport> reports, long base) {
        accepted = Math.max(accepted, Math.min(recorded, base - 1));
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
            if (decision.step() == accepted + 1 && decision.step() < base) {
                newSteps.add(StableStep.unmeasured(decision));
                accepted = decision.step();
            }
        }
        return handOver(newSteps);
    }

    private List<StableStep> handOver(List<StableStep> newSteps) {
        if (!newSteps.isEmpty()) {
            highestAccepted = Math.max(highestAccepted, accepted);
        }
        return newSteps;
    }

    /**
     * Returns the reason for recomputing steps whose files were lost. Members discard recorded steps, so there is no
     * other copy.
     */
    Reason lostRecordsReason(long through) {
        return ReasonCode.RECORDS_GONE.of(accepted + 1, through);
    }
}
