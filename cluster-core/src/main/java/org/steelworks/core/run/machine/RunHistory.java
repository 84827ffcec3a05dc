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
    private long handedOver;
    private long recorded;
    private long published;

    /**
     * @param recorded last step in the ledger
     * @param published step of the newest checkpoint, 0 for none
     */
    RunHistory(long recorded, long published) {
        this.recorded = recorded;
        this.published = published;
        this.handedOver = recorded;
    }

    /** Last step whose decision was handed to ledger and metrics; -1 before the first generation. */
    long accepted() {
        return accepted;
    }

    /** Returns the highest step ever passed to the ledger and metrics, regardless of later rollbacks. */
    long handedOver() {
        return handedOver;
    }

    /** Step of the newest published checkpoint, 0 for none. */
    long published() {
        return Math.max(published, 0);
    }

    /** Whether a step is in the ledger or is being written to it. */
    boolean knows(long step) {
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
    void goOnFrom(long step) {
        accepted = step;
    }

    /** Discards the progress recorded or saved after {@code step}. */
    void forgetBehind(long step) {
        accepted = step;
        recorded = step;
        published = step;
    }

    /** Accepts the steps that directly follow the last accepted one, and returns them for recording. */
    List<StableStep> accept(List<StableStep> steps) {
        List<StableStep> fresh = new ArrayList<>();
        for (StableStep step : steps) {
            if (step.step() == accepted + 1) {
                fresh.add(step);
                accepted = step.step();
            }
        }
        return handOver(fresh);
    }

    /**
     * Accepts decisions from stop reports, which may be their only copy.
     *
     * @param base the step from which the next generation starts. That generation records this step's decision itself
     * @return the steps to record
     */
    List<StableStep> accept(List<StopReport> answers, long base) {
        accepted = Math.max(accepted, Math.min(recorded, base - 1));
        Map<Long, Decision> known = new TreeMap<>();
        for (StopReport answer : answers) {
            for (Decision decision : answer.unrecorded()) {
                // Only members that decided the next step have the values measured after this one.
                if (decision.step() < answer.decided()) {
                    known.merge(decision.step(), decision, Decision::fuller);
                }
            }
        }
        List<StableStep> fresh = new ArrayList<>();
        for (Decision decision : known.values()) {
            if (decision.step() == accepted + 1 && decision.step() < base) {
                fresh.add(StableStep.unmeasured(decision));
                accepted = decision.step();
            }
        }
        return handOver(fresh);
    }

    private List<StableStep> handOver(List<StableStep> fresh) {
        if (!fresh.isEmpty()) {
            handedOver = Math.max(handedOver, accepted);
        }
        return fresh;
    }

    /**
     * Returns the reason for recomputing steps whose files were lost. Members discard recorded steps, so there is no
     * other copy.
     */
    Reason lost(long through) {
        return ReasonCode.RECORDS_GONE.of(accepted + 1, through);
    }
}
