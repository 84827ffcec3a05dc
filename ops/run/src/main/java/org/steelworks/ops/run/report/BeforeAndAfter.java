package org.steelworks.ops.run.report;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import org.steelworks.core.spec.Keyed;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.eval.task.answer.FinalAnswer;
import org.steelworks.ops.platform.text.DisplayWidth;

/**
 * Compares the starting model with the fine-tuned one, and with its teacher, on the held-out data.
 *
 * @param scoreBefore NaN if the run has no validation
 */
record BeforeAndAfter(
        Score score,
        double scoreBefore,
        double scoreAfter,
        List<ExampleSplit.Question> questions,
        HeldOutAnswers before,
        HeldOutAnswers after,
        Optional<HeldOutAnswers> teacher) {
    private static final int TEXT_COLUMNS = 200;

    enum Score implements Keyed {
        LOSS,
        REWARD,
        /** From the teacher, on the student's own answers to prompts that have no given ones. */
        DIVERGENCE
    }

    /**
     * Takes the scores from the validations before training and at the exported step. With a teacher, the losses come
     * from the rows on which all three models were measured.
     */
    static BeforeAndAfter of(
            BestStep best,
            RunSpec.Training run,
            List<ExampleSplit.Question> questions,
            HeldOutAnswers before,
            HeldOutAnswers after,
            Optional<HeldOutAnswers> teacher) {
        if (before.loss() != null) {
            return new BeforeAndAfter(
                    Score.LOSS,
                    before.loss().mean(),
                    Objects.requireNonNull(after.loss()).mean(),
                    questions,
                    before,
                    after,
                    teacher);
        }
        Score unrewarded = run.traits().hasRollouts() ? Score.DIVERGENCE : Score.LOSS;
        Score score = run.kind().hasRewards() ? Score.REWARD : unrewarded;
        return new BeforeAndAfter(score, best.scoreBefore(), best.score(), questions, before, after, teacher);
    }

    boolean isWorse() {
        return (score == Score.REWARD ? scoreAfter < scoreBefore : scoreAfter > scoreBefore)
                || (before.scored() && after.exactMatches(questions) < before.exactMatches(questions));
    }

    /** A teacher does not diverge from itself. */
    private Optional<Double> teacherScore() {
        return teacher.flatMap(answers -> score == Score.DIVERGENCE
                ? Optional.of(0.0)
                : Optional.ofNullable(answers.loss()).map(HeldOutLoss::mean));
    }

    private boolean isTeacherWorseThan(double studentScore) {
        return score == Score.LOSS
                && teacherScore().filter(loss -> loss > studentScore).isPresent();
    }

    /** Explains the teacher's column, and says if the teacher is worse than the student. */
    Optional<String> teacherVerdict() {
        if (teacher.isEmpty()) {
            return Optional.of("The teacher is too large to answer the held-out questions on this machine.");
        }
        if (score == Score.DIVERGENCE) {
            return Optional.of("The divergence from the teacher is measured on the student's answers. Without expected"
                    + " answers, the report cannot tell which model is better.");
        }
        if (isTeacherWorseThan(scoreBefore)) {
            return Optional.of("The teacher is worse than the student was before training, by its held-out loss. Use a"
                    + " better teacher, or fine-tune this one on your data first.");
        }
        return isTeacherWorseThan(scoreAfter)
                ? Optional.of("The teacher is worse than the trained student, by its held-out loss. Training without"
                        + " --teacher may do better.")
                : Optional.empty();
    }

    /** Warns if the student overruns most answers that should end: the short ones, or else those that its teacher ends. */
    Optional<String> endWarning() {
        List<HeldOutAnswers.Answer> shouldEnd = IntStream.range(
                        0, after.answers().size())
                .filter(i -> before.scored()
                        || teacher.filter(answers -> answers.answers().get(i).ended())
                                .isPresent())
                .mapToObj(after.answers()::get)
                .toList();
        long cutOff = shouldEnd.stream().filter(answer -> !answer.ended()).count();
        return 2 * cutOff <= shouldEnd.size()
                ? Optional.empty()
                : Optional.of("warning: the student wrote no end token in " + cutOff + " of " + shouldEnd.size()
                        + " held-out answers that should end, so it may not stop. Train it for longer"
                        + (score == Score.LOSS
                                ? ", or lower distill.weight with --set"
                                : ", or on given answers, which steel sample writes"));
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
            if (teacher.isPresent()) {
                lines.add("  teacher:  "
                        + displayAnswer(teacher.get().answers().get(i).text()));
            }
            lines.add("");
        }
        lines.add(row("Held-out data", "before", "after", teacher.map(answers -> "teacher")));
        if (!Double.isNaN(scoreBefore)) {
            lines.add(row(
                    "  " + score.key(),
                    decimal(scoreBefore),
                    decimal(scoreAfter),
                    teacherScore().map(BeforeAndAfter::decimal)));
        }
        if (before.scored()) {
            String totalSuffix = " of " + before.answers().size();
            lines.add(row(
                    "  exact matches",
                    before.exactMatches(questions) + totalSuffix,
                    after.exactMatches(questions) + totalSuffix,
                    teacher.map(answers -> answers.exactMatches(questions) + totalSuffix)));
        }
        return lines;
    }

    ObjectNode json() {
        ObjectNode summary = JSON.createObjectNode();
        if (!Double.isNaN(scoreBefore)) {
            summary.put(score.key() + "_before", scoreBefore).put(score.key() + "_after", scoreAfter);
            teacherScore().ifPresent(value -> summary.put(score.key() + "_teacher", value));
        }
        if (before.scored()) {
            summary.put("exact_before", before.exactMatches(questions))
                    .put("exact_after", after.exactMatches(questions));
            teacher.ifPresent(answers -> summary.put("exact_teacher", answers.exactMatches(questions)));
        }
        if (score == Score.LOSS && teacherScore().isPresent()) {
            summary.put("teacher_worse_before", isTeacherWorseThan(scoreBefore))
                    .put("teacher_worse_after", isTeacherWorseThan(scoreAfter));
        }
        ArrayNode answers = summary.put("worse", isWorse()).putArray("answers");
        for (int i = 0; i < before.answers().size(); i++) {
            ExampleSplit.Question question =
                    questions.get(before.answers().get(i).question());
            ObjectNode answer = answers.addObject()
                    .put("prompt", prompt(question))
                    .put("expected", question.answer())
                    .put("before", before.answers().get(i).text())
                    .put("after", after.answers().get(i).text());
            if (teacher.isPresent()) {
                answer.put("teacher", teacher.get().answers().get(i).text());
            }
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

    static String truncateForDisplay(String text) {
        String line = InputReport.escapeControlCharacters(text.strip());
        String truncated = DisplayWidth.NARROW.truncate(line, TEXT_COLUMNS);
        return truncated.length() < line.length() ? truncated + "…" : line;
    }

    static String decimal(double value) {
        return String.format(Locale.ROOT, "%.3f", value);
    }

    static String row(String name, String before, String after, Optional<String> teacher) {
        return String.format(Locale.ROOT, "%-16s %12s %12s", name, before, after)
                + teacher.map(value -> String.format(Locale.ROOT, " %12s", value))
                        .orElse("");
    }
}
