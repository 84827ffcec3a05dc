package org.steelworks.ops.cli.train;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.TextChart;
import org.steelworks.ops.run.curves.LineChart;
import org.steelworks.ops.run.curves.Metric;
import org.steelworks.ops.run.curves.MetricsHistory;
import org.steelworks.ops.run.history.RunComparison;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel compare}: shows how training runs differ. */
@Command(
        name = "compare",
        description =
                "Compare training runs: the recipe keys that differ, the first step at which their ledgers differ, and"
                        + " their curves in one chart.",
        mixinStandardHelpOptions = true)
public final class CompareCommand implements Callable<Integer> {

    @Spec
    private CommandSpec spec;

    @Parameters(
            arity = "2..*",
            paramLabel = "RUN",
            description = "Run folders. The others are compared with the first.")
    private List<Path> runs;

    @Option(
            names = "--metric",
            paramLabel = "M",
            description = "The curve to plot: loss (the default), validation_loss, grad_norm or lr.")
    private Metric metric = Metric.LOSS;

    @Option(names = "--out", paramLabel = "FILE", description = "Also write the chart to this SVG file.")
    private Path svg;

    @Option(names = "--json", description = "Print JSON, without the chart.")
    private boolean json;

    @Override
    public Integer call() throws IOException {
        if (runs.size() > LineChart.MAX_CURVES) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    runs.size() + " runs do not fit into one chart: compare at most " + LineChart.MAX_CURVES);
        }
        RunComparison comparison = RunComparison.of(
                runs.stream().map(run -> run.toAbsolutePath().normalize()).toList());
        List<LineChart.Curve> curves = new ArrayList<>();
        for (Path run : runs) {
            MetricsHistory history = new MetricsHistory(run.resolve("metrics.jsonl"));
            history.refresh();
            curves.add(metric.curve(InputReport.escapeControlCharacters(run.toString()), history.points()));
        }
        PrintWriter out = spec.commandLine().getOut();
        if (json) {
            out.println(json(comparison).toPrettyString());
        } else {
            print(out, comparison, curves);
        }
        if (svg != null) {
            Files.writeString(svg, new LineChart(metric.key() + " over steps", curves, List.of()).standalone());
            spec.commandLine().getErr().println("wrote " + svg);
        }
        return 0;
    }

    private ObjectNode json(RunComparison comparison) {
        ObjectNode result = JsonNodeFactory.instance.objectNode();
        runs.stream().map(Path::toString).forEach(result.putArray("runs")::add);
        ObjectNode keys = result.putObject("keys");
        comparison.keys().forEach((key, values) -> values.forEach(keys.putArray(key)::add));
        ArrayNode ledgers = result.putArray("ledgers");
        for (int i = 1; i < runs.size(); i++) {
            RunComparison.LedgerComparison ledger = comparison.ledgers().get(i - 1);
            ledgers.addObject()
                    .put("run", runs.get(i).toString())
                    .put("equal_through", ledger.lastCommonStep())
                    .put("first_difference", ledger.diverged() ? (Long) (ledger.lastCommonStep() + 1) : null);
        }
        return result;
    }

    private void print(PrintWriter out, RunComparison comparison, List<LineChart.Curve> curves) {
        for (int i = 0; i < runs.size(); i++) {
            List<LineChart.Point> points = curves.get(i).points();
            LineChart.Point last = points.isEmpty() ? null : points.get(points.size() - 1);
            out.println(TextChart.letter(i) + "  " + curves.get(i).title()
                    + (last == null
                            ? ""
                            : String.format(
                                    Locale.ROOT, ": %s %.5g at step %d", metric.key(), last.value(), last.step())));
        }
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
        for (int i = 1; i < runs.size(); i++) {
            RunComparison.LedgerComparison ledger = comparison.ledgers().get(i - 1);
            out.println("The ledgers of A and " + TextChart.letter(i)
                    + (ledger.diverged()
                            ? " first differ at step " + (ledger.lastCommonStep() + 1) + "."
                            : " are equal in all " + ledger.lastCommonStep() + " steps that both have."));
        }
        out.println();
        TextChart.lines(curves).forEach(out::println);
    }
}
