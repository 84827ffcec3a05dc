package org.steelworks.ops.node.dashboard;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.node.access.Permissions;
import org.steelworks.ops.node.http.CurvesRoute;
import org.steelworks.ops.node.http.RunCurves;
import org.steelworks.ops.run.curves.CurveAxis;
import org.steelworks.ops.run.curves.MetricNames;
import org.steelworks.ops.run.curves.MetricsIndex;
import org.steelworks.ops.run.curves.StepMetrics;
import org.steelworks.ops.run.scores.ScoreCurve;

/** Lays out the charts of one or several runs, and the controls of their view. {@code charts.js} fills them. */
record ChartPanels(Html html, Words words, Permissions permissions) {
    /**
     * A run in the charts.
     *
     * @param latest the last value of each of its metrics
     * @param omitted some of the metrics that have no chart because it has too many
     * @param note what its entry in the legend adds
     * @param marks the steps at which it recovered from a failure
     */
    record Run(
            JobView job,
            StepMetrics latest,
            List<String> omitted,
            List<ScoreCurve> scores,
            String note,
            List<Long> marks) {
        /** Blocks on disk I/O. */
        static Run of(JobView job, RunCurves curves) {
            List<ScoreCurve> scores = Dashboard.read(job, List.of(), dir -> CurvesRoute.scores(job));
            MetricsIndex index = curves.index(job);
            return new Run(job, index.latest(), index.omitted(), scores, "", List.of());
        }

        Run with(String newNote, List<Long> newMarks) {
            return new Run(job, latest, omitted, scores, newNote, newMarks);
        }
    }

    /** The main metrics are visible, and the others are in a collapsed section. */
    void render(List<Run> runs) {
        legend(runs);
        controls();
        runs.stream().filter(run -> !run.omitted().isEmpty()).forEach(this::omittedMetrics);
        List<String> names = MetricNames.ofAll(runs.stream()
                .map(run -> run.latest().values().isEmpty() ? List.<StepMetrics>of() : List.of(run.latest()))
                .toList());
        Map<String, String> scores = new LinkedHashMap<>();
        runs.forEach(run -> run.scores()
                .forEach(score -> scores.put(
                        CurvesRoute.SCORE_PREFIX + score.task(),
                        words.translate("chart.score", score.task(), score.metric()))));
        html.open("div", "id", "charts", "class", "charts");
        names.stream().filter(MetricNames::isMain).forEach(name -> panel(name, words.metric(name), runs));
        scores.forEach((name, title) -> panel(name, title, runs));
        html.close("div");
        List<String> others =
                names.stream().filter(name -> !MetricNames.isMain(name)).toList();
        if (!others.isEmpty()) {
            html.open("details", "id", "more-metrics").element("summary", words.translate("chart.more", others.size()));
            html.open("div", "class", "charts");
            others.forEach(name -> panel(name, words.metric(name), runs));
            html.close("div").close("details");
        }
    }

    private void omittedMetrics(Run run) {
        String text = words.translate("chart.omitted", run.job().id(), String.join(", ", run.omitted()));
        html.element("p", text, "id", "omitted-" + run.job().id(), "class", "reason");
    }

    /** The script takes its runs from the legend, and fetches a run's curves again when its version changes. */
    private void legend(List<Run> runs) {
        html.open("section", "id", "legend", "data-section", "", "hidden", runs.size() == 1 ? "" : null);
        html.open("ul", "class", "panel legend");
        for (int i = 0; i < runs.size(); i++) {
            Run run = runs.get(i);
            JobView job = run.job();
            String marks = run.marks().stream().map(Object::toString).collect(Collectors.joining(","));
            html.open(
                    "li",
                    "data-row",
                    job.id().value(),
                    "data-label",
                    job.id() + (job.isDoubtful() ? " (" + words.translate("trust.doubtful") + ")" : ""),
                    "data-version",
                    Integer.toString(Objects.hash(run.latest(), run.scores(), job.isDoubtful(), marks, i)),
                    "data-doubtful",
                    job.isDoubtful() ? "" : null,
                    "data-marks",
                    marks.isEmpty() ? null : marks);
            html.raw(swatch(job, i)).element("a", RunComparisonPage.label(job), "href", "/ui/runs/" + job.id());
            html.raw(words.doubtBadge(job))
                    .element("span", run.note(), "class", "note")
                    .close("li");
        }
        html.close("ul").close("section");
    }

    /** A doubtful run's curve is dashed. */
    static String swatch(JobView job, int series) {
        String style = "swatch series-" + series + (job.isDoubtful() ? " dashed" : "");
        return new Html()
                .element("span", "", "class", style, "aria-hidden", "true")
                .toString();
    }

    private void controls() {
        List<String> attributes = new ArrayList<>(List.of("id", "chart-view", "class", "filter"));
        for (String key :
                List.of("none", "step", "smoothed", "coarse", "exact", "failed", "not_finite", "not_positive")) {
            attributes.addAll(List.of("data-" + key.replace('_', '-'), words.translate("chart." + key)));
        }
        html.open("form", attributes.toArray(String[]::new));
        html.open("label").text(words.translate("chart.x") + " ").open("select", "name", "x");
        for (CurveAxis axis : CurveAxis.values()) {
            html.element("option", words.translate("chart.x." + axis.key()), "value", axis.key());
        }
        html.close("select").close("label");
        for (String bound : List.of("from", "to")) {
            html.open("label").text(words.translate("chart." + bound) + " ");
            html.open("input", "type", "number", "name", bound, "step", "any").close("label");
        }
        html.element("button", words.translate("chart.whole"), "type", "button", "name", "whole");
        html.open("label").text(words.translate("chart.smoothing") + " ");
        html.open("input", "type", "range", "name", "smooth", "min", "0", "max", "0.99", "step", "0.01", "value", "0");
        html.close("label").open("label").open("input", "type", "checkbox", "name", "log");
        html.text(" " + words.translate("chart.log")).close("label").close("form");
        html.element("p", "", "id", "chart-status", "class", "note", "data-own", "");
    }

    private void panel(String name, String title, List<Run> runs) {
        JobView first = runs.get(0).job();
        boolean opensSamples = runs.size() == 1
                && name.equals(MetricNames.LOSS)
                && permissions.allows("GET", "/ui/runs/" + first.id() + "/samples");
        html.open("section", "id", "chart-" + name, "data-section", "", "class", "panel")
                .element("h2", title);
        html.open(
                "figure",
                "data-chart",
                name,
                "data-own",
                "",
                "data-samples",
                opensSamples ? "/ui/runs/" + first.id() + "/samples" : null);
        html.element("div", "", "class", "plot", "role", "img", "aria-label", title);
        html.element("div", "", "class", "readout", "aria-hidden", "true");
        html.element("figcaption", "", "class", "remark note").close("figure");
        if (opensSamples) {
            SamplesPage.form(html, words, first);
        }
        html.open("details", "id", "chart-" + name + "-table", "data-own", "");
        html.element("summary", words.translate("chart.table"));
        List<String> headings = List.of("#" + words.translate("col.step"), "#" + title, words.translate("col.job"));
        new Table(html, title, headings.subList(0, runs.size() == 1 ? 2 : 3), words.translate("chart.none")).end();
        html.close("details").close("section");
    }
}
