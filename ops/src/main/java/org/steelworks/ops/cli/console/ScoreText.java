package org.steelworks.ops.cli.console;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.Map;
import org.steelworks.eval.score.ScoreReport;
import org.steelworks.eval.score.TaskScore;

/** Prints a model's scores as a table or as JSON. */
public final class ScoreText {
    private ScoreText() {}

    public static void print(PrintWriter stdout, ScoreReport report, boolean asJson) {
        if (asJson) {
            ObjectNode node = JsonNodeFactory.instance.objectNode();
            node.put("model", report.model());
            ObjectNode scores = node.putObject("scores");
            report.groups().forEach(group -> put(scores.putObject(group.name()), group.metrics()));
            report.tasks().forEach(task -> put(scores.putObject(task.name()), task.metrics()));
            node.put("results", report.results().toString());
            stdout.println(node.toPrettyString());
            return;
        }
        for (TaskScore.Group group : report.groups()) {
            row(stdout, group.name(), "", group.metrics(), group.coverage());
        }
        for (TaskScore task : report.tasks()) {
            row(stdout, task.name(), task.samples() + " samples", task.metrics(), "");
        }
    }

    private static void put(ObjectNode node, Map<String, Double> metrics) {
        metrics.forEach((name, value) -> {
            if (Double.isFinite(value)) {
                node.put(name, value);
            } else {
                node.putNull(name);
            }
        });
    }

    /** Prints one row. The note comes last, because scripts find the score by its column. */
    private static void row(PrintWriter out, String name, String samples, Map<String, Double> metrics, String note) {
        StringBuilder text = new StringBuilder();
        metrics.forEach((metric, value) -> {
            if (!metric.endsWith("_stderr")) {
                Double error = metrics.get(metric + "_stderr");
                text.append(String.format(Locale.ROOT, "  %s %.4f", metric, value));
                text.append(error == null || error.isNaN() ? "" : String.format(Locale.ROOT, " ± %.4f", error));
            }
        });
        text.append(note.isEmpty() ? "" : "  " + note);
        out.println(String.format(Locale.ROOT, "%-44s %12s %s", name, samples, text));
    }
}
