package org.steelworks.data.clean.flow;

import java.util.List;
import org.steelworks.data.clean.contamination.BenchmarkHits;
import org.steelworks.data.clean.evidence.DuplicatePair;
import org.steelworks.data.read.unit.UnitTally;

/**
 * The report of a preprocessing job, stored as {@code report.json}. Apart from timings, it depends only on the inputs
 * and rules.
 *
 * @param plan the digest of the inputs, recipes and rules
 * @param sets one report per input set, in order
 * @param total the counts over all sets, without operator counts
 * @param outputs all other output files
 * @param notes notes for the user, one sentence each
 * @param quarantine the quarantine causes, most frequent first
 * @param text the amounts of text kept and dropped
 * @param benchmarks the hits of each benchmark whose questions were looked for, by name
 */
public record PrepareReport(
        String plan,
        List<SetReport> sets,
        UnitTally total,
        List<Output> outputs,
        List<String> notes,
        List<Cause> quarantine,
        DroppedText text,
        List<BenchmarkHits> benchmarks) {
    public PrepareReport {
        sets = List.copyOf(sets);
        outputs = List.copyOf(outputs);
        notes = List.copyOf(notes);
        // Absent in reports of earlier releases, which must stay readable.
        quarantine = quarantine == null ? List.of() : List.copyOf(quarantine);
        text = text == null ? DroppedText.NONE : text;
        benchmarks = benchmarks == null ? List.of() : List.copyOf(benchmarks);
    }

    /**
     * One reason for quarantining records.
     *
     * @param count the number of records with this reason
     * @param line the first such record's line in {@code quarantine.jsonl}
     * @param source that record's input file
     * @param excerpt the start of that record
     */
    public record Cause(String reason, long count, long line, String source, String excerpt) {
        Cause plusOne() {
            return new Cause(reason, count + 1, line, source, excerpt);
        }
    }

    /**
     * The results of one input set.
     *
     * @param duplicates the first duplicate pairs, in one list per deduplicator in recipe order
     */
    public record SetReport(
            String name, String recipe, int files, long bytes, UnitTally tally, List<List<DuplicatePair>> duplicates) {
        public SetReport {
            // Absent in reports of earlier releases, which must stay readable.
            duplicates = duplicates == null
                    ? List.of()
                    : duplicates.stream().map(List::copyOf).toList();
        }

        /** Returns the duplicate pairs of the operator at this index. Empty if it is not a deduplicator. */
        List<DuplicatePair> duplicates(int operator) {
            int deduplicator = operator - (tally.operators().size() - duplicates.size());
            return deduplicator < 0 ? List.of() : duplicates.get(deduplicator);
        }
    }

    /**
     * An output file.
     *
     * @param file its name in the output folder
     * @param sha256 the hexadecimal digest of its content
     */
    public record Output(String file, long bytes, String sha256) {}

    /** Returns the number of documents that the recipes dropped. */
    public long dropped() {
        return total.documents() - total.kept();
    }
}
