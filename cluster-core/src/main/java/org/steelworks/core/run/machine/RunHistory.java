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

/** How far the run has come: which steps were decided for good, which of them are in its files, and which state is saved. */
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

    /** Highest step that was ever handed to ledger and metrics, whatever the run went back to since. */
    long handedOver() {
        return handedOver;
    }

    /** Step of the newest published checkpoint, 0 for none. */
    long published() {
        return Math.max(published, 0);
    }

    /** Whether a step is in the files, or is about to be. */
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

    /** A successor takes over: what the ledger has was decided. */
    void recover() {
        accepted = recorded;
    }

    /** Steps behind this one are decided next, whether or not they were before. */
    void goOnFrom(long step) {
        accepted = step;
    }

    /** What was recorded or saved behind a step counts no more. */
    void forgetBehind(long step) {
        accepted = step;
        recorded = step;
        published = step;
    }

    /** @return those of these steps that follow what is known, to be recorded */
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
     * Members have stopped, and may alone know what they decided.
     *
     * @param base step that the next generation begins with, whose own decision it records
     * @return what is to be recorded
     */
    List<StableStep> accept(List<StopReport> answers, long base) {
        accepted = Math.max(accepted, Math.min(recorded, base - 1));
        Map<Long, Decision> known = new TreeMap<>();
        for (StopReport answer : answers) {
            for (Decision decision : answer.unrecorded()) {
                // what was measured behind a step is known to those who decided the next one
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

    /** Members forget what was recorded: where the files that had it are gone, only computing it again fills the gap. */
    Reason lost(long through) {
        return ReasonCode.RECORDS_GONE.of(accepted + 1, through);
    }
}
