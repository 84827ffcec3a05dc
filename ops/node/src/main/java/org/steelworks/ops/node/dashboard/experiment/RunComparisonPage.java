package org.steelworks.ops.node.dashboard.experiment;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.admin.support.Redaction;
import org.steelworks.ops.node.access.Permissions;
import org.steelworks.ops.node.dashboard.page.Language;
import org.steelworks.ops.node.dashboard.page.PageLayout;
import org.steelworks.ops.node.dashboard.page.Sections;
import org.steelworks.ops.node.dashboard.page.Table;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.node.http.RunCurves;
import org.steelworks.ops.run.history.RunComparison;

/**
 * Renders the page that compares training runs: their overlaid metric curves, the first step at which their ledgers
 * diverge, and their recipe differences.
 */
public record RunComparisonPage(Html html, Words words, List<JobView> jobs) {

    /** The query parameter with the IDs of the other jobs, separated by commas. */
    public static final String WITH_PARAMETER = "with";

    static String path(JobView job, List<JobView> others) {
        return "/ui/runs/" + job.id() + "/compare?" + WITH_PARAMETER + "="
                + others.stream().map(other -> other.id().value()).collect(Collectors.joining(","));
    }

    /** Blocks on disk I/O. */
    public static String render(
            Language language, List<JobView> jobs, RunCurves curves, RunComparison comparison, ForkTree forkTree) {
        Words words = new Words(language);
        String title = words.translate("runs.title");
        return new PageLayout(language, path(jobs.get(0), jobs.subList(1, jobs.size()))).withCharts(title, html -> {
            RunComparisonPage page = new RunComparisonPage(html, words, jobs);
            html.element("h1", title);
            page.renderCharts(curves, comparison);
            page.renderRecipeDiff(comparison);
            if (!forkTree.children().isEmpty()) {
                new Sections(html, words).open("forks", words.translate("forks.title"));
                new ForksSection(html, words).tree(jobs.get(0), forkTree);
                html.close("section");
            }
        });
    }

    private void renderCharts(RunCurves curves, RunComparison comparison) {
        new ChartPanels(html, words, Permissions.NONE)
                .render(IntStream.range(0, jobs.size())
                        .mapToObj(i -> ChartPanels.Run.of(jobs.get(i), curves)
                                .withSetting(comparison.keys(), i)
                                .with(i == 0 ? "" : note(comparison.ledgers().get(i - 1)), List.of()))
                        .toList());
    }

    private String note(RunComparison.LedgerComparison ledgers) {
        String first = jobs.get(0).id().value();
        if (ledgers.diverged()) {
            return words.translate("runs.parted", first, Words.count(ledgers.lastCommonStep() + 1));
        }
        return ledgers.lastCommonStep() == 0
                ? words.translate("runs.no_steps", first)
                : words.translate("runs.equal", first, Words.count(ledgers.lastCommonStep()));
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
                                .map(text -> new Html()
                                        .element("code", Redaction.redact(text))
                                        .toString())
                                .toArray(String[]::new)));
        table.end();
        html.close("section");
    }
}
