package org.steelworks.data.clean.actor;

import java.util.HashMap;
import java.util.Map;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.data.clean.flow.PreparePlan;
import org.steelworks.data.clean.flow.PrepareProgress;
import org.steelworks.data.read.unit.Unit;
import org.steelworks.data.read.unit.UnitLedger;

/** Tracks the progress of a preprocessing job. Not thread-safe. */
final class CleaningProgress {
    private final int unitsTotal;
    private final long bytesTotal;
    private final Map<String, Long> bytesInProgress = new HashMap<>();
    private int unitsDone;
    private long bytesDone;
    private long documents;
    private long keptDocuments;
    private Reason finalPhaseStatus = Reason.NONE;

    CleaningProgress(PreparePlan plan) {
        this.unitsTotal = plan.units().size();
        this.bytesTotal = plan.bytes();
    }

    /** Records a unit completed in this run or an earlier one. */
    void recordUnitDone(Unit unit, UnitLedger.Counts counts) {
        unitsDone++;
        bytesDone += unit.bytes();
        documents += counts.documents();
        keptDocuments += counts.kept();
    }

    /**
     * Records the bytes that an attempt has read. The count is capped, because some formats read past the unit's end.
     */
    void recordBytesRead(String attempt, Unit unit, long bytes) {
        bytesInProgress.put(attempt, Math.min(unit.bytes(), bytes));
    }

    /** Discards the partial progress of an attempt that has ended. */
    void attemptEnded(String attempt) {
        bytesInProgress.remove(attempt);
    }

    void recordSearchProgress(int stage, int stages, int tasksDone, int tasks) {
        finalPhaseStatus = ReasonCode.PREPARE_SEARCHING.of(stage, stages, tasksDone, tasks);
    }

    void recordPublishProgress(int unitsWritten) {
        finalPhaseStatus = ReasonCode.PREPARE_PUBLISHING.of(unitsWritten, unitsTotal);
    }

    PrepareProgress snapshot(int nodes, Reason blockedReason) {
        long partialBytes =
                bytesInProgress.values().stream().mapToLong(Long::longValue).sum();
        return new PrepareProgress(
                unitsDone,
                unitsTotal,
                bytesDone + partialBytes,
                bytesTotal,
                documents,
                keptDocuments,
                nodes,
                blockedReason,
                finalPhaseStatus);
    }
}
