package org.steelworks.data.clean.flow;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.steelworks.core.html.Html;
import org.steelworks.data.clean.Filter;
import org.steelworks.data.clean.Operator;
import org.steelworks.data.clean.OperatorRecipe;
import org.steelworks.data.clean.StatisticRange;
import org.steelworks.data.clean.contamination.BenchmarkHits;
import org.steelworks.data.clean.evidence.BoundaryExample;
import org.steelworks.data.clean.evidence.DropExample;
import org.steelworks.data.clean.evidence.DuplicatePair;
import org.steelworks.data.clean.evidence.Evidence;
import org.steelworks.data.clean.evidence.OperatorEvidence;
import org.steelworks.data.read.unit.OperatorTally;
import org.steelworks.data.read.unit.UnitTally;

/** Renders the report as a self-contained HTML page. It omits timings, so it depends only on the inputs and rules. */
final class ReportPage {
    private static final int MAX_LABELS = 30;

    private final Html page = new Html();

    /** One input set. */
    record SetSection(PrepareReport.SetReport report, OperatorRecipe recipe, Evidence evidence) {}

    /**
     * Totals over all input sets.
     *
     * @param notes notes on the input files, one sentence each
     */
    record Totals(
            UnitTally total,
            List<PrepareReport.Cause> quarantine,
            List<String> notes,
            List<BenchmarkHits> benchmarks) {}

    private ReportPage() {}

    static String of(List<SetSection> parts, Totals totals) {
        ReportPage report = new ReportPage();
        report.write(parts, totals);
        return report.page.toString();
    }

    private void write(List<SetSection> parts, Totals totals) {
        page.add("<!doctype html><html lang=en><meta charset=utf-8>");
        page.add("<meta name=viewport content='width=device-width,initial-scale=1'>");
        page.add("<title>Cleaning report</title><style>");
        page.add(style());
        page.add("</style><h1>Cleaning report</h1>");
        writeSummary(totals.total(), parts);
        writeBenchmarks(totals.benchmarks());
        writeInputProblems(totals);
        if (parts.size() > 1) {
            page.add("<div class=wide><table><tr><th>input<th class=n>documents<th class=n>kept");
            parts.forEach(part -> page.add(
                    "<tr><td><a href='#%s'>%s</a><td class=n>%,d<td class=n>%,d",
                    part.report.name(),
                    part.report.name(),
                    part.report.tally().documents(),
                    part.report.tally().kept()));
            page.add("</table></div>");
        }
        parts.forEach(this::part);
        page.add("</html>\n");
    }

    private static String style() {
        try (InputStream css = ReportPage.class.getResourceAsStream("/report/report.css")) {
            return new String(css.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Writes how many documents were kept and which operators dropped the rest. */
    private void writeSummary(UnitTally total, List<SetSection> parts) {
        page.add(
                "<p class=lead><b>%,d of %,d</b> documents were kept%s.",
                total.kept(),
                total.documents(),
                total.documents() == 0
                        ? ""
                        : String.format(Locale.ROOT, " (%s)", formatPercent(total.kept(), total.documents())));
        Map<String, Long> dropped = new LinkedHashMap<>();
        parts.stream()
                .flatMap(part -> part.report.tally().operators().stream())
                .filter(operator -> operator.in() > operator.out())
                .forEach(operator -> dropped.merge(operator.name(), operator.in() - operator.out(), Long::sum));
        if (!dropped.isEmpty()) {
            List<String> causes = dropped.entrySet().stream()
                    .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                    .map(cause -> String.format(Locale.ROOT, "%s dropped %,d", cause.getKey(), cause.getValue()))
                    .toList();
            page.add(" " + String.join(", ", causes) + ".");
        }
        page.add("</p>");
    }

    private static String formatPercent(long part, long whole) {
        return String.format(Locale.ROOT, "%.1f %%", 100.0 * part / whole);
    }

    private void writeBenchmarks(List<BenchmarkHits> benchmarks) {
        if (benchmarks.isEmpty()) {
            return;
        }
        page.add("<h2>Benchmarks</h2><div class=wide><table><tr><th>benchmark<th class=n>questions"
                + "<th class=n>too short or common<th class=n>documents dropped");
        benchmarks.forEach(hits -> page.add(
                "<tr><td>%s<td class=n>%,d<td class=n>%,d<td class=n>%,d",
                Html.escaped(hits.name()), hits.questions(), hits.ignored(), hits.documents()));
        page.add("</table></div>");
    }

    private void writeInputProblems(Totals totals) {
        if (!totals.notes().isEmpty()) {
            page.add("<h2>Files</h2><ul>");
            totals.notes().forEach(note -> page.add("<li>" + Html.escaped(note)));
            page.add("</ul>");
        }
        if (!totals.total().skipped().isEmpty()) {
            page.add("<h2>Skipped by the input format</h2><ul>");
            totals.total().skipped().forEach((reason, count) -> page.add("<li>%s: %,d", Html.escaped(reason), count));
            page.add("</ul>");
        }
        if (!totals.total().leftOut().isEmpty()) {
            page.add("<h2>Fields that the format's rule leaves out of documents</h2><ul>");
            totals.total().leftOut().forEach((field, count) -> page.add("<li>%s: %,d", Html.escaped(field), count));
            page.add("</ul>");
        }
        if (totals.quarantine().isEmpty()) {
            return;
        }
        page.add(
                "<h2>In quarantine</h2><p>%,d records could not be read. <a href='quarantine.jsonl'>quarantine.jsonl</a> has"
                        + " each with its file, line and cause.</p>",
                totals.total().quarantined());
        page.add("<div class=wide><table><tr><th class=n>records<th>cause<th>the first");
        totals.quarantine()
                .forEach(cause -> page.add(
                        "<tr><td class=n>%,d<td>%s<td><span class=muted>%s, line %,d of quarantine.jsonl</span><pre>%s</pre>",
                        cause.count(),
                        Html.escaped(cause.reason()),
                        Html.escaped(cause.source()),
                        cause.line(),
                        Html.escaped(cause.excerpt())));
        page.add("</table></div>");
    }

    private void part(SetSection part) {
        UnitTally tally = part.report.tally();
        page.add("<h2 id='" + part.report.name() + "'>" + part.report.name() + "</h2>");
        page.add(
                "<p class=muted>%,d %s, %,d bytes, cleaned by %s: %,d of %,d documents kept.</p>",
                part.report.files(),
                part.report.files() == 1 ? "file" : "files",
                part.report.bytes(),
                Html.escaped(part.recipe.name()),
                tally.kept(),
                tally.documents());
        page.add(
                "<div class=wide><table><tr><th>operator<th class=n>in<th class=n>changed<th class=n>dropped<th class=n>share");
        for (OperatorTally operator : tally.operators()) {
            long dropped = operator.in() - operator.out();
            page.add(
                    "<tr><td>%s<td class=n>%,d<td class=n>%,d<td class=n>%,d<td class=n>%s",
                    operator.name(),
                    operator.in(),
                    operator.changed(),
                    dropped,
                    dropped == 0 ? "" : formatPercent(dropped, operator.in()));
        }
        page.add("</table></div>");
        for (int i = 0; i < part.recipe.operators().size(); i++) {
            operator(part.recipe.operators().get(i), part.evidence.operators().get(i), part.report.duplicates(i));
        }
    }

    private void operator(Operator operator, OperatorEvidence evidence, List<DuplicatePair> duplicates) {
        if (evidence.examples().isEmpty() && evidence.bins().isEmpty() && duplicates.isEmpty()) {
            return;
        }
        page.add("<h3>" + operator.name() + "</h3>");
        if (operator instanceof Filter filter && !evidence.bins().isEmpty()) {
            StatisticRange range = filter.range();
            page.add("<p class=muted>Keeps documents whose " + range.statistic() + " is " + describeRange(range)
                    + ".</p>");
            Histogram.draw(evidence.bins(), range, page);
            writeLabels(evidence.labels());
            writeBoundaryExamples(
                    "around " + range.minName() + " " + Histogram.formatNumber(range.min()), evidence.low());
            writeBoundaryExamples(
                    "around " + range.maxName() + " " + Histogram.formatNumber(range.max()), evidence.high());
        }
        if (!evidence.examples().isEmpty()) {
            int count = evidence.examples().size();
            page.add("<details><summary>%d %s</summary>", count, count == 1 ? "example" : "examples");
            evidence.examples().forEach(this::example);
            page.add("</details>");
        }
        if (!duplicates.isEmpty()) {
            page.add(
                    "<details><summary>%d %s</summary>",
                    duplicates.size(), duplicates.size() == 1 ? "duplicate" : "duplicates");
            duplicates.forEach(this::writeDuplicate);
            page.add("</details>");
        }
    }

    private static String describeRange(StatisticRange range) {
        boolean hasMinimum = range.min() > -Histogram.NO_BOUND;
        if (range.max() >= Histogram.NO_BOUND) {
            return hasMinimum ? "at least " + Histogram.formatNumber(range.min()) : "any";
        }
        return hasMinimum
                ? "from " + Histogram.formatNumber(range.min()) + " to " + Histogram.formatNumber(range.max())
                : "at most " + Histogram.formatNumber(range.max());
    }

    private void writeDuplicate(DuplicatePair pair) {
        page.add("<div class=example>" + side("dropped", pair.dropped(), " class=gone")
                + side("kept instead", pair.kept(), "") + "</div>");
    }

    private static String side(String label, DuplicatePair.Side side, String cssAttribute) {
        return "<div class=muted>" + label + ": " + Html.escaped(side.set()) + ", "
                + location(side.source(), side.index()) + "</div><pre" + cssAttribute + ">" + Html.escaped(side.text())
                + "</pre>";
    }

    /** Lists a filter's most frequent labels. */
    private void writeLabels(Map<String, Long> counts) {
        if (counts.isEmpty()) {
            return;
        }
        page.add("<table>");
        counts.entrySet().stream()
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed().thenComparing(Map.Entry.comparingByKey()))
                .limit(MAX_LABELS)
                .forEach(label -> page.add(
                        "<tr><td>%s<td class=n>%,d",
                        label.getKey().isEmpty() ? "nothing" : Html.escaped(label.getKey()), label.getValue()));
        page.add("</table>");
        if (counts.size() > MAX_LABELS) {
            page.add("<p class=muted>and %,d more</p>", counts.size() - MAX_LABELS);
        }
    }

    private void example(DropExample example) {
        page.add("<div class=example><div class=muted>" + location(example.source(), example.index()) + "</div>");
        if (example.after() == null) {
            page.add("<pre class=gone>" + Html.escaped(example.before()) + "</pre></div>");
        } else {
            page.add("<pre>" + HtmlDiff.before(example.before(), example.after()) + "</pre><pre>"
                    + HtmlDiff.after(example.before(), example.after()) + "</pre></div>");
        }
    }

    private void writeBoundaryExamples(String title, List<BoundaryExample> texts) {
        if (texts.isEmpty()) {
            return;
        }
        page.add("<details><summary>texts " + title + "</summary>");
        for (BoundaryExample text : texts) {
            page.add("<div class=example><div class=muted>" + Histogram.formatNumber(text.value()) + ", "
                    + (text.kept() ? "kept" : "<span class=gone>dropped</span>") + "; "
                    + location(text.source(), text.index()) + "</div><pre>" + Html.escaped(text.text())
                    + "</pre></div>");
        }
        page.add("</details>");
    }

    /** Formats a document's location, converting its 0-based index to a 1-based number. */
    private static String location(String source, long index) {
        return String.format(Locale.ROOT, "%s, document %,d", Html.escaped(source), index + 1);
    }
}
