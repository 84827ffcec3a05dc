package org.steelworks.ops.cli.train;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.core.recipe.AutoKeys;
import org.steelworks.core.spec.RunKind;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.ops.cli.client.ApiClient;
import org.steelworks.ops.cli.client.ClusterOptions;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.TextChart;
import org.steelworks.ops.run.curves.LineChart;
import org.steelworks.ops.run.curves.MetricNames;
import org.steelworks.ops.run.curves.StepMetrics;
import org.steelworks.ops.run.curves.StepMetricsJson;
import org.steelworks.ops.run.history.Ranking;
import org.steelworks.ops.run.history.RunComparison;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel compare}: shows how training runs differ. */
@Command(
        name = "compare",
        description = {
            "Compare the curves, recipes and results of training runs.",
            "Shows the curves in one chart, the recipe keys that differ, the ranking, and the mean over"
                    + " seeds. For folders, it also shows the first step at which their ledgers differ. Failed and"
                    + " doubtful runs come last, and stay out of the means."
        },
        mixinStandardHelpOptions = true)
public final class CompareCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec;

    @Parameters(
            arity = "0..*",
            paramLabel = "RUN",
            description = "Run folders, or job IDs. The others are compared with the first.")
    private List<Path> arguments = new ArrayList<>();

    @Option(names = "--group", paramLabel = "NAME", description = "Compare the jobs of this sweep.")
    private String group;

    @Mixin
    private ClusterOptions cluster;

    @Option(
            names = "--metric",
            paramLabel = "M",
            description =
                    "The field of metrics.jsonl to plot and to rank by. By default, runs are ranked by their validation,"
                            + " and the plot has reward for GRPO runs, reward_accuracy for DPO runs,"
                            + " and otherwise loss.")
    private String requestedMetric;

    @Option(names = "--out", paramLabel = "FILE", description = "Also write the chart to this SVG file.")
    private Path svg;

    @Option(names = "--json", description = "Print JSON, without the chart.")
    private boolean json;

    @Override
    public Integer call() throws IOException {
        ComparedRuns compared = load();
        List<String> runs = compared.names();
        List<List<StepMetrics>> steps = compared.steps();
        List<String> names = MetricNames.ofAll(steps);
        String metric = chooseMetric(names);
        Ranking ranking = compared.rankBy(requestedMetric == null ? MetricNames.ranking(names) : metric);
        RankingReport report = new RankingReport(ranking, runs, compared.standings());
        List<LineChart.Curve> curves = ranking.order().stream()
                .limit(LineChart.MAX_CURVES)
                .sorted()
                .map(i -> new LineChart.Curve(
                        InputReport.escapeControlCharacters(runs.get(i)), StepMetrics.series(steps.get(i), metric)))
                .toList();
        Map<String, List<Double>> lastValues = new LinkedHashMap<>();
        names.forEach(name -> lastValues.put(
                name, steps.stream().map(run -> lastValue(run, name)).toList()));
        PrintWriter out = spec.commandLine().getOut();
        if (json) {
            ObjectNode result = json(runs, compared.comparison()).put("metric", metric);
            result.put("validation_rules_differ", compared.comparison().validationRulesDiffer());
            report.addTo(result);
            ObjectNode last = result.putObject("last");
            lastValues.forEach((name, values) -> values.forEach(last.putArray(name)::add));
            out.println(result.toPrettyString());
        } else {
            printLegend(out, metric, curves);
            boolean allCharted = curves.size() == runs.size();
            if (allCharted) {
                printDifferences(out, compared.comparison());
            } else {
                out.println("\nThe chart has the best " + curves.size() + " of " + runs.size() + " runs.\n");
            }
            TextChart.lines(curves).forEach(out::println);
            if (allCharted) {
                printLastValues(out, runs.size(), lastValues);
            }
            report.print(out);
        }
        compared.standings()
                .forEach(run -> run.warning().ifPresent(spec.commandLine().getErr()::println));
        if (compared.comparison().validationRulesDiffer()
                && steps.stream().filter(CompareCommand::isValidated).count() > 1) {
            spec.commandLine()
                    .getErr()
                    .println(
                            "warning: the runs used different validation rules (" + AutoKeys.VALIDATION_RULE
                                    + "), so their validation results are not comparable: pooled takes one mean over the held-out set,"
                                    + " spread averages over micro-batches in fine-tuning, and first scores the first samples with padding. Score the models on the same data with steel eval");
        }
        if (svg != null) {
            Files.writeString(svg, new LineChart(metric + " over steps", curves).standalone());
            spec.commandLine().getErr().println("wrote " + svg);
        }
        return 0;
    }

    private static boolean isValidated(List<StepMetrics> run) {
        return Stream.of(StepMetricsJson.VALIDATION_LOSS, StepMetricsJson.VALIDATION_REWARD)
                .anyMatch(metric -> lastValue(run, metric) != null);
    }

    private ComparedRuns load() throws IOException {
        if (group == null ? arguments.size() < 2 : !arguments.isEmpty()) {
            throw new CommandFailure(CommandFailure.USAGE, "give either at least two runs or --group NAME");
        }
        if (group == null
                && (arguments.stream().allMatch(Files::exists)
                        || !arguments.stream().allMatch(CompareCommand::isJobId))) {
            return ComparedRuns.ofFolders(arguments);
        }
        ApiClient client = cluster.client();
        return ComparedRuns.ofJobs(
                client,
                group != null
                        ? client.group(group)
                        : arguments.stream()
                                .map(id -> client.job(id.toString()))
                                .toList());
    }

    private static boolean isJobId(Path argument) {
        return Stream.of(RunKind.values()).anyMatch(kind -> argument.toString().matches(kind.key() + "-[0-9]{4,}"));
    }

    private String chooseMetric(List<String> names) {
        String metric = requestedMetric == null ? names.get(0) : requestedMetric.toLowerCase(Locale.ROOT);
        if (!names.contains(metric)) {
            String message = "--metric: no run has '" + InputReport.escapeControlCharacters(metric)
                    + "'; choose one of " + String.join(", ", names);
            // A run may not have reached its first step or validation yet.
            if (!MetricNames.isMain(metric)) {
                throw new CommandFailure(CommandFailure.USAGE, message);
            }
            spec.commandLine().getErr().println("warning: " + message);
        }
        return metric;
    }

    /** Returns null if the run lacks the metric, or if its last value is not finite. */
    private static Double lastValue(List<StepMetrics> run, String name) {
        return StepMetrics.last(run, name).map(LineChart.Point::value).orElse(null);
    }

    private static void printLastValues(PrintWriter out, int runs, Map<String, List<Double>> lastValues) {
        out.printf("%n%-20s", "Last value");
        IntStream.range(0, runs).forEach(i -> out.printf(" %12s", TextChart.letter(i)));
        out.println();
        lastValues.forEach((name, values) -> {
            out.printf("%-20s", name);
            values.forEach(value -> out.printf(
                    " %12s",
                    value == null
                            ? "–"
                            : String.format(Locale.ROOT, value == Math.rint(value) ? "%.0f" : "%.5g", value)));
            out.println();
        });
    }

    private static ObjectNode json(List<String> runs, RunComparison comparison) {
        ObjectNode result = JsonNodeFactory.instance.objectNode();
        runs.forEach(result.putArray("runs")::add);
        ObjectNode keys = result.putObject("keys");
        comparison.keys().forEach((key, values) -> values.forEach(keys.putArray(key)::add));
        ArrayNode ledgers = result.putArray("ledgers");
        for (int i = 1; i <= comparison.ledgers().size(); i++) {
            RunComparison.LedgerComparison ledger = comparison.ledgers().get(i - 1);
            ledgers.addObject()
                    .put("run", runs.get(i))
                    .put("equal_through", ledger.lastCommonStep())
                    .put("first_difference", ledger.diverged() ? (Long) (ledger.lastCommonStep() + 1) : null);
        }
        return result;
    }

    private static void printLegend(PrintWriter out, String metric, List<LineChart.Curve> curves) {
        for (int i = 0; i < curves.size(); i++) {
            List<LineChart.Point> points = curves.get(i).points();
            LineChart.Point last = points.isEmpty() ? null : points.get(points.size() - 1);
            out.println(TextChart.letter(i) + "  " + curves.get(i).title()
                    + (last == null
                            ? ""
                            : String.format(Locale.ROOT, ": %s %.5g at step %d", metric, last.value(), last.step())));
        }
    }

    private static void printDifferences(PrintWriter out, RunComparison comparison) {
        out.println(comparison.keys().isEmpty() ? "\nNo recipe key differs." : "");
        int width = comparison.keys().keySet().stream()
                .mapToInt(String::length)
                .max()
                .orElse(0);
        comparison
                .keys()
                .forEach((key, values) -> out.println(key
                        + " ".repeat(width - key.length())
                        + IntStream.range(0, values.size())
                                .mapToObj(i -> "  " + TextChart.letter(i) + ": "
                                        + InputReport.escapeControlCharacters(
                                                Objects.requireNonNullElse(values.get(i), "–")))
                                .collect(Collectors.joining())));
        out.println();
        for (int i = 1; i <= comparison.ledgers().size(); i++) {
            out.println("The ledgers of A and " + TextChart.letter(i) + " "
                    + describe(comparison.ledgers().get(i - 1)));
        }
        out.println();
    }

    private static String describe(RunComparison.LedgerComparison ledgers) {
        if (ledgers.diverged()) {
            return "first differ at step " + (ledgers.lastCommonStep() + 1) + ".";
        }
        return ledgers.lastCommonStep() == 0
                ? "cannot be compared, because at least one of them has no steps."
                : "are equal in all " + ledgers.lastCommonStep() + " steps that both have.";
    }
}
