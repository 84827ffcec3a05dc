package org.steelworks.data.clean.evidence;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.steelworks.data.clean.Filter;
import org.steelworks.data.clean.Operator;
import org.steelworks.data.clean.OperatorRecipe;
import org.steelworks.data.clean.StatisticRange;
import org.steelworks.data.clean.Verdict;
import org.steelworks.data.document.Document;

/** Collects examples and statistics while a recipe processes a batch of documents. Not thread-safe. */
public final class EvidenceCollector implements OperatorRecipe.Observer {
    /** A filter's failure on a document that an earlier filter had dropped. */
    public record FilterFailure(String filter, Document document, RuntimeException cause) {}

    /** An upper bound at or above this value means unbounded. */
    private static final double NO_BOUND = 9e18;

    private final List<List<DropExample>> examples = new ArrayList<>();
    private final List<Map<Integer, Long>> histograms = new ArrayList<>();
    private final List<TreeMap<String, Long>> labelCounts = new ArrayList<>();
    private final List<Nearest> nearLowerBound = new ArrayList<>();
    private final List<Nearest> nearUpperBound = new ArrayList<>();
    private final StatisticRange[] ranges;
    private final List<Operator> operators;
    private final long[] droppedBytes;
    private final Map<Integer, List<String>> firstDroppedBy = new TreeMap<>();
    private final Consumer<FilterFailure> onFailure;

    public EvidenceCollector(OperatorRecipe recipe, Consumer<FilterFailure> onFailure) {
        this.onFailure = onFailure;
        operators = recipe.operators();
        droppedBytes = new long[operators.size()];
        ranges = new StatisticRange[recipe.operators().size()];
        for (int i = 0; i < ranges.length; i++) {
            ranges[i] = Evidence.range(recipe, i);
            nearLowerBound.add(new Nearest());
            nearUpperBound.add(new Nearest());
            examples.add(new ArrayList<>());
            histograms.add(new TreeMap<>());
            labelCounts.add(new TreeMap<>());
        }
    }

    @Override
    public void mapped(int operator, Document document, String before, String after) {
        if (examples.get(operator).size() < OperatorEvidence.MAX_EXAMPLES) {
            examples.get(operator).add(DropExample.changed(document.source(), document.index(), before, after));
        }
    }

    @Override
    public void evaluated(int operator, Document document, String text, Verdict verdict) {
        if (!verdict.keep()) {
            droppedBytes[operator] += outputBytes(text);
            firstDroppedBy.computeIfAbsent(operator, firstFilter -> droppedBy(firstFilter, document, text));
        }
        if (!verdict.keep() && examples.get(operator).size() < OperatorEvidence.MAX_EXAMPLES) {
            examples.get(operator)
                    .add(new DropExample(document.source(), document.index(), DropExample.excerpt(text), null));
        }
        histograms.get(operator).merge(Bins.of(verdict.value()), 1L, Long::sum);
        for (String label : verdict.labels().values()) {
            OperatorEvidence.count(labelCounts.get(operator), label, 1);
        }
        StatisticRange range = ranges[operator];
        if (range.min() > 0) {
            nearLowerBound.get(operator).offer(document, text, verdict, Math.abs(verdict.value() - range.min()));
        }
        if (range.max() < NO_BOUND) {
            nearUpperBound.get(operator).offer(document, text, verdict, Math.abs(verdict.value() - range.max()));
        }
    }

    /** Estimates the text's size in the output: its UTF-8 length plus one byte per JSON escape. */
    private static long outputBytes(String text) {
        long bytes = 0;
        for (byte b : text.getBytes(StandardCharsets.UTF_8)) {
            bytes += (b >= 0 && b < ' ') || b == '"' || b == '\\' ? 2 : 1;
        }
        return bytes;
    }

    private List<String> droppedBy(int firstFilter, Document document, String text) {
        List<String> names = new ArrayList<>(List.of(operators.get(firstFilter).name()));
        for (Operator later : operators.subList(firstFilter + 1, operators.size())) {
            if (later instanceof Filter filter
                    && filter.measuresDropped()
                    && !names.contains(filter.name())
                    && !keeps(filter, document, text)) {
                names.add(filter.name());
            }
        }
        return names;
    }

    /**
     * Whether the filter keeps the text. An exception is reported and counts as a drop. Only a batch's first
     * dropped document is checked, so quarantining it would make the output depend on batching.
     */
    private boolean keeps(Filter filter, Document document, String text) {
        try {
            return filter.evaluateUncounted(text).keep();
        } catch (RuntimeException e) {
            onFailure.accept(new FilterFailure(filter.name(), document, e));
            return false;
        }
    }

    /** The kept and the dropped documents nearest to one bound, each sorted by distance. */
    private static final class Nearest {
        private final List<BoundaryExample> kept = new ArrayList<>();
        private final List<BoundaryExample> dropped = new ArrayList<>();
        private final double[] keptDistances = new double[OperatorEvidence.MAX_NEAREST];
        private final double[] droppedDistances = new double[OperatorEvidence.MAX_NEAREST];

        void offer(Document document, String text, Verdict verdict, double distance) {
            List<BoundaryExample> nearest = verdict.keep() ? kept : dropped;
            double[] distances = verdict.keep() ? keptDistances : droppedDistances;
            int insertAt = nearest.size();
            while (insertAt > 0 && distances[insertAt - 1] > distance) {
                insertAt--;
            }
            if (insertAt == distances.length) {
                return;
            }
            if (nearest.size() == distances.length) {
                nearest.remove(nearest.size() - 1);
            }
            System.arraycopy(distances, insertAt, distances, insertAt + 1, nearest.size() - insertAt);
            distances[insertAt] = distance;
            nearest.add(insertAt, boundaryExample(document, text, verdict));
        }

        List<BoundaryExample> all() {
            List<BoundaryExample> all = new ArrayList<>(kept);
            all.addAll(dropped);
            return all;
        }
    }

    private static BoundaryExample boundaryExample(Document document, String text, Verdict verdict) {
        return new BoundaryExample(
                document.source(), document.index(), verdict.value(), verdict.keep(), DropExample.excerpt(text));
    }

    /** Returns the evidence collected so far. */
    public Evidence evidence() {
        List<OperatorEvidence> all = new ArrayList<>();
        for (int i = 0; i < ranges.length; i++) {
            all.add(new OperatorEvidence(
                    examples.get(i),
                    histograms.get(i),
                    labelCounts.get(i),
                    nearLowerBound.get(i).all(),
                    nearUpperBound.get(i).all(),
                    droppedBytes[i],
                    firstDroppedBy.getOrDefault(i, List.of())));
        }
        return new Evidence(all);
    }
}
