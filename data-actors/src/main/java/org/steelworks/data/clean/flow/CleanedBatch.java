package org.steelworks.data.clean.flow;

import java.util.List;
import org.steelworks.data.clean.evidence.Evidence;
import org.steelworks.data.read.unit.UnitTally;

/**
 * The result of cleaning a batch.
 *
 * @param documents the output lines, each with its line feed
 * @param quarantine the quarantine lines, each with its line feed
 * @param traces the candidates for the trace sample, in order
 * @param signatures the kept documents' signatures, in the format of
 *     {@link org.steelworks.data.clean.duplicates.Signatures}
 * @param evidence the operators' examples and statistics
 * @param tally the record and operator counts
 * @param bytes the number of bytes read from disk
 * @param aborted whether the rest of the file is skipped, as Steel-LLM does after a bad record
 */
record CleanedBatch(
        String documents,
        String quarantine,
        List<TraceLine> traces,
        byte[] signatures,
        Evidence evidence,
        UnitTally tally,
        long bytes,
        boolean aborted) {
    CleanedBatch {
        traces = List.copyOf(traces);
    }

    /**
     * One document's trace entry.
     *
     * @param hash decides whether the entry is sampled
     * @param line the JSON line, with its line feed
     */
    record TraceLine(long hash, String line) {}
}
