package org.steelworks.data.read.unit;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What came of the records of one unit, or of several added up.
 *
 * @param lines of the files, blank ones included
 * @param records lines that are not blank
 * @param blank lines passed over
 * @param documents records that became a document
 * @param kept documents that passed the recipe
 * @param quarantined records that did not have the format
 * @param skipped sound records that the data set's rule leaves out, by reason
 * @param leftOut fields of documents that the data set's rule leaves out of the text, by name
 * @param operators in the recipe's order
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
    /** More names than that are counted together: data can be in the names of fields. */
    private static final int MOST_NAMES = 100;

    private static final String OTHERS = "other fields";

    /** Nothing yet. */
    public static final UnitTally NONE = new UnitTally(0, 0, 0, 0, 0, 0, Map.of(), Map.of(), List.of());

    public UnitTally {
        skipped = Collections.unmodifiableMap(new TreeMap<>(skipped));
        leftOut = Collections.unmodifiableMap(fewNames(leftOut));
        operators = List.copyOf(operators);
    }

    /** Nothing yet, with operators that have had nothing. */
    public static UnitTally none(List<String> operators) {
        return NONE.with(
                0,
                operators.stream()
                        .map(name -> new OperatorTally(name, 0, 0, 0, 0))
                        .toList());
    }

    /** Both together; a tally without operators has none to add. */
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

    /** The same records with other numbers of documents kept and other counts of operators. */
    public UnitTally with(long keptNow, List<OperatorTally> operatorsNow) {
        return new UnitTally(lines, records, blank, documents, keptNow, quarantined, skipped, leftOut, operatorsNow);
    }

    private static Map<String, Long> fewNames(Map<String, Long> counts) {
        Map<String, Long> few = new TreeMap<>();
        // tallies of an earlier version have none
        (counts == null ? Map.<String, Long>of() : new TreeMap<>(counts))
                .forEach((name, count) ->
                        few.merge(few.size() < MOST_NAMES || few.containsKey(name) ? name : OTHERS, count, Long::sum));
        return few;
    }

    private static Map<String, Long> sum(Map<String, Long> one, Map<String, Long> other) {
        Map<String, Long> sum = new TreeMap<>(one);
        other.forEach((name, count) -> sum.merge(name, count, Long::sum));
        return sum;
    }

    private static List<OperatorTally> sum(List<OperatorTally> one, List<OperatorTally> other) {
        if (one.isEmpty() || other.isEmpty()) {
            return one.isEmpty() ? other : one;
        }
        List<OperatorTally> sums = new ArrayList<>();
        for (int i = 0; i < one.size(); i++) {
            sums.add(one.get(i).plus(other.get(i)));
        }
        return sums;
    }
}
