package org.steelworks.ops.node.dashboard.job;

import java.util.List;
import java.util.Map;
import org.steelworks.core.html.Html;
import org.steelworks.ops.node.dashboard.page.Sections;
import org.steelworks.ops.node.dashboard.page.Table;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.node.metrics.OperatorCounts;
import org.steelworks.ops.run.replay.VerifiedPart;

/** The results of the jobs that do not train: verifications, evaluations and preprocessing. */
record ResultTables(Html html, Words words) {
    void verdicts(List<VerifiedPart> verdicts) {
        new Sections(html, words).open("verdicts", words.translate("verdicts.title"));
        Table table = new Table(
                html,
                words.translate("verdicts.title"),
                List.of(
                        words.translate("verdicts.steps"),
                        words.translate("verdicts.base"),
                        words.translate("verdicts.verdict")),
                words.translate("verdicts.none"));
        for (VerifiedPart part : verdicts) {
            String verdictText = words.translate(part.base() == null ? "verdicts.passed_over" : "verdicts.repeat");
            table.row(
                    Long.toString(part.from()),
                    Sections.text(Words.count(part.from()) + " – " + Words.count(part.to())),
                    Sections.text(part.base() == null ? "–" : Words.count(part.base())),
                    part.cause() == null ? Sections.text(verdictText) : words.reason(part.cause()));
        }
        table.end();
        html.close("section");
    }

    void scores(Map<String, Map<String, Double>> scores) {
        new Sections(html, words).open("scores", words.translate("scores.title"));
        Table table = new Table(
                html,
                words.translate("scores.title"),
                List.of(words.translate("col.task"), words.translate("col.metric"), "#" + words.translate("col.score")),
                words.translate("scores.none"));
        scores.forEach((task, metrics) -> metrics.forEach((metric, value) -> table.row(
                task + " " + metric, Sections.text(task), Sections.text(metric), "#" + Words.number(value, 4))));
        table.end();
        html.close("section");
    }

    void operators(List<OperatorCounts.Count> operators) {
        new Sections(html, words).open("operators", words.translate("operators.title"));
        Table table = new Table(
                html,
                words.translate("operators.caption"),
                List.of(
                        words.translate("col.operator"),
                        "#" + words.translate("operators.in"),
                        "#" + words.translate("operators.out"),
                        "#" + words.translate("operators.dropped"),
                        "#" + words.translate("operators.changed"),
                        "#" + words.translate("operators.rate")),
                words.translate("operators.none"));
        for (OperatorCounts.Count count : operators) {
            boolean isReader = count.name().equals(OperatorCounts.READ);
            table.row(
                    count.name(),
                    isReader ? words.translate("operators.read") : Sections.text(count.name()),
                    "#" + Words.count(count.in()),
                    "#" + Words.count(count.out()),
                    "#" + Words.count(count.in() - count.out()),
                    "#" + Words.count(count.changed()),
                    "#" + (count.seconds() <= 0 ? "–" : Words.count(Math.round(count.in() / count.seconds()))));
        }
        table.end();
        html.close("section");
    }
}
