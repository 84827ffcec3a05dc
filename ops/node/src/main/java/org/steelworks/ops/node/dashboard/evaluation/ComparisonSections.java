package org.steelworks.ops.node.dashboard.evaluation;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.steelworks.core.html.Html;
import org.steelworks.core.reason.Reason;
import org.steelworks.eval.compare.ComparedTask;
import org.steelworks.eval.compare.Comparison;
import org.steelworks.eval.compare.Difference;
import org.steelworks.eval.compare.Outcome;
import org.steelworks.eval.compare.Question;
import org.steelworks.ops.node.dashboard.page.Language;
import org.steelworks.ops.node.dashboard.page.Sections;
import org.steelworks.ops.node.dashboard.page.Table;
import org.steelworks.ops.node.dashboard.page.Words;

/** Renders two evaluations side by side: the counts for each task, and the questions with both answers. */
public record ComparisonSections(Html html, Words words) {
    /** With more tasks than this, the groups are shown and their subjects are collapsed. */
    private static final int TASKS = 12;
    /** An answer with more characters than this is collapsed. */
    private static final int MAX_EXPANDED_CHARS = 400;

    private static final int PREVIEW_CHARS = 80;
    private static final double MIN_P_VALUE = 0.0001;
    private static final Pattern HAN = Pattern.compile("\\p{IsHan}");

    void tasks(Comparison comparison) {
        new Sections(html, words).open("compared", words.translate("compare.tasks"));
        List<ComparedTask> groups =
                comparison.tasks().stream().filter(ComparedTask::group).toList();
        if (groups.isEmpty() || comparison.tasks().size() <= TASKS) {
            table(comparison.tasks());
        } else {
            List<ComparedTask> subjects =
                    comparison.tasks().stream().filter(task -> !task.group()).toList();
            table(groups);
            html.open("details", "id", "subjects")
                    .element("summary", words.translate("compare.subjects", subjects.size()));
            table(subjects);
            html.close("details");
        }
        html.element("p", words.translate("compare.chance"), "class", "note");
        if (!comparison.differences().isEmpty()) {
            html.element(
                    "p",
                    words.translate("compare.unlike", joinDifferences(comparison.differences())),
                    "class",
                    "reason");
        }
        for (Reason remark : comparison.remarks()) {
            html.open("p", "class", "reason").raw(words.reason(remark)).close("p");
        }
        html.close("section");
    }

    private static String joinDifferences(List<Difference> differences) {
        return String.join(", ", differences.stream().map(Difference::text).toList());
    }

    private void table(List<ComparedTask> tasks) {
        Table table = new Table(
                        html,
                        words.translate("compare.tasks"),
                        List.of(
                                words.translate("col.task"),
                                "#" + words.translate("compare.first"),
                                "#" + words.translate("compare.second"),
                                "#" + words.translate("tile.questions"),
                                "#" + words.translate("outcome.both"),
                                "#" + words.translate("outcome.first"),
                                "#" + words.translate("outcome.second"),
                                "#" + words.translate("outcome.neither"),
                                "#p",
                                "!" + words.translate("compare.asked")),
                        words.translate("scores.none"))
                .labelled();
        for (ComparedTask task : tasks) {
            boolean hasCounts = task.tally().questions() > 0;
            table.row(
                    task.name(),
                    Sections.text(task.name()),
                    "#" + Words.number(task.first(), 4),
                    "#" + Words.number(task.second(), 4),
                    "#" + count(hasCounts, task.tally().questions()),
                    "#" + count(hasCounts, task.tally().bothCorrect()),
                    "#" + count(hasCounts, task.tally().onlyFirstCorrect()),
                    "#" + count(hasCounts, task.tally().onlySecondCorrect()),
                    "#" + count(hasCounts, task.tally().neitherCorrect()),
                    "#" + (hasCounts ? Sections.text(formatPValue(task.tally().pValue())) : "–"),
                    setupDifferences(task));
        }
        table.end();
    }

    private static String count(boolean hasCounts, long count) {
        return hasCounts ? Words.count(count) : "–";
    }

    /** Formats a p-value. Very small values are shown as an upper bound instead of 0. */
    static String formatPValue(double pValue) {
        return (pValue < MIN_P_VALUE ? "< " : "") + String.format(Locale.ROOT, "%.4f", Math.max(MIN_P_VALUE, pValue));
    }

    private String setupDifferences(ComparedTask task) {
        List<String> parts = new ArrayList<>();
        if (task.isComparable()) {
            parts.add(Sections.text(words.translate("compare.alike")));
        } else {
            List<String> differences = new ArrayList<>(
                    task.differences().stream().map(Difference::text).toList());
            if (task.differentPrompts() > 0) {
                differences.add(words.translate("compare.prompts", Words.count(task.differentPrompts())));
            }
            parts.add(new Html()
                    .element("strong", words.translate("compare.otherwise", String.join(", ", differences)))
                    .toString());
        }
        task.remarks().forEach(remark -> parts.add(words.reason(remark)));
        return String.join("; ", parts);
    }

    /** Renders the headings of the two evaluations. The arguments are HTML and are not escaped. */
    void renderHeadings(String first, String second) {
        html.open("section", "id", "sides", "data-section", "").open("dl", "class", "answers panel");
        html.open("div")
                .element("dt", words.translate("compare.first"))
                .open("dd")
                .raw(first);
        html.close("dd").close("div");
        html.open("div")
                .element("dt", words.translate("compare.second"))
                .open("dd")
                .raw(second);
        html.close("dd").close("div").close("dl").close("section");
    }

    /** @param from the number of the first question */
    void questions(List<Question> questions, int from) {
        html.open("ol", "class", "questions", "start", Integer.toString(from));
        int number = from;
        for (Question question : questions) {
            question(question, "q" + number++);
        }
        html.close("ol");
    }

    private void question(Question question, String id) {
        html.open("li", "class", "panel").open("h3").raw(outcome(question.outcome()));
        html.element("code", question.task()).close("h3");
        quotedText("p", question.text());
        if (!question.options().isEmpty()) {
            html.open("ul", "class", "options");
            for (int i = 0; i < question.options().size(); i++) {
                quotedText("li", option(question, letter(i)));
            }
            html.close("ul");
        }
        html.open("dl", "class", "answers").open("div");
        html.element("dt", words.translate("compare.right")).open("dd");
        text(id + "-right", option(question, question.reference()));
        html.close("dd").close("div");
        answer(
                id + "-first",
                "compare.first",
                question,
                question.first(),
                question.outcome().first());
        answer(
                id + "-second",
                "compare.second",
                question,
                question.second(),
                question.outcome().second());
        html.close("dl").close("li");
    }

    private String outcome(Outcome outcome) {
        String badgeClass = outcome == Outcome.BOTH ? "good" : outcome == Outcome.NEITHER ? "bad" : "busy";
        return new Html()
                .element(
                        "span",
                        words.translate("outcome." + outcome.name().toLowerCase(Locale.ROOT)),
                        "class",
                        "badge " + badgeClass)
                .toString();
    }

    private void answer(String id, String labelKey, Question question, Question.Answer answer, boolean correct) {
        html.open("div").open("dt").text(words.translate(labelKey)).raw(words.verdictBadge(correct));
        html.close("dt").open("dd");
        text(id, option(question, answer.extracted()));
        if (answer.randomlyGuessed()) {
            html.element("p", words.translate("compare.drawn"), "class", "note");
        } else if (!answer.rule().isEmpty()) {
            boolean chinese = language(answer.rule()).equals(Language.ZH.tag());
            html.open("p", "class", "note", "lang", chinese ? Language.ZH.tag() : null);
            html.raw(chinese ? Sections.text(answer.rule()) : words.name("rule", answer.rule()))
                    .close("p");
        }
        if (!answer.response().isEmpty() && !answer.response().equals(answer.extracted())) {
            text(id + "-said", answer.response());
        }
        html.close("dd").close("div");
    }

    private static String letter(int option) {
        return Character.toString('A' + option);
    }

    /** Appends the option's text to an answer that is an option letter. Returns other answers unchanged. */
    private static String option(Question question, String answer) {
        for (int i = 0; i < question.options().size(); i++) {
            if (answer.equals(letter(i))) {
                return answer + ". " + question.options().get(i);
            }
        }
        return answer;
    }

    /** Renders a text. A long text is collapsed to a preview. */
    public void text(String id, String text) {
        if (text.length() <= MAX_EXPANDED_CHARS) {
            quotedText("p", text.isEmpty() ? "–" : text);
            return;
        }
        int end = text.offsetByCodePoints(0, PREVIEW_CHARS);
        html.open("details", "id", id).element("summary", text.substring(0, end) + " …", "lang", language(text));
        quotedText("p", text);
        html.close("details");
    }

    private void quotedText(String tag, String text) {
        html.element(tag, text, "class", "said", "lang", language(text));
    }

    /** Detects a text's language, for screen readers and font selection. */
    private static String language(String text) {
        return HAN.matcher(text).find() ? Language.ZH.tag() : Language.EN.tag();
    }
}
