package org.steelworks.data.clean.flow;

import org.steelworks.core.reason.Reason;

/**
 * The progress of a preprocessing job.
 *
 * @param unitsDone the finished units, including those of an interrupted earlier run
 * @param bytesDone the input bytes read from disk. Decreases if a unit is retried.
 * @param documents the documents read in finished units
 * @param kept the documents kept in finished units
 * @param nodes the number of nodes that are running units
 * @param blockedReason why no unit is running although some are pending, or empty
 * @param finalizationStatus the progress of the duplicate search or publication, or empty before they start
 */
public record PrepareProgress(
        int unitsDone,
        int unitsTotal,
        long bytesDone,
        long bytesTotal,
        long documents,
        long kept,
        int nodes,
        Reason blockedReason,
        Reason finalizationStatus) {}
