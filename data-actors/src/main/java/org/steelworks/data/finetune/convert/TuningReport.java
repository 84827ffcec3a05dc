package org.steelworks.data.finetune.convert;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What came of a fine-tuning set.
 *
 * @param records of all files
 * @param examples made of them, before any draw
 * @param files of the result
 * @param skipped sound records that the set's rule leaves out, by reason
 * @param quarantined records that are no examples
 * @param causes of these, the commonest first
 * @param notes files that were passed over, and why
 */
public record TuningReport(
        long records,
        long examples,
        List<Written> files,
        Map<String, Long> skipped,
        long quarantined,
        List<Cause> causes,
        List<String> notes) {
    /**
     * A file.
     *
     * @param name in the output folder
     */
    public record Written(String name, long examples) {}

    /**
     * Why records are set aside.
     *
     * @param source file of the first of them
     * @param line its line, element or row
     */
    public record Cause(String reason, long count, String source, long line) {
        Cause oneMore() {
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
