package org.steelworks.ops.node.dashboard.experiment;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.admin.support.Redaction;
import org.steelworks.ops.node.access.Permissions;
import org.steelworks.ops.node.dashboard.page.JobFolder;
import org.steelworks.ops.node.dashboard.page.JobLinks;
import org.steelworks.ops.node.dashboard.page.Table;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.node.http.CurvesRoute;
import org.steelworks.ops.node.http.HistoryRoutes;
import org.steelworks.ops.node.http.RunCurves;
import org.steelworks.ops.run.curves.CurveAxis;
import org.steelworks.ops.run.curves.MetricNames;
import org.steelworks.ops.run.curves.MetricsIndex;
import org.steelworks.ops.run.curves.StepMetrics;
import org.steelworks.ops.run.history.RecipeLabels;
import org.steelworks.ops.run.scores.ScoreCurve;

/** Lays out the charts of one or several runs, and the controls of their view. {@code charts.js} fills them. */
public record ChartPanels(Html html, Words words, Permissions permissions) {
    /**
     * A run in the charts.
     *
     * @param latest the last value of each of its metrics
     * @param setting the recipe values that set it apart from the other runs
     * @param note what its entry in the legend adds
     * @param marks the steps at which it recovered from a failure
     */
    public record Run(
            JobView job,
            MetricsIndex index,
            StepMetrics latest,
            List<ScoreCurve> scores,
            String setting,
            String note,
            List<Long> marks) {
        /** Blocks on disk I/O. */
        public static Run of(JobView job, RunCurves curves) {
            List<ScoreCurve> scores = JobFolder.read(job, List.of(), dir -> CurvesRoute.scores(job));
            MetricsIndex index = curves.index(job);
            return new Run(job, index, index.latest(), scores, "", "", List.of());
        }

        public Run with(String newNote, List<Long> newMarks) {
            return new Run(job, index, latest, scores, setting, newNote, newMarks);
        }

        /** @param keys the recipe keys that differ, with each run's value */
        Run withSetting(Map<String, List<String>> keys, int run) {
            // Redact first, because a shortened secret is no longer recognized.
            Map<String, List<String>> shown = new LinkedHashMap<>();
            keys.forEach((key, values) -> shown.put(
                    key,
                    values.stream()
                            .map(value -> value == null ? null : Redaction.redact(value))
                            .toList()));
            return new Run(job, index, latest, scores, RecipeLabels.setting(shown, run), note, marks);
        }

        /** Returns the name of the run's validation metric, or empty if it has none. */
        public Optional<String> validation() {
            return latest.values().keySet().stream()
                    .filter(name -> MetricNames.isValidation(name) && MetricNames.isMain(name))
                    .findFirst();
        }
    }

    /** The main metrics are visible, and the others are in a collapsed section. */
    public void render(List<Run> runs) {
        legend(runs);
        controls();
        runs.stream().filter(run -> !run.index().omitted().isEmpty()).forEach(this::omittedMetrics);
        List<String> names = MetricNames.ofAll(runs.stream()
                .map(run -> run.latest().values().isEmpty() ? List.<StepMetrics>of() : List.of(run.latest()))
                .toList());
        Map<String, String> scores = new LinkedHashMap<>();
        runs.forEach(run -> run.scores()
                .forEach(score -> scores.put(
                        CurvesRoute.SCORE_PREFIX + score.task(),
                        words.translate("chart.score", score.task(), score.metric()))));
        // One run's validation is easy to read in the chart of its training. Those of several runs are not.
        Predicate<String> isMain =
                name -> MetricNames.isMain(name) && (runs.size() > 1 || !MetricNames.isValidation(name));
        html.open("div", "id", "charts", "class", "charts");
        names.stream().filter(isMain).forEach(name -> panel(name, words.metric(name), runs));
        scores.forEach((name, title) -> panel(name, title, runs));
        html.close("div");
        List<String> others = names.stream().filter(isMain.negate()).toList();
        if (!others.isEmpty()) {
            html.open("details", "id", "more-metrics").element("summary", words.translate("chart.more", others.size()));
            html.open("div", "class", "charts");
            others.forEach(name -> panel(name, words.metric(name), runs));
            html.close("div").close("details");
        }
    }

    private void omittedMetrics(Run run) {
        String text = words.translate(
                "chart.omitted", run.job().id(), String.join(", ", run.index().omitted()));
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
                    (job.id() + " " + run.setting()).strip()
                            + (job.isDoubtful() ? " (" + words.translate("trust.doubtful") + ")" : ""),
                    "data-version",
                    Integer.toString(
                            Objects.hash(run.latest(), run.scores(), job.isDoubtful(), run.setting(), marks, i)),
                    "data-doubtful",
                    job.isDoubtful() ? "" : null,
                    "data-marks",
                    marks.isEmpty() ? null : marks);
            html.raw(swatch(job, i)).element("a", JobLinks.label(job), "href", "/ui/runs/" + job.id());
            html.element("code", run.setting(), "class", "setting").raw(words.doubtBadge(job));
            html.element("span", run.note(), "class", "note");
            if (runs.size() > 1) {
                legendButtons(job);
            }
            html.close("li");
        }
        html.close("ul").close("section");
    }

    /** The script owns the state of these buttons. Each is named like its parameter in the address. */
    private void legendButtons(JobView job) {
        html.open(
                "span",
                "class",
                "toggles",
                "data-own",
                "",
                "role",
                "group",
                "aria-label",
                job.id().value());
        for (String name : List.of("highlight", "hide")) {
            html.element(
                    "button",
                    words.translate("chart." + name),
                    "type",
                    "button",
                    "name",
                    name,
                    "aria-pressed",
                    "false");
        }
        html.close("span");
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
        for (String key : List.of(
                "none",
                "step",
                "smoothed",
                "coarse",
                "exact",
                "failed",
                "not_finite",
                "not_positive",
                "sparse",
                "all_hidden",
                "validation")) {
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
                && permissions.allows("GET", HistoryRoutes.samplesPath(first));
        html.open("section", "id", "chart-" + name, "data-section", "", "class", "panel")
                .element("h2", title);
        String validation = MetricNames.validationOf(name);
        boolean shared = runs.stream().anyMatch(run -> run.latest().has(validation));
        if (shared) {
            html.open("p", "class", "lines note" + (runs.size() == 1 ? " single" : ""));
            html.element("span", words.translate("chart.training"), "class", "training");
            html.element("span", words.translate("chart.validation"), "class", "validation")
                    .close("p");
        }
        html.open(
                "figure",
                "data-chart",
                name,
                "data-validation",
                shared ? validation : null,
                "data-sparse",
                MetricNames.isValidation(name) || name.startsWith(CurvesRoute.SCORE_PREFIX) ? "" : null,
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
