package org.steelworks.eval.classify;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.eval.score.Accuracy;
import org.steelworks.text.chat.ChatMessage;

/** The scores of a classifier on held-out examples, which {@code steel finetune} and {@code steel eval} both print. */
public final class ClassReport {
    private static final int SHOWN = 5;
    private static final int MAX_NAME_CHARACTERS = 60;

    /** An example with the model's answer. */
    public record Prediction(List<ChatMessage> prompt, String expected, String answered) {
        public Prediction {
            expected = expected.strip();
        }

        boolean isCorrect() {
            return expected.equals(answered);
        }
    }

    /** How often the model answered one class when another was expected. */
    public record Confusion(String expected, String answered, long count) {}

    private final List<String> classes;
    private final List<Prediction> predictions;
    private final Optional<Accuracy> baselineAccuracy;
    private final int baselineExamples;

    /** @param predictions at least one */
    public ClassReport(List<String> classes, List<Prediction> predictions, Optional<BagOfWords> baseline) {
        this.classes = classes;
        this.predictions = predictions;
        this.baselineAccuracy = baseline.map(classifier -> Accuracy.of(
                predictions, example -> classifier.classify(example.prompt()).equals(example.expected())));
        this.baselineExamples = baseline.map(BagOfWords::examples).orElse(0);
    }

    public Accuracy accuracy() {
        return Accuracy.of(predictions, Prediction::isCorrect);
    }

    /** The baseline's accuracy on the same examples. */
    public Optional<Accuracy> baselineAccuracy() {
        return baselineAccuracy;
    }

    /** The most frequent mistakes, in descending order. */
    public List<Confusion> confusions() {
        Map<List<String>, Long> counts = new HashMap<>();
        for (Prediction prediction : predictions) {
            if (!prediction.isCorrect()) {
                counts.merge(List.of(prediction.expected(), prediction.answered()), 1L, Long::sum);
            }
        }
        return counts.entrySet().stream()
                .map(pair -> new Confusion(pair.getKey().get(0), pair.getKey().get(1), pair.getValue()))
                .sorted(Comparator.comparingLong(Confusion::count)
                        .reversed()
                        .thenComparing(Confusion::expected)
                        .thenComparing(Confusion::answered))
                .limit(SHOWN)
                .toList();
    }

    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        lines.add(
                "Accuracy: " + accuracy().describe() + ", with answers constrained to " + classes.size() + " classes");
        baselineAccuracy.ifPresent(baseline -> {
            lines.add(String.format(
                    Locale.ROOT,
                    "Baseline: %s, for a bag-of-words classifier trained on %,d examples",
                    baseline.describe(),
                    baselineExamples));
            if (baseline.correct() > accuracy().correct()) {
                lines.add("The baseline wins"
                        + (baseline.value() <= accuracy().high() ? ", but within the model's confidence interval" : "")
                        + ". Train longer, try a larger model, or use TF-IDF with a linear SVM.");
            }
        });
        List<Confusion> confusions = confusions();
        if (!confusions.isEmpty()) {
            lines.add("Most confused classes (expected -> answered):");
        }
        for (Confusion confusion : confusions) {
            lines.add(String.format(
                    Locale.ROOT,
                    "%6d  %s -> %s",
                    confusion.count(),
                    quoted(confusion.expected()),
                    quoted(confusion.answered())));
        }
        return lines;
    }

    /** Counts each answer that is not one of the classes. */
    public static Map<String, Long> outside(List<String> classes, List<String> answers) {
        Map<String, Long> counts = new TreeMap<>();
        answers.forEach(answer -> counts.merge(answer.strip(), 1L, Long::sum));
        classes.forEach(name -> counts.remove(name.strip()));
        return counts;
    }

    /** Returns a warning if some expected answers are not among the classes of the training data. */
    public static Optional<String> unseenWarning(List<String> classes, List<String> expected) {
        Map<String, Long> unseen = outside(classes, expected);
        if (unseen.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(String.format(
                Locale.ROOT,
                "warning: %s only in the held-out data, in %,d of %,d examples: %s%s. The model cannot give such an answer,"
                        + " so these examples count as wrong. Correct the spelling, or add training examples.",
                unseen.size() == 1 ? "1 class occurs" : unseen.size() + " classes occur",
                unseen.values().stream().mapToLong(Long::longValue).sum(),
                expected.size(),
                unseen.keySet().stream().limit(SHOWN).map(ClassReport::quoted).collect(Collectors.joining(", ")),
                unseen.size() > SHOWN ? " and others" : ""));
    }

    private static String quoted(String name) {
        int[] characters = name.codePoints().toArray();
        String shown =
                characters.length > MAX_NAME_CHARACTERS ? new String(characters, 0, MAX_NAME_CHARACTERS) + "…" : name;
        return "\"" + InputReport.escapeControlCharacters(shown) + "\"";
    }
}
