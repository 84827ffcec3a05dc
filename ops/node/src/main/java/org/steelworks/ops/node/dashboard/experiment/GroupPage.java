package org.steelworks.ops.node.dashboard.experiment;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.halving.HalvingRule;
import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobView;
import org.steelworks.core.job.LeadingMetric;
import org.steelworks.ops.admin.support.Redaction;
import org.steelworks.ops.node.dashboard.page.JobLinks;
import org.steelworks.ops.node.dashboard.page.Language;
import org.steelworks.ops.node.dashboard.page.Page;
import org.steelworks.ops.node.dashboard.page.PageLayout;
import org.steelworks.ops.node.dashboard.page.PageRequest;
import org.steelworks.ops.node.dashboard.page.Sections;
import org.steelworks.ops.node.dashboard.page.Table;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.node.http.RunCurves;
import org.steelworks.ops.run.curves.LineChart;
import org.steelworks.ops.run.curves.MetricNames;
import org.steelworks.ops.run.history.Ranking;
import org.steelworks.ops.run.history.RecipeColumns;

/** Renders a group of jobs: a sortable table, the means over seeds, and the charts of its best runs. */
public record GroupPage(Words words, List<JobView> jobs, Ranking ranking, PageRequest request) {

    /** @param text a job's cell for sorting, by the job's index; null if it has none */
    private record Column(String key, String heading, IntFunction<String> text, IntFunction<String> html) {}

    public static String render(
            Language language,
            List<JobView> jobs,
            List<Map<String, String>> recipes,
            RunCurves curves,
            PageRequest request) {
        String metric = MetricNames.ranking(Stream.concat(
                        jobs.stream().flatMap(GroupPage::figures).map(LeadingMetric::name), Stream.of(MetricNames.LOSS))
                .toList());
        List<LineChart.Point> last =
                jobs.stream().map(job -> lastPoint(job, metric)).toList();
        GroupPage page = new GroupPage(
                new Words(language),
                jobs,
                new Ranking(
                        metric,
                        last,
                        RecipeColumns.differing(recipes),
                        Ranking.unrankedOf(jobs),
                        jobs.stream()
                                .map(job -> HalvingRule.droppedIn(job.cause()))
                                .toList()),
                request);
        String title = page.words.translate("group.heading", jobs.get(0).group());
        return new PageLayout(language, JobLinks.groupPath(jobs.get(0))).withCharts(title, html -> {
            html.element("h1", title);
            page.table(html);
            page.means(html);
            page.charts(html, curves);
        });
    }

    private static Stream<LeadingMetric> figures(JobView job) {
        return Stream.of(
                        job.results().validation(),
                        job.leading(),
                        job.loss() == null ? null : new LeadingMetric(MetricNames.LOSS, job.loss()))
                .filter(Objects::nonNull);
    }

    private static LineChart.@Nullable Point lastPoint(JobView job, String metric) {
        Double value = value(job, metric);
        return value == null ? null : new LineChart.Point(job.step(), value);
    }

    private static @Nullable Double value(JobView job, String metric) {
        return figures(job)
                .filter(figure -> figure.name().equals(metric))
                .map(LeadingMetric::value)
                .filter(Double::isFinite)
                .findFirst()
                .orElse(null);
    }

    /** The charted jobs stay in submission order, so that their colours change as little as possible. */
    private List<JobView> charted() {
        return ranking.order().stream()
                .limit(LineChart.MAX_CURVES)
                .sorted()
                .map(jobs::get)
                .toList();
    }

    private void charts(Html html, RunCurves curves) {
        List<JobView> charted = charted();
        if (charted.size() < jobs.size()) {
            html.element("p", words.translate("group.best", charted.size()), "id", "best", "class", "note");
        }
        new ChartPanels(html, words, request.permissions())
                .render(charted.stream()
                        .map(job -> ChartPanels.Run.of(job, curves).withSetting(ranking.keys(), jobs.indexOf(job)))
                        .toList());
    }

    private List<Column> columns() {
        List<JobView> charted = charted();
        List<Column> columns = new ArrayList<>();
        columns.add(new Column(
                "id",
                words.translate("col.job"),
                Integer::toString,
                i -> jobCell(jobs.get(i), charted.indexOf(jobs.get(i)))));
        columns.add(new Column(
                "state", words.translate("col.state"), i -> jobs.get(i).state().name(), i -> words.badge(jobs.get(i))));
        if (jobs.stream().anyMatch(job -> HalvingRule.droppedIn(job.cause()) != null)) {
            columns.add(new Column(
                    "dropped",
                    words.translate("group.dropped"),
                    i -> Objects.toString(HalvingRule.droppedIn(jobs.get(i).cause()), null),
                    i -> droppedCell(jobs.get(i))));
        }
        ranking.keys()
                .forEach((key, values) -> columns.add(new Column(key, key, values::get, i -> code(values.get(i)))));
        columns.add(new Column(
                "step",
                "#" + words.translate("col.step"),
                i -> Long.toString(jobs.get(i).step()),
                i -> "#" + Words.count(jobs.get(i).step())));
        jobs.stream()
                .flatMap(GroupPage::figures)
                .map(LeadingMetric::name)
                .distinct()
                .forEach(metric -> columns.add(new Column(
                        metric,
                        "#" + words.metric(metric),
                        i -> Objects.toString(value(jobs.get(i), metric), null),
                        i -> "#" + Words.number(value(jobs.get(i), metric), 4))));
        return columns;
    }

    private static String jobCell(JobView job, int series) {
        Html cell = new Html();
        if (series >= 0) {
            cell.raw(ChartPanels.swatch(job, series));
        }
        return cell.element("a", job.id().value(), "href", "/ui/runs/" + job.id())
                .toString();
    }

    private String droppedCell(JobView job) {
        Integer round = HalvingRule.droppedIn(job.cause());
        return round == null ? "–" : Sections.text(words.translate("group.round", round, Words.count(job.step())));
    }

    private static String code(String value) {
        return value == null
                ? "–"
                : new Html().element("code", Redaction.redact(value)).toString();
    }

    private void table(Html html) {
        List<Column> columns = columns();
        String sort = request.query()
                .getOrDefault(
                        Sections.SORT, (MetricNames.higherIsBetter(ranking.metric()) ? "-" : "") + ranking.metric());
        boolean descending = sort.startsWith("-");
        List<Integer> order = new ArrayList<>(ranking.order());
        Sections sections = new Sections(html, words);
        sections.open("group", words.translate("group.title"));
        Map<String, String> headings = new LinkedHashMap<>();
        for (Column column : columns) {
            headings.put(column.key(), column.heading().replace("#", ""));
            if (column.key().equals(sort.substring(descending ? 1 : 0))) {
                order.sort(Comparator.comparing(column.text()::apply, RecipeColumns.order(descending)));
            }
        }
        sections.sortLinks(headings, sort, "group", request);
        // Only the order of a metric is a ranking.
        if (jobs.stream()
                .flatMap(GroupPage::figures)
                .map(LeadingMetric::name)
                .anyMatch(sort.substring(descending ? 1 : 0)::equals)) {
            order.sort(ranking.byStanding());
        }
        if (!ranking.unranked().isEmpty()) {
            html.element(
                    "p", words.translate("group.unranked", ranking.unranked().size()), "class", "note");
        }
        Table table = new Table(
                        html,
                        words.translate("group.title"),
                        columns.stream().map(Column::heading).toList(),
                        "")
                .labelled();
        Page<Integer> page = Page.of(order, request.page(Sections.PAGE), Page.ROWS);
        page.rows()
                .forEach(i -> table.row(
                        jobs.get(i).id().value(),
                        columns.stream().map(column -> column.html().apply(i)).toArray(String[]::new)));
        table.end();
        sections.renderPagination(page, Sections.PAGE, "group", request);
        html.close("section");
    }

    private void means(Html html) {
        if (!ranking.keys().containsKey("train.seed")) {
            return;
        }
        String title = words.translate("group.means", words.metric(ranking.metric()));
        new Sections(html, words).open("means", title);
        Table table = new Table(
                        html,
                        title,
                        Stream.concat(
                                        Stream.of(words.translate("group.setting")),
                                        Stream.of("group.mean", "group.spread", "group.seeds", "col.step")
                                                .map(key -> "#" + words.translate(key)))
                                .toList(),
                        words.translate("group.none"))
                .labelled();
        for (Ranking.Mean mean : ranking.means()) {
            String setting =
                    mean.setting().entrySet().stream().map(Object::toString).collect(Collectors.joining(" "));
            table.row(
                    setting,
                    code(setting.isEmpty() ? jobs.get(0).group() : setting),
                    "#" + Words.number(mean.mean(), 4),
                    "#" + Words.number(mean.spread(), 4),
                    "#" + mean.seeds(),
                    "#" + Words.count(mean.step()));
        }
        table.end();
        html.close("section");
    }
}
