package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.commons.csv.CSVFormat;
import org.steelworks.core.halving.HalvingRule;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.run.curves.MetricNames;
import org.steelworks.ops.run.curves.StepMetricsJson;
import org.steelworks.ops.run.files.ReasonJson;
import org.steelworks.ops.run.history.Ranking;
import org.steelworks.ops.run.history.RecipeColumns;
import org.steelworks.ops.run.trust.TrustJson;

/** Jobs as a table of their fields, their results, and the recipe keys that differ among them. */
final class JobSheet {
    private static final List<String> FIELDS =
            List.of("id", "name", "group", "owner", "kind", "state", "priority", "step", "steps", "submitted");
    private static final List<String> METRICS = List.of(
            MetricNames.LOSS,
            StepMetricsJson.VALIDATION_LOSS,
            MetricNames.REWARD,
            StepMetricsJson.VALIDATION_REWARD,
            MetricNames.REWARD_ACCURACY);

    /** Spreadsheets evaluate a cell that begins like this. */
    private static final Pattern FORMULA = Pattern.compile("[\\t\\r]|\\s*[=+@-]");

    private record Row(JsonNode job, Map<String, String> recipe) {
        /** Null if the job lacks the column. */
        String cell(String column) {
            if (column.equals(TrustJson.FIELD)) {
                return job.path(column).path("state").textValue();
            }
            JsonNode leading = job.path("leading_metric");
            JsonNode value = leading.path("name").asText().equals(column) ? leading.path("value") : job.path(column);
            return value.isValueNode() && !value.isNull() ? value.asText() : recipe.get(column);
        }

        boolean isUnranked() {
            return "failed".equals(cell("state")) || TrustJson.read(job).isDoubtful();
        }

        int lastRound() {
            return Ranking.lastRoundOf(HalvingRule.droppedIn(ReasonJson.read(job)));
        }
    }

    private final List<Row> rows = new ArrayList<>();
    private final List<String> keys;

    JobSheet(List<JsonNode> jobs, Function<String, Map<String, String>> recipeOfId) {
        jobs.forEach(
                job -> rows.add(new Row(job, recipeOfId.apply(job.path("id").asText()))));
        keys = RecipeColumns.differing(rows.stream().map(Row::recipe).toList()).keySet().stream()
                .filter(key -> !FIELDS.contains(key))
                .toList();
    }

    boolean has(String column) {
        return rows.stream().anyMatch(row -> row.cell(column) != null);
    }

    void sort(String column, boolean reverse) {
        if (!rows.isEmpty() && !has(column) && !columns().contains(column)) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "--sort: there is no column '" + column + "'; choose one of " + String.join(", ", columns()));
        }
        boolean descending = METRICS.contains(column) && MetricNames.higherIsBetter(column);
        rows.sort(Comparator.comparing(row -> row.cell(column), RecipeColumns.order(descending != reverse)));
        if (METRICS.contains(column)) {
            rows.sort(Comparator.comparing(Row::isUnranked)
                    .thenComparing(row -> row.cell(column) == null)
                    .thenComparing(Row::lastRound, Comparator.reverseOrder()));
        }
    }

    List<JsonNode> jobs() {
        return rows.stream().map(Row::job).toList();
    }

    private List<String> columns() {
        return Stream.of(FIELDS, keys, METRICS, List.of("reason", TrustJson.FIELD))
                .flatMap(List::stream)
                .toList();
    }

    void printCsv(PrintWriter out) throws IOException {
        CSVFormat format = CSVFormat.DEFAULT.builder().setRecordSeparator('\n').get();
        format.printRecord(out, columns().toArray());
        for (Row row : rows) {
            format.printRecord(
                    out,
                    columns().stream().map(column -> asText(row.cell(column))).toArray());
        }
        out.flush();
    }

    private static String asText(String cell) {
        return cell != null && FORMULA.matcher(cell).lookingAt() && Double.isNaN(RecipeColumns.number(cell))
                ? "'" + cell
                : cell;
    }

    void printTable(PrintWriter out) {
        List<String> columns = Stream.of(
                        List.of("id", "state", "step"),
                        keys,
                        METRICS.stream().filter(this::has).toList(),
                        List.of("reason"))
                .flatMap(List::stream)
                .toList();
        ClusterTable table = new ClusterTable(columns.toArray(String[]::new));
        rows.forEach(row -> table.row(columns.stream()
                .map(column -> METRICS.contains(column) && row.cell(column) != null
                        ? String.format(Locale.ROOT, "%.4f", RecipeColumns.number(row.cell(column)))
                        : column.equals("reason")
                                ? Objects.toString(JobWarnings.reason(row.job()), "")
                                : row.cell(column))
                .toArray(String[]::new)));
        table.print(out);
    }
}
