package org.steelworks.ops.node.dashboard;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.run.curves.LineChart;
import org.steelworks.ops.run.curves.MetricNames;
import org.steelworks.ops.run.curves.StepMetrics;
import org.steelworks.ops.run.history.RunComparison;

/**
 * Renders the page that compares training runs: their overlaid metric curves, the first step at which their ledgers
 * diverge, and their recipe differences.
 */
record RunComparisonPage(Html html, Words words, List<JobView> jobs) {

    /** The query parameter with the IDs of the other jobs, separated by commas. */
    static final String WITH_PARAMETER = "with";

    static String path(JobView job, List<JobView> others) {
        return "/ui/runs/" + job.id() + "/compare?" + WITH_PARAMETER + "="
                + others.stream().map(other -> other.id().value()).collect(Collectors.joining(","));
    }

    static String label(JobView job) {
        return job.name().equals(job.id().value()) ? job.name() : job.id() + " · " + job.name();
    }

    /** @param points the step metrics of each job */
    static String render(
            Language language,
            List<JobView> jobs,
            List<List<StepMetrics>> points,
            RunComparison comparison,
            ForkTree forkTree) {
        Words words = new Words(language);
        String title = words.translate("runs.title");
        return new PageLayout(language, path(jobs.get(0), jobs.subList(1, jobs.size()))).live(title, html -> {
            RunComparisonPage page = new RunComparisonPage(html, words, jobs);
            html.element("h1", title);
            page.renderLegend(comparison);
            page.renderCharts(points);
            page.renderRecipeDiff(comparison);
            if (!forkTree.children().isEmpty()) {
                new Sections(html, words).open("forks", words.translate("forks.title"));
                new ForksSection(html, words).tree(jobs.get(0), forkTree);
                html.close("section");
            }
        });
    }

    private void renderLegend(RunComparison comparison) {
        html.open("section", "id", "legend", "data-section", "").open("ul", "class", "panel legend");
        for (int i = 0; i < jobs.size(); i++) {
            html.open("li").element("span", "", "class", "swatch series-" + i, "aria-hidden", "true");
            html.element(
                    "a", label(jobs.get(i)), "href", "/ui/runs/" + jobs.get(i).id());
            html.raw(words.doubtBadge(jobs.get(i)));
            if (i > 0) {
                RunComparison.LedgerComparison ledgers = comparison.ledgers().get(i - 1);
                String first = jobs.get(0).id().value();
                html.element(
                        "span",
                        ledgers.diverged()
                                ? words.translate("runs.parted", first, Words.count(ledgers.lastCommonStep() + 1))
                                : words.translate("runs.equal", first, Words.count(ledgers.lastCommonStep())),
                        "class",
                        "note");
            }
            html.close("li");
        }
        html.close("ul").close("section");
    }

    private void renderCharts(List<List<StepMetrics>> points) {
        new MetricCharts(html, words).render(MetricNames.ofAll(points), name -> renderChart(name, points), () -> {});
    }

    private void renderChart(String name, List<List<StepMetrics>> points) {
        List<LineChart.Curve> curves = IntStream.range(0, jobs.size())
                .mapToObj(i -> MetricCharts.curve(label(jobs.get(i)), points.get(i), name))
                .toList();
        if (curves.stream().anyMatch(curve -> !curve.points().isEmpty())) {
            html.open("section", "id", "chart-" + name, "data-section", "", "class", "panel");
            html.element("h2", words.metric(name)).open("figure");
            html.raw(new LineChart(words.metric(name), curves, List.of()).svg());
            html.close("figure").close("section");
        }
    }

    private void renderRecipeDiff(RunComparison comparison) {
        new Sections(html, words).open("keys", words.translate("runs.keys"));
        List<String> headings = new ArrayList<>(List.of(words.translate("runs.key")));
        jobs.forEach(job -> headings.add(job.id().value()));
        Table table =
                new Table(html, words.translate("runs.keys"), headings, words.translate("runs.keys.none")).labelled();
        comparison
                .keys()
                .forEach((key, values) -> table.row(
                        key,
                        Stream.concat(
                                        Stream.of(key),
                                        values.stream().map(value -> Objects.requireNonNullElse(value, "–")))
                                .map(text -> new Html().element("code", text).toString())
                                .toArray(String[]::new)));
        table.end();
        html.close("section");
    }
}
