package org.steelworks.ops.run.report;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.eval.classify.BagOfWords;
import org.steelworks.eval.classify.ClassReport;
import org.steelworks.eval.inference.PairLikelihood;
import org.steelworks.eval.score.Accuracy;
import org.steelworks.eval.task.answer.FinalAnswer;

/**
 * The scores that depend on the kind of answers: classes, free text or preference pairs.
 *
 * @param lines more rows for the table of {@link BeforeAndAfter}, followed by sentences
 * @param json more fields for {@code summary.json}
 */
record TaskReport(List<String> lines, ObjectNode json) {
    /** For classes, this trains the baseline on the run's training data. */
    static TaskReport of(
            RunSpec.Training run,
            List<ExampleSplit.Question> questions,
            HeldOutAnswers before,
            HeldOutAnswers after,
            Optional<HeldOutAnswers> teacher)
            throws IOException {
        TaskReport report = new TaskReport(new ArrayList<>(), JSON.createObjectNode());
        if (after.answers().isEmpty()) {
            return report;
        }
        if (!after.classes().isEmpty()) {
            report.addClasses(BagOfWords.train(run.examples(), after.classes()), questions, before, after, teacher);
        } else if (after.chrF() != null) {
            report.addFreeText(before, after, teacher.map(HeldOutAnswers::chrF));
        } else if (!after.pairs().isEmpty()) {
            report.addPairs(before.pairs(), after.pairs());
        }
        return report;
    }

    private void addClasses(
            BagOfWords baseline,
            List<ExampleSplit.Question> questions,
            HeldOutAnswers before,
            HeldOutAnswers after,
            Optional<HeldOutAnswers> teacher) {
        List<ClassReport.Prediction> predictions = new ArrayList<>();
        for (HeldOutAnswers.Answer answer : after.answers()) {
            ExampleSplit.Question question = questions.get(answer.question());
            predictions.add(new ClassReport.Prediction(
                    question.prompt(), FinalAnswer.of(question.answer(), after.tags()), answer.text()));
        }
        ClassReport report = new ClassReport(after.classes(), predictions, Optional.of(baseline));
        addAccuracy(
                "accuracy",
                "accuracy",
                new Accuracy(before.exactMatches(questions), predictions.size()),
                report.accuracy(),
                teacher.map(answers -> new Accuracy(answers.exactMatches(questions), predictions.size())));
        lines.addAll(report.lines());
        List<String> expected = questions.stream()
                .map(question -> FinalAnswer.of(question.answer(), after.tags()))
                .toList();
        ClassReport.unseenWarning(after.classes(), expected).ifPresent(lines::add);
        report.baselineAccuracy().orElseThrow().metrics("baseline_accuracy").forEach(json::put);
        json.set("classes", JSON.valueToTree(after.classes()));
        json.set("unseen_classes", JSON.valueToTree(ClassReport.outside(after.classes(), expected)));
        json.set("confusions", JSON.valueToTree(report.confusions()));
    }

    private void addFreeText(HeldOutAnswers before, HeldOutAnswers after, Optional<Double> teacher) {
        double chrFBefore = Objects.requireNonNull(before.chrF());
        double chrFAfter = Objects.requireNonNull(after.chrF());
        lines.add(BeforeAndAfter.row(
                "  chrF",
                String.format(Locale.ROOT, "%.1f", chrFBefore),
                String.format(Locale.ROOT, "%.1f", chrFAfter),
                teacher.map(chrF -> String.format(Locale.ROOT, "%.1f", chrF))));
        if (!after.scored()) {
            lines.add("");
            lines.add("chrF covers the first " + after.maxTokens() + " tokens of "
                    + after.answers().size() + " answers.");
        }
        json.put("chrf_before", chrFBefore).put("chrf_after", chrFAfter);
        teacher.ifPresent(chrF -> json.put("chrf_teacher", chrF));
    }

    private void addPairs(Map<Integer, PairLikelihood> before, Map<Integer, PairLikelihood> after) {
        List<Integer> pairs = List.copyOf(after.keySet());
        Accuracy preferred = Accuracy.of(pairs, pair -> likelihood(after, pair).prefersChosen());
        Accuracy rewarded = Accuracy.of(pairs, pair -> likelihood(after, pair).rewardsChosen(likelihood(before, pair)));
        addAccuracy(
                "prefers chosen",
                "preference_accuracy",
                Accuracy.of(pairs, pair -> likelihood(before, pair).prefersChosen()),
                preferred,
                Optional.empty());
        lines.add(
                "Preference accuracy: " + preferred.describe() + ", where the chosen answer is more likely per token");
        lines.add("Reward accuracy:     " + rewarded.describe() + ", where training favoured the chosen answer");
        rewarded.metrics("reward_accuracy").forEach(json::put);
        json.put("pairs", pairs.size());
    }

    private static PairLikelihood likelihood(Map<Integer, PairLikelihood> scored, int pair) {
        return Objects.requireNonNull(scored.get(pair));
    }

    private void addAccuracy(String label, String key, Accuracy before, Accuracy after, Optional<Accuracy> teacher) {
        lines.add(BeforeAndAfter.row("  " + label, before.percent(), after.percent(), teacher.map(Accuracy::percent)));
        lines.add("");
        json.put(key + "_before", before.value());
        after.metrics(key + "_after").forEach(json::put);
        teacher.ifPresent(accuracy -> json.put(key + "_teacher", accuracy.value()));
    }
}
