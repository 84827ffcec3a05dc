package org.steelworks.data.clean.evidence;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.steelworks.data.clean.StatisticRange;

/**
 * A bounded summary of one operator's effect. Merging summaries in document order gives the same result for any
 * batching. All components but {@code examples} apply only to filters.
 *
 * @param examples the first documents changed or dropped
 * @param bins the number of values in each of the {@link Bins}
 * @param labels the number of documents per label, limited to the alphabetically first labels
 * @param low the kept and dropped documents nearest to the lower bound
 * @param high the kept and dropped documents nearest to the upper bound
 * @param droppedBytes the size that the dropped texts would have in the output
 * @param firstDroppedBy the names of this filter and of the later filters that would also drop the first example
 */
@RecordBuilder
public record OperatorEvidence(
        List<DropExample> examples,
        Map<Integer, Long> bins,
        Map<String, Long> labels,
        List<BoundaryExample> low,
        List<BoundaryExample> high,
        long droppedBytes,
        List<String> firstDroppedBy)
        implements OperatorEvidenceBuilder.With {
    static final int MAX_EXAMPLES = 10;
    static final int MAX_NEAREST = 3;
    static final int MAX_LABELS = 1000;

    static final OperatorEvidence NONE =
            new OperatorEvidence(List.of(), Map.of(), Map.of(), List.of(), List.of(), 0, List.of());

    public OperatorEvidence {
        examples = List.copyOf(examples);
        bins = Collections.unmodifiableMap(new TreeMap<>(bins));
        labels = Collections.unmodifiableMap(new TreeMap<>(labels));
        low = List.copyOf(low);
        high = List.copyOf(high);
        // Absent in units written by an earlier release.
        firstDroppedBy = firstDroppedBy == null ? List.of() : List.copyOf(firstDroppedBy);
    }

    /** @param range the filter's range, or null for other operators */
    OperatorEvidence merge(OperatorEvidence later, StatisticRange range) {
        List<DropExample> firstExamples = Stream.concat(examples.stream(), later.examples.stream())
                .limit(MAX_EXAMPLES)
                .toList();
        if (range == null) {
            return new OperatorEvidence(firstExamples, Map.of(), Map.of(), List.of(), List.of(), 0, List.of());
        }
        Map<Integer, Long> mergedBins = new TreeMap<>(bins);
        later.bins.forEach((bin, count) -> mergedBins.merge(bin, count, Long::sum));
        TreeMap<String, Long> mergedLabels = new TreeMap<>(labels);
        later.labels.forEach((label, count) -> count(mergedLabels, label, count));
        return new OperatorEvidence(
                firstExamples,
                mergedBins,
                mergedLabels,
                nearest(low, later.low, range.min()),
                nearest(high, later.high, range.max()),
                droppedBytes + later.droppedBytes,
                firstDroppedBy.isEmpty() ? later.firstDroppedBy : firstDroppedBy);
    }

    /**
     * Adds to a label's count. Evicting the alphabetically last label keeps the other counts exact in any input order.
     */
    static void count(TreeMap<String, Long> labels, String label, long documents) {
        labels.merge(label, documents, Long::sum);
        if (labels.size() > MAX_LABELS) {
            labels.pollLastEntry();
        }
    }

    private static List<BoundaryExample> nearest(
            List<BoundaryExample> earlier, List<BoundaryExample> later, double bound) {
        List<BoundaryExample> nearest = new ArrayList<>();
        for (boolean kept : new boolean[] {true, false}) {
            Stream.concat(earlier.stream(), later.stream())
                    .filter(example -> example.kept() == kept)
                    // The sort is stable, so the earlier document wins a tie.
                    .sorted(Comparator.comparingDouble(example -> Math.abs(example.value() - bound)))
                    .limit(MAX_NEAREST)
                    .forEach(nearest::add);
        }
        return nearest;
    }

    OperatorEvidence withIndexOffset(long offset) {
        return with().examples(examples.stream()
                        .map(example -> example.withIndexOffset(offset))
                        .toList())
                .low(low.stream()
                        .map(example -> example.withIndexOffset(offset))
                        .toList())
                .high(high.stream()
                        .map(example -> example.withIndexOffset(offset))
                        .toList())
                .build();
    }
}
