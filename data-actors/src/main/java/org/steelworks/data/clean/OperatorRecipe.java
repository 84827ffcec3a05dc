package org.steelworks.data.clean;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.steelworks.data.document.Document;

/**
 * An ordered list of operators, applied to one document at a time. Immutable and thread-safe. The outcome depends only
 * on the document's text.
 *
 * <p>Deduplicators come last, because duplicates are found after all documents have passed the other operators. A
 * filter measures the output of the preceding mappers. If two filters compute a statistic with the same name, the later
 * value is reported.
 *
 * @param name the name used in reports, such as {@code steel-text}
 * @param operators the operators in execution order
 * @param models the distinct model files that the operators use
 */
public record OperatorRecipe(String name, List<Operator> operators, List<ModelFile> models) {
    public OperatorRecipe {
        operators = List.copyOf(operators);
        models = List.copyOf(models);
        for (int i = 1; i < operators.size(); i++) {
            if (operators.get(i - 1) instanceof Deduplicator before && !(operators.get(i) instanceof Deduplicator)) {
                throw new IllegalArgumentException(before.name() + " comes before "
                        + operators.get(i).name() + "; put deduplicators at the end of the recipe");
            }
        }
    }

    /** A recipe of operators that need no files. */
    public OperatorRecipe(String name, List<Operator> operators) {
        this(name, operators, List.of());
    }

    /** Describes the first model file that has changed since the operators were created, if any. */
    public Optional<String> changedModel() {
        return models.stream()
                .map(ModelFile::detectChange)
                .flatMap(Optional::stream)
                .findFirst();
    }

    /** Returns the smallest {@link Filter#maxDocumentChars} of the recipe's filters. */
    public int maxDocumentChars() {
        return operators.stream()
                .filter(Filter.class::isInstance)
                .mapToInt(filter -> ((Filter) filter).maxDocumentChars())
                .min()
                .orElse(Integer.MAX_VALUE);
    }

    /** The deduplicators at the end. */
    public List<Deduplicator> deduplicators() {
        return operators.stream()
                .filter(Deduplicator.class::isInstance)
                .map(Deduplicator.class::cast)
                .toList();
    }

    /** The result of applying a recipe to a document. */
    public sealed interface Outcome permits Kept, Dropped {
        /** Returns the document after the last operator that ran. */
        Document document();

        /** Returns the statistics computed for the document, keyed by their Data-Juicer names, in computation order. */
        Map<String, Double> stats();

        /** String-valued statistics, such as {@code lang}. */
        Map<String, String> labels();
    }

    /**
     * The document passed every filter.
     *
     * @param changedBy the names of the mappers that changed the text, in order
     * @param signatures one signature per deduplicator, in order
     */
    public record Kept(
            Document document,
            Map<String, Double> stats,
            Map<String, String> labels,
            List<String> changedBy,
            List<long[]> signatures)
            implements Outcome {
        public Kept {
            stats = Collections.unmodifiableMap(stats);
            labels = Collections.unmodifiableMap(labels);
            changedBy = List.copyOf(changedBy);
            signatures = List.copyOf(signatures);
        }
    }

    /**
     * A filter dropped the document, and the later operators were skipped.
     *
     * @param operator the name of the filter
     */
    public record Dropped(
            Document document, String operator, Verdict verdict, Map<String, Double> stats, Map<String, String> labels)
            implements Outcome {
        public Dropped {
            stats = Collections.unmodifiableMap(stats);
            labels = Collections.unmodifiableMap(labels);
        }
    }

    /** Receives the operators' results. An operator is identified by its index in the recipe. */
    public interface Observer {
        /** Ignores all events. */
        Observer NONE = new Observer() {
            @Override
            public void mapped(int operator, Document document, String before, String after) {}

            @Override
            public void evaluated(int operator, Document document, String text, Verdict verdict) {}
        };

        /**
         * Called when a mapper has changed a text.
         *
         * @param document the unmodified input document
         */
        void mapped(int operator, Document document, String before, String after);

        /** Called when a filter has evaluated a text. */
        void evaluated(int operator, Document document, String text, Verdict verdict);
    }

    /** Runs the operators on {@code document} until one drops it. */
    public Outcome run(Document document) {
        return run(document, Observer.NONE, false);
    }

    /**
     * Runs the operators and reports their results to {@code observer}.
     *
     * @param allStatistics whether a dropped document is also measured by the remaining filters, up to the next mapper
     */
    public Outcome run(Document document, Observer observer, boolean allStatistics) {
        String text = document.text();
        Map<String, Double> stats = new LinkedHashMap<>();
        Map<String, String> labels = new LinkedHashMap<>();
        List<String> changedBy = new ArrayList<>();
        List<long[]> signatures = new ArrayList<>();
        for (int i = 0; i < operators.size(); i++) {
            Operator operator = operators.get(i);
            if (operator instanceof Mapper mapper) {
                String mapped = mapper.map(text);
                if (!mapped.equals(text)) {
                    changedBy.add(mapper.name());
                    observer.mapped(i, document, text, mapped);
                    text = mapped;
                }
            } else if (operator instanceof Filter filter) {
                Verdict verdict = filter.evaluate(text, document.text());
                observer.evaluated(i, document, text, verdict);
                stats.put(verdict.statistic(), verdict.value());
                labels.putAll(verdict.labels());
                labels.putAll(verdict.details());
                if (!verdict.keep()) {
                    if (allStatistics) {
                        addRemainingStats(text, i + 1, stats, labels);
                    }
                    return new Dropped(withText(document, text), filter.name(), verdict, stats, labels);
                }
            } else if (operator instanceof Deduplicator deduplicator) {
                signatures.add(deduplicator.signature(text));
            }
        }
        return new Kept(withText(document, text), stats, labels, changedBy, signatures);
    }

    private void addRemainingStats(String text, int from, Map<String, Double> stats, Map<String, String> labels) {
        for (int i = from; i < operators.size() && !(operators.get(i) instanceof Mapper); i++) {
            if (operators.get(i) instanceof Filter filter && filter.measuresDropped()) {
                Verdict verdict = filter.evaluateUncounted(text);
                stats.put(verdict.statistic(), verdict.value());
                labels.putAll(verdict.labels());
            }
        }
    }

    private static Document withText(Document document, String text) {
        return text.equals(document.text()) ? document : document.withText(text);
    }
}
