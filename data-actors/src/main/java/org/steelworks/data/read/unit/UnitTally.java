package org.steelworks.data.read.unit;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The record counts of one unit, or their sum over several units.
 *
 * @param lines input lines, including blank ones
 * @param records non-blank lines
 * @param blank skipped blank lines
 * @param documents records that became a document
 * @param kept documents that passed the recipe
 * @param quarantined records that did not match the format
 * @param skipped valid records that the data set's filter dropped, by reason
 * @param leftOut fields that the format omitted from the text, by name
 * @param operators the statistics of each operator, in recipe order
 */
public record UnitTally(
        long lines,
        long records,
        long blank,
        long documents,
        long kept,
        long quarantined,
        Map<String, Long> skipped,
        Map<String, Long> leftOut,
        List<OperatorTally> operators) {
    /** Field names beyond this limit share one counter, because some inputs use data as field names. */
    private static final int MAX_FIELD_NAMES = 100;

    private static final String OTHERS = "other fields";

    /** The empty tally. */
    public static final UnitTally NONE = new UnitTally(0, 0, 0, 0, 0, 0, Map.of(), Map.of(), List.of());

    public UnitTally {
        skipped = Collections.unmodifiableMap(new TreeMap<>(skipped));
        leftOut = Collections.unmodifiableMap(limitNames(leftOut));
        operators = List.copyOf(operators);
    }

    /** An empty tally with zero counts for these operators. */
    public static UnitTally none(List<String> operators) {
        return NONE.with(
                0,
                operators.stream()
                        .map(name -> new OperatorTally(name, 0, 0, 0, 0))
                        .toList());
    }

    /** Adds two tallies. An empty operator list counts as all zeros. */
    public UnitTally plus(UnitTally other) {
        return new UnitTally(
                lines + other.lines,
                records + other.records,
                blank + other.blank,
                documents + other.documents,
                kept + other.kept,
                quarantined + other.quarantined,
                sum(skipped, other.skipped),
                sum(leftOut, other.leftOut),
                sum(operators, other.operators));
    }

    /** Returns a copy with a new kept count and new operator statistics. */
    public UnitTally with(long newKept, List<OperatorTally> newOperators) {
        return new UnitTally(lines, records, blank, documents, newKept, quarantined, skipped, leftOut, newOperators);
    }

    private static Map<String, Long> limitNames(Map<String, Long> counts) {
        Map<String, Long> limited = new TreeMap<>();
        // The map is null in tallies stored by an earlier version.
        (counts == null ? Map.<String, Long>of() : new TreeMap<>(counts))
                .forEach((name, count) -> limited.merge(
                        limited.size() < MAX_FIELD_NAMES || limited.containsKey(name) ? name : OTHERS,
                        count,
                        Long::sum));
        return limited;
    }

    private static Map<String, Long> sum(Map<String, Long> first, Map<String, Long> second) {
        Map<String, Long> sum = new TreeMap<>(first);
        second.forEach((name, count) -> sum.merge(name, count, Long::sum));
        return sum;
    }

    private static List<OperatorTally> sum(List<OperatorTally> first, List<OperatorTally> second) {
        if (first.isEmpty() || second.isEmpty()) {
            return first.isEmpty() ? second : first;
        }
        List<OperatorTally> sums = new ArrayList<>();
        for (int i = 0; i < first.size(); i++) {
            sums.add(first.get(i).plus(second.get(i)));
        }
        return sums;
    }
}
