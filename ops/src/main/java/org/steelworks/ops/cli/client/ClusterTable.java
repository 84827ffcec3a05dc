package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.steelworks.core.job.JobState;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.ops.platform.text.DisplayWidth;

/** A text table whose columns are aligned by terminal display width. The last column is not padded. */
public final class ClusterTable {
    /** The status lists this many ended jobs. */
    private static final int RECENT_JOBS = 10;

    private final List<List<String>> rows = new ArrayList<>();

    public ClusterTable(String... titles) {
        row(titles);
    }

    public void row(String... cells) {
        rows.add(Stream.of(cells)
                .map(cell -> cell == null ? "-" : InputReport.escapeControlCharacters(cell))
                .toList());
    }

    public void print(PrintWriter out) {
        int[] widths = new int[rows.get(0).size()];
        for (List<String> row : rows) {
            for (int i = 0; i < widths.length; i++) {
                widths[i] = Math.max(widths[i], DisplayWidth.NARROW.of(row.get(i)));
            }
        }
        for (List<String> row : rows) {
            StringBuilder line = new StringBuilder();
            for (int i = 0; i < widths.length; i++) {
                line.append(row.get(i)).append(" ".repeat(widths[i] - DisplayWidth.NARROW.of(row.get(i)) + 2));
            }
            out.println(line.toString().stripTrailing());
        }
    }

    /** Prints the API's job list. */
    static void jobs(Iterable<JsonNode> jobs, PrintWriter out) {
        ClusterTable table = new ClusterTable("JOB", "NAME", "KIND", "STATE", "STEP", "LOSS", "TOK/S", "REASON");
        for (JsonNode job : jobs) {
            table.row(
                    text(job, "id"),
                    text(job, "name"),
                    text(job, "kind"),
                    text(job, "state"),
                    job.path("step").asLong() + "/" + job.path("steps").asLong(),
                    leadingMetric(job),
                    number(job, "tokens_per_second", "%,.0f"),
                    JobWarnings.reason(job));
        }
        table.print(out);
    }

    /** The loss, or a named figure such as {@code reward=0.5000}. Scripts can still split the row at spaces. */
    private static String leadingMetric(JsonNode job) {
        JsonNode leading = job.path("leading_metric");
        if (leading.isObject()) {
            return text(leading, "name") + "=" + number(leading, "value", "%.4f");
        }
        return number(job, "loss", "%.4f");
    }

    /** Prints the API's token list. */
    static void tokens(Iterable<JsonNode> tokens, PrintWriter out) {
        printFields(
                tokens,
                out,
                "ID",
                "NAME",
                "ROLE",
                "CREATED",
                "EXPIRES",
                "MADE BY",
                "JOBS",
                "WORKERS",
                "TIME LIMIT SECONDS");
    }

    /** Prints one field in each column. A field is named like its column, in lower case with underscores. */
    private static void printFields(Iterable<JsonNode> rows, PrintWriter out, String... titles) {
        ClusterTable table = new ClusterTable(titles);
        for (JsonNode row : rows) {
            table.row(Stream.of(titles)
                    .map(title -> title.equals("WORKER")
                            ? "id"
                            : title.toLowerCase(Locale.ROOT).replace(' ', '_'))
                    .map(field -> text(row, field))
                    .toArray(String[]::new));
        }
        table.print(out);
    }

    /** Prints the alerts, members and workers, and the unfinished and recently ended jobs. */
    static void status(JsonNode status, PrintWriter out) {
        AlertList.print(status, out);
        MemberTable.print(status, out);
        ControlLines.print(status, out);
        out.println();
        printFields(
                status.path("workers"),
                out,
                "WORKER",
                "PID",
                "DEVICE",
                "STATE",
                "JOB",
                "STEP",
                "GENERATION",
                "RESTARTS",
                "LAST FAILURE");
        for (JsonNode worker : status.path("workers")) {
            if (worker.has("exclusion")) {
                out.println(text(worker, "id") + " is excluded: " + text(worker.path("exclusion"), "reason"));
            }
            if (worker.has("busy")) {
                out.println(text(worker, "id") + " is busy: " + text(worker, "busy"));
            }
        }
        out.println();
        ClusterTable jobs =
                new ClusterTable("JOB", "KIND", "STATE", "STEP", "WORKERS", "GENERATION", "LOST STEPS", "REASON");
        Set<String> omitted = endedEarlier(status.path("jobs"));
        for (JsonNode job : status.path("jobs")) {
            if (omitted.contains(text(job, "id"))) {
                continue;
            }
            jobs.row(
                    text(job, "id"),
                    text(job, "kind"),
                    text(job, "state"),
                    job.path("step").asLong() + "/" + job.path("steps").asLong(),
                    text(job, "workers"),
                    text(job, "generation"),
                    text(job, "lost_steps"),
                    JobWarnings.reason(job));
        }
        jobs.print(out);
        if (!omitted.isEmpty()) {
            out.println("Not shown: " + omitted.size() + " that ended earlier. To list all jobs, run steel jobs");
        }
    }

    /** The ids of the ended jobs that are not recent. Earlier releases report no time, so their order decides. */
    private static Set<String> endedEarlier(JsonNode jobs) {
        List<String> ended = StreamSupport.stream(jobs.spliterator(), false)
                .filter(job -> Stream.of(JobState.values())
                        .anyMatch(state -> state.ended() && state.name().equalsIgnoreCase(text(job, "state"))))
                .sorted(Comparator.comparing(
                        job -> Instant.parse(job.path("changed").asText(Instant.EPOCH.toString()))))
                .map(job -> text(job, "id"))
                .toList();
        return Set.copyOf(ended.subList(0, Math.max(0, ended.size() - RECENT_JOBS)));
    }

    static String text(JsonNode node, String field) {
        JsonNode value = node.path(field);
        return value.isMissingNode() || value.isNull() || value.asText().isEmpty()
                ? "-"
                : InputReport.escapeControlCharacters(value.asText());
    }

    private static String number(JsonNode node, String field, String format) {
        return node.path(field).isNumber()
                ? String.format(Locale.ROOT, format, node.path(field).asDouble())
                : "-";
    }
}
