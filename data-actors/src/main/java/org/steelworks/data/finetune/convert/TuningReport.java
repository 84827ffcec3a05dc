package org.steelworks.data.finetune.convert;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The result of converting a fine-tuning dataset.
 *
 * @param records the number of records read
 * @param examples the number of examples before sampling
 * @param files the output files
 * @param skipped the number of valid records that the dataset's rules exclude, by reason
 * @param quarantined the number of invalid records
 * @param causes the quarantine causes, most frequent first
 * @param notes which files were skipped, and why
 */
public record TuningReport(
        long records,
        long examples,
        List<OutputFile> files,
        Map<String, Long> skipped,
        long quarantined,
        List<Cause> causes,
        List<String> notes) {
    /**
     * An output file.
     *
     * @param name its name in the output folder
     */
    public record OutputFile(String name, long examples) {}

    /**
     * One reason for quarantining records.
     *
     * @param source the file of the first such record
     * @param line that record's line, element or row number
     */
    public record Cause(String reason, long count, String source, long line) {
        Cause incremented() {
            return new Cause(reason, count + 1, source, line);
        }
    }

    public TuningReport {
        files = List.copyOf(files);
        skipped = Collections.unmodifiableMap(new TreeMap<>(skipped));
        causes = List.copyOf(causes);
        notes = List.copyOf(notes);
    }
}
