package org.steelworks.ops.cli.recipe;

import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.steelworks.ops.lab.LinkRate;
import org.steelworks.ops.run.files.Eta;

/** Prints a {@link PlanReport} as a table. */
final class PlanText {
    private static final double DAY = 86_400;

    /** More machines are only recommended if they cut the step time to this fraction. */
    private static final double WORTHWHILE = 0.95;

    private PlanText() {}

    static void print(PrintWriter out, PlanReport plan, List<String> passes) {
        String parameters = plan.trainedParameters() == null
                ? String.format(Locale.ROOT, "%,d", plan.parameters())
                : String.format(
                        Locale.ROOT, "%,d frozen, and %,d in the adapter", plan.parameters(), plan.trainedParameters());
        row(out, "parameters", parameters);
        row(out, "tokens", tokens(plan));
        passes.forEach(line -> row(out, "data", line));
        row(
                out,
                "workers",
                plan.workers() + " for " + plan.leaves() + " leaves, " + plan.replicas() + " replicas of each bucket");
        printMemory(out, "memory of a worker", plan.memoryPerWorker());
        PlanReport.Gpu gpu = plan.gpu();
        if (gpu != null) {
            printMemory(out, "memory of its device", gpu.deviceMemoryPerWorker());
            Long total = gpu.deviceMemoryBytes();
            row(out, "  the GPU has", total == null ? "unknown here; use --gpu-memory" : size(total));
            if (total != null && gpu.deviceFreeBytes() < total) {
                row(out, "  free now", size(gpu.deviceFreeBytes()));
            }
            if (gpu.partialSumsOnHost()) {
                row(out, "  partial sums", "on the host; a GPU with room for them adds them itself, which is faster");
            }
        }
        if (plan.oneWorkerFewer() != null) {
            printOneFewer(out, plan.oneWorkerFewer(), plan.leavesPerWorker());
        }
        if (plan.network() != null) {
            printNetwork(out, plan.network());
        }
        printPace(out, plan);
        if (plan.scaling() != null) {
            printScaling(out, plan.scaling(), plan.network().machines());
        }
        row(
                out,
                "disk",
                size(plan.checkpointBytes()) + " per checkpoint, " + size(plan.checkpointsBytes())
                        + " with those that are kept");
    }

    private static void printOneFewer(PrintWriter out, PlanReport.OneFewer fewer, int leavesBefore) {
        String device =
                fewer.deviceMemoryBytes() != null ? " and " + size(fewer.deviceMemoryBytes()) + " on its GPU" : "";
        row(
                out,
                "one worker fewer",
                "a worker needs " + size(fewer.memoryBytes()) + device
                        + (Boolean.TRUE.equals(fewer.partialSumsOnHost()) ? ", with partial sums on the host" : ""));
        if (fewer.spareRecommended()) {
            row(
                    out,
                    "",
                    "The busiest worker would compute "
                            + fewer.leavesPerWorker() + " leaves instead of " + leavesBefore
                            + ". Keep a spare worker in the cluster.");
        }
    }

    private static void printNetwork(PrintWriter out, PlanReport.Network network) {
        long busiest = network.gradientBytes() + network.resultBytes();
        double link = network.linkBytesPerSecond();
        double plane = network.dataPlaneBytesPerSecond();
        row(
                out,
                "network",
                size(busiest) + " per step to and from the busiest of "
                        + network.machines()
                        + " machines: " + duration(network.stepSeconds()) + " at "
                        + new LinkRate(Math.round(link * Byte.SIZE)));
        if (network.reduceDtype().equals("fp32")) {
            row(out, "", "train.reduce_dtype: bf16 would halve the bytes of the gradients.");
        }
        row(
                out,
                "data plane",
                size((long) plane) + "/s per machine, encrypted (measured here)"
                        + (plane < link ? "; this is slower than the link" : ""));
    }

    private static void printScaling(PrintWriter out, List<PlanReport.Scaling> scaling, int planned) {
        List<String> steps = new ArrayList<>();
        PlanReport.Scaling best = scaling.get(0);
        for (PlanReport.Scaling each : scaling) {
            double seconds = each.stepSeconds();
            steps.add(each.machines() + ": " + duration(seconds));
            best = seconds < best.stepSeconds() * WORTHWHILE ? each : best;
        }
        row(out, "step by machines", String.join(", ", steps));
        int fastest = best.machines();
        if (fastest <= planned) {
            row(
                    out,
                    "",
                    "More than " + fastest + (fastest == 1 ? " machine" : " machines") + " would not help. A larger"
                            + " train.global_batch gives each machine more work per transfer.");
        }
    }

    private static String tokens(PlanReport plan) {
        long steps = plan.steps();
        long tokensPerStep = plan.tokensPerStep();
        if (plan.rows() == null) {
            return String.format(Locale.ROOT, "%,d steps of %,d, %,d in all", steps, tokensPerStep, plan.tokens());
        }
        String rows = String.format(
                Locale.ROOT,
                "%,d rows of up to %,d (%,d on average, with padding)",
                plan.rows().rowsPerStep(),
                plan.rows().longestRow(),
                plan.rows().meanPaddedRow());
        return steps == 0
                ? "steps of " + rows
                        + "; the step count is known once the examples are read (use --dir after the run has started)"
                : String.format(Locale.ROOT, "%,d steps of %s", steps, rows);
    }

    private static void printMemory(PrintWriter out, String title, Map<String, Long> parts) {
        out.println(title);
        parts.forEach((use, bytes) -> row(
                out, "  " + use.replace('_', ' '), size(bytes) + (use.equals("activations") ? " (estimated)" : "")));
    }

    private static void printPace(PrintWriter out, PlanReport plan) {
        PlanReport.Pace pace = plan.pace();
        if (pace == null) {
            row(out, "pace", "unknown here: " + plan.paceUnknown());
            return;
        }
        row(
                out,
                "pace",
                String.format(
                        Locale.ROOT,
                        "about %,.0f tokens/s, %s per step (extrapolated from a few layers on this machine)",
                        pace.tokensPerSecond(),
                        duration(pace.stepSeconds())));
        double overhead = pace.overheadSeconds();
        double validation = pace.validationSeconds();
        row(
                out,
                "duration",
                "about " + duration(pace.totalSeconds() + overhead)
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
