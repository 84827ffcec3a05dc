package org.steelworks.ops.workflow.finetune;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.eval.task.answer.FinalAnswer;
import org.steelworks.ops.workflow.text.DisplayWidth;

/**
 * Compares the starting model with the fine-tuned one on the held-out data.
 *
 * @param usesReward whether the scores are mean rewards rather than losses
 * @param scoreBefore NaN if the run has no validation
 */
record BeforeAndAfter(
        boolean usesReward,
        double scoreBefore,
        double scoreAfter,
        List<ExampleSplit.Question> questions,
        HeldOutAnswers before,
        HeldOutAnswers after) {
    private static final int TEXT_COLUMNS = 200;

    /** Takes the scores from the validations before training and at the exported step. */
    static BeforeAndAfter of(
            BestStep best,
            boolean usesReward,
            List<ExampleSplit.Question> questions,
            HeldOutAnswers before,
            HeldOutAnswers after) {
        return new BeforeAndAfter(usesReward, best.scoreBefore(), best.score(), questions, before, after);
    }

    boolean isWorse() {
        return (usesReward ? scoreAfter < scoreBefore : scoreAfter > scoreBefore)
                || (before.scored() && after.exactMatches(questions) < before.exactMatches(questions));
    }

    List<String> lines() {
        List<String> lines = new ArrayList<>();
        for (int i = 0;
                i < Math.min(HeldOutAnswers.DISPLAY_COUNT, before.answers().size());
                i++) {
            ExampleSplit.Question question =
                    questions.get(before.answers().get(i).question());
            lines.add("Prompt:     " + truncateForDisplay(prompt(question)));
            if (!question.answer().isEmpty()) {
                lines.add("  expected: " + displayAnswer(question.answer()));
            }
            lines.add("  before:   " + displayAnswer(before.answers().get(i).text()));
            lines.add("  after:    " + displayAnswer(after.answers().get(i).text()));
            lines.add("");
        }
        lines.add(row("Held-out data", "before", "after"));
        if (!Double.isNaN(scoreBefore)) {
            lines.add(row(usesReward ? "  reward" : "  loss", decimal(scoreBefore), decimal(scoreAfter)));
        }
        if (before.scored()) {
            String totalSuffix = " of " + before.answers().size();
            lines.add(row(
                    "  exact matches",
                    before.exactMatches(questions) + totalSuffix,
                    after.exactMatches(questions) + totalSuffix));
        }
        return lines;
    }

    ObjectNode json() {
        ObjectNode summary = JSON.createObjectNode();
        String score = usesReward ? "reward" : "loss";
        if (!Double.isNaN(scoreBefore)) {
            summary.put(score + "_before", scoreBefore).put(score + "_after", scoreAfter);
        }
        if (before.scored()) {
            summary.put("exact_before", before.exactMatches(questions))
                    .put("exact_after", after.exactMatches(questions));
        }
        ArrayNode answers = summary.put("worse", isWorse()).putArray("answers");
        for (int i = 0; i < before.answers().size(); i++) {
            ExampleSplit.Question question =
                    questions.get(before.answers().get(i).question());
            answers.addObject()
                    .put("prompt", prompt(question))
                    .put("expected", question.answer())
                    .put("before", before.answers().get(i).text())
                    .put("after", after.answers().get(i).text());
        }
        return summary;
    }

    private static String prompt(ExampleSplit.Question question) {
        return question.prompt().get(question.prompt().size() - 1).text();
    }

    /**
     * Formats an answer for the console without its reasoning, which would fill the line. The full text is in
     * summary.json.
     */
    private String displayAnswer(String text) {
        String answer = FinalAnswer.of(text, after.tags());
        return answer.isBlank() && !text.isBlank() ? "(only reasoning, no answer)" : truncateForDisplay(answer);
    }

    private static String truncateForDisplay(String text) {
        String line = InputReport.escapeControlCharacters(text.strip());
        String truncated = DisplayWidth.NARROW.truncate(line, TEXT_COLUMNS);
        return truncated.length() < line.length() ? truncated + "…" : line;
    }

    private static String decimal(double value) {
        return String.format(Locale.ROOT, "%.3f", value);
    }

    static String row(String name, String before, String after) {
        return String.format(Locale.ROOT, "%-16s %12s %12s", name, before, after);
    }
}
