package org.steelworks.ops.cli.recipe;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.steelworks.ops.lab.LinkRate;
import org.steelworks.ops.run.files.Eta;

/** Prints the JSON result of {@code steel plan} as a table. */
final class PlanText {
    private static final double DAY = 86_400;

    /** More machines are only recommended if they cut the step time to this fraction. */
    private static final double WORTHWHILE = 0.95;

    private PlanText() {}

    static void print(PrintWriter out, ObjectNode plan, List<String> passes) {
        row(
                out,
                "parameters",
                String.format(Locale.ROOT, "%,d", plan.path("parameters").asLong())
                        + (plan.has("trained_parameters")
                                ? String.format(
                                        Locale.ROOT,
                                        " frozen, and %,d in the adapter",
                                        plan.path("trained_parameters").asLong())
                                : ""));
        row(out, "tokens", tokens(plan));
        passes.forEach(line -> row(out, "data", line));
        row(
                out,
                "workers",
                plan.path("workers").asInt() + " for " + plan.path("leaves").asLong() + " leaves, "
                        + plan.path("replicas").asInt() + " replicas of each bucket");
        printMemory(out, "memory of a worker", plan.path("memory_per_worker"));
        if (plan.has("device_memory_per_worker")) {
            printMemory(out, "memory of its device", plan.path("device_memory_per_worker"));
            JsonNode gpuBytes = plan.path("device_memory_bytes");
            row(
                    out,
                    "  the GPU has",
                    gpuBytes.isMissingNode() ? "unknown here; use --gpu-memory" : size(gpuBytes.asLong()));
            long free = plan.path("device_free_bytes").asLong();
            if (free < gpuBytes.asLong()) {
                row(out, "  free now", size(free));
            }
            if (plan.path("partial_sums_on_host").asBoolean()) {
                row(out, "  partial sums", "on the host; a GPU with room for them adds them itself, which is faster");
            }
        }
        if (plan.has("one_worker_fewer")) {
            printOneFewer(
                    out,
                    plan.path("one_worker_fewer"),
                    plan.path("leaves_per_worker").asInt());
        }
        if (plan.has("network")) {
            printNetwork(out, plan.path("network"));
        }
        printPace(out, plan);
        if (plan.has("scaling")) {
            printScaling(out, plan.path("scaling"), plan.at("/network/machines").asInt());
        }
        row(
                out,
                "disk",
                size(plan.path("checkpoint_bytes").asLong()) + " per checkpoint, "
                        + size(plan.path("checkpoints_bytes").asLong()) + " with those that are kept");
    }

    private static void printOneFewer(PrintWriter out, JsonNode fewer, int leavesBefore) {
        String device = fewer.has("device_memory_bytes")
                ? " and " + size(fewer.path("device_memory_bytes").asLong()) + " on its GPU"
                : "";
        row(
                out,
                "one worker fewer",
                "a worker needs " + size(fewer.path("memory_bytes").asLong()) + device
                        + (fewer.path("partial_sums_on_host").asBoolean() ? ", with partial sums on the host" : ""));
        if (fewer.path("spare_recommended").asBoolean()) {
            row(
                    out,
                    "",
                    "The busiest worker would compute "
                            + fewer.path("leaves_per_worker").asInt() + " leaves instead of " + leavesBefore
                            + ". Keep a spare worker in the cluster.");
        }
    }

    private static void printNetwork(PrintWriter out, JsonNode network) {
        long busiest = network.path("gradient_bytes").asLong()
                + network.path("result_bytes").asLong();
        double link = network.path("link_bytes_per_second").asDouble();
        double plane = network.path("data_plane_bytes_per_second").asDouble();
        row(
                out,
                "network",
                size(busiest) + " per step to and from the busiest of "
                        + network.path("machines").asInt()
                        + " machines: " + duration(network.path("step_seconds").asDouble()) + " at "
                        + new LinkRate(Math.round(link * Byte.SIZE)));
        if (network.path("reduce_dtype").asText().equals("fp32")) {
            row(out, "", "train.reduce_dtype: bf16 would halve the bytes of the gradients.");
        }
        row(
                out,
                "data plane",
                size((long) plane) + "/s per machine, encrypted (measured here)"
                        + (plane < link ? "; this is slower than the link" : ""));
    }

    private static void printScaling(PrintWriter out, JsonNode scaling, int planned) {
        List<String> steps = new ArrayList<>();
        JsonNode best = scaling.get(0);
        for (JsonNode each : scaling) {
            double seconds = each.path("step_seconds").asDouble();
            steps.add(each.path("machines").asInt() + ": " + duration(seconds));
            best = seconds < best.path("step_seconds").asDouble() * WORTHWHILE ? each : best;
        }
        row(out, "step by machines", String.join(", ", steps));
        int fastest = best.path("machines").asInt();
        if (fastest <= planned) {
            row(
                    out,
                    "",
                    "More than " + fastest + (fastest == 1 ? " machine" : " machines") + " would not help. A larger"
                            + " train.global_batch gives each machine more work per transfer.");
        }
    }

    private static String tokens(ObjectNode plan) {
        long steps = plan.path("steps").asLong();
        long tokensPerStep = plan.path("tokens_per_step").asLong();
        if (!plan.has("rows_per_step")) {
            return String.format(
                    Locale.ROOT,
                    "%,d steps of %,d, %,d in all",
                    steps,
                    tokensPerStep,
                    plan.path("tokens").asLong());
        }
        String rows = String.format(
                Locale.ROOT,
                "%,d rows of up to %,d (%,d on average, with padding)",
                plan.path("rows_per_step").asLong(),
                plan.path("longest_row").asLong(),
                plan.path("mean_padded_row").asLong());
        return steps == 0
                ? "steps of " + rows
                        + "; the step count is known once the examples are read (use --dir after the run has started)"
                : String.format(Locale.ROOT, "%,d steps of %s", steps, rows);
    }

    private static void printMemory(PrintWriter out, String title, JsonNode parts) {
        out.println(title);
        parts.fields()
                .forEachRemaining(part -> row(
                        out,
                        "  " + part.getKey().replace('_', ' '),
                        size(part.getValue().asLong()) + (part.getKey().equals("activations") ? " (estimated)" : "")));
    }

    private static void printPace(PrintWriter out, ObjectNode plan) {
        JsonNode pace = plan.path("pace");
        if (pace.isMissingNode()) {
            row(out, "pace", "unknown here: " + plan.path("pace_unknown").asText());
            return;
        }
        row(
                out,
                "pace",
                String.format(
                        Locale.ROOT,
                        "about %,.0f tokens/s, %s per step (extrapolated from a few layers on this machine)",
                        pace.path("tokens_per_second").asDouble(),
                        duration(pace.path("step_seconds").asDouble())));
        double overhead = pace.path("overhead_seconds").asDouble();
        double validation = pace.path("validation_seconds").asDouble();
        row(
                out,
                "duration",
                "about " + duration(pace.path("total_seconds").asDouble() + overhead)
                        + (validation > 0 ? ", " + duration(validation) + " of it for validation" : "")
                        + ", " + duration(overhead) + " for the start and checkpoints");
    }

    private static String duration(double seconds) {
        if (seconds < 60) {
            return String.format(Locale.ROOT, "%.2f s", seconds);
        }
        return seconds < DAY ? Eta.text(seconds) : String.format(Locale.ROOT, "%,.1f days", seconds / DAY);
    }

    private static void row(PrintWriter out, String name, String value) {
        out.println(String.format(Locale.ROOT, "%-20s %s", name, value));
    }

    static String size(long bytes) {
        if (bytes >= 1L << 30) {
            return String.format(Locale.ROOT, "%.2f GiB", bytes / (double) (1L << 30));
        }
        return String.format(Locale.ROOT, "%.2f MiB", bytes / (double) (1L << 20));
    }
}
