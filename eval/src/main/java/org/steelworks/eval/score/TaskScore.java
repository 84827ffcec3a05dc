package org.steelworks.eval.score;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The scores of one task or subject.
 *
 * @param name the name in result files, such as {@code cmmlu_arts}
 * @param alias the display name in tables
 * @param metrics the values by metric name. Names ending in {@code _stderr} are standard errors.
 * @param higherIsBetter the direction of each metric
 * @param samples the number of evaluated samples
 * @param available the number of samples in the data
 * @param fewShot the number of few-shot examples per prompt
 */
public record TaskScore(
        String name,
        String alias,
        Map<String, Double> metrics,
        Map<String, Boolean> higherIsBetter,
        long samples,
        long available,
        int fewShot) {
    public TaskScore {
        // sorted, so that every process writes identical results files
        metrics = Collections.unmodifiableMap(new TreeMap<>(metrics));
        higherIsBetter = Collections.unmodifiableMap(new TreeMap<>(higherIsBetter));
    }

    /**
     * The aggregated scores of a group of tasks.
     *
     * @param members the names of its tasks or subgroups
     * @param version the version of the aggregation method
     * @param coverage "N of M subjects" if some are missing, otherwise empty
     */
    public record Group(
            String name,
            String alias,
            Map<String, Double> metrics,
            List<String> members,
            String version,
            String coverage) {
        public Group {
            metrics = Collections.unmodifiableMap(new LinkedHashMap<>(metrics));
            members = List.copyOf(members);
        }
    }
}
