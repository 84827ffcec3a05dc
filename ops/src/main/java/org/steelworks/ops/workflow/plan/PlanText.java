package org.steelworks.ops.workflow.plan;

import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.steelworks.core.model.IdleAdvice;
import org.steelworks.ops.platform.machine.LinkRate;
import org.steelworks.ops.run.plan.Eta;
import org.steelworks.ops.run.plan.NetworkShareRule;

/** Prints a {@link PlanReport} as a table. */
public final class PlanText {
    private static final double SECONDS_PER_DAY = 86_400;

    /** More machines are only recommended if they cut the step time to this fraction. */
    private static final double MAX_STEP_TIME_RATIO = 0.95;

    private PlanText() {}

    public static void print(PrintWriter out, PlanReport plan, List<String> epochLines) {
        String parameters = plan.trainedParameters() == null
                ? String.format(Locale.ROOT, "%,d", plan.parameters())
                : String.format(
                        Locale.ROOT, "%,d frozen, and %,d in the adapter", plan.parameters(), plan.trainedParameters());
        row(out, "parameters", parameters);
        row(out, "tokens", tokens(plan));
        epochLines.forEach(line -> row(out, "data", line));
        if (plan.vocabulary() != null) {
            plan.vocabulary().rows().forEach((label, text) -> row(out, label, text));
        }
        row(
                out,
                "workers",
                plan.workers() + " for " + plan.leaves() + " leaves, " + plan.replicas() + " replicas of each bucket");
        printMemory(out, "memory of a worker", plan.memoryPerWorker());
        PlanReport.Machine machine = plan.machine();
        if (machine.workers() > 1) {
            row(out, "memory of a machine", size(machine.memoryBytes()) + " for " + machine.workers() + " workers");
            row(
                    out,
                    "  shared memory",
                    "needs a folder of " + size(machine.sharedMemoryBytes()) + ", such as /dev/shm");
        }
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
            printAfterWorkerLoss(out, plan.oneWorkerFewer(), plan.leavesPerWorker());
        }
        if (plan.oneMachineFewer() != null) {
            printAfterMachineLoss(out, plan.oneMachineFewer());
        }
        if (plan.network() != null) {
            printNetwork(out, plan.network());
        }
        printThroughput(out, plan);
        if (plan.gpuIdle() != null) {
            printIdle(out, plan.gpuIdle());
        }
        if (plan.scaling() != null) {
            printScaling(out, plan.scaling(), plan.network().machines());
        }
        row(
                out,
                "disk",
                size(plan.checkpointBytes()) + " per checkpoint, " + size(plan.checkpointsBytes())
                        + " with those that are kept");
        if (plan.replies() != null) {
            printReplies(out, plan.replies(), Math.min(plan.workers(), plan.leaves()));
        }
    }

    private static void printReplies(PrintWriter out, PlanReport.Replies replies, int activeWorkers) {
        if (replies.environment() != null) {
            row(out, "environment", replies.environment() + " (not contacted)");
            row(
                    out,
                    "  episodes",
                    String.format(
                            Locale.ROOT,
                            "%,d per step, with a turn limit of %,d",
                            replies.episodesPerStep(),
                            replies.turns()));
            row(
                    out,
                    "  sessions",
                    String.format(
                            Locale.ROOT,
                            "the server needs %,d at once, and %,d so that no worker waits",
                            replies.sessionsPerWorker(),
                            (long) replies.sessionsPerWorker() * activeWorkers));
        }
        if (replies.rewardCopiesPerWorker() > 0) {
            row(
                    out,
                    "reward program",
                    String.format(
                            Locale.ROOT,
                            "%,d scores per step, %,d at once in each worker (not started)",
                            replies.episodesPerStep(),
                            replies.rewardCopiesPerWorker()));
        }
        row(out, "not estimated", "the waits for replies, the memory of other programs, and the record in replies/");
    }

    private static void printIdle(PrintWriter out, PlanReport.GpuIdle idle) {
        row(
                out,
                "GPUs idle",
                "about " + IdleAdvice.percent(idle.share()) + " % of a step, while the host sums and updates"
                        + (idle.measured() ? "" : " (from assumed rates)"));
        for (PlanReport.GpuIdle.Change change : idle.changes()) {
            row(out, "  lower with", new IdleAdvice.Change(change.settings(), change.idleShare()).text());
        }
    }

    private static void printAfterWorkerLoss(PrintWriter out, PlanReport.OneFewer afterLoss, int leavesBefore) {
        String device = afterLoss.deviceMemoryBytes() != null
                ? " and " + size(afterLoss.deviceMemoryBytes()) + " on its GPU"
                : "";
        row(
                out,
                "one worker fewer",
                "a worker needs " + size(afterLoss.memoryBytes()) + device
                        + (Boolean.TRUE.equals(afterLoss.partialSumsOnHost())
                                ? ", with partial sums on the host"
                                : ""));
        if (afterLoss.spareRecommended()) {
            row(
                    out,
                    "",
                    "The busiest worker would compute "
                            + afterLoss.leavesPerWorker() + " leaves instead of " + leavesBefore
                            + ". Keep a spare worker in the cluster.");
        }
    }

    private static void printAfterMachineLoss(PrintWriter out, PlanReport.OneMachineFewer afterLoss) {
        int leaves = afterLoss.leavesPerWorker();
        row(
                out,
                "one machine fewer",
                "the busiest worker computes " + leaves + (leaves == 1 ? " leaf" : " leaves")
                        + (afterLoss.stepSeconds() == null
                                ? ""
                                : ", " + duration(afterLoss.stepSeconds()) + " per step"));
        String verdict = afterLoss.fits() == null
                ? "; use --host-memory to plan within a limit"
                : " of " + size(afterLoss.hostMemoryBytes())
                        + (afterLoss.fits() ? ", which fits" : ", which does not fit");
        row(out, "  host memory", "the fullest machine needs " + size(afterLoss.neededHostBytes()) + verdict);
        if (afterLoss.networkBytes() > 0) {
            row(out, "  network", size(afterLoss.networkBytes()) + " per step to and from the busiest machine");
        }
    }

    private static void printNetwork(PrintWriter out, PlanReport.Network network) {
        long busiestMachineBytes = network.gradientBytes() + network.resultBytes();
        double linkRate = network.linkBytesPerSecond();
        double dataPlaneRate = network.dataPlaneBytesPerSecond();
        row(
                out,
                "network",
                size(busiestMachineBytes) + " per step to and from the busiest of "
                        + network.machines()
                        + " machines: " + duration(network.stepSeconds()) + " at "
                        + new LinkRate(Math.round(linkRate * Byte.SIZE)));
        printNetworkShare(out, network);
        if (network.betterBatch() != null) {
            printBetterBatch(out, network.betterBatch());
        }
        if (network.reduceDtype().equals("fp32")) {
            row(out, "", "train.reduce_dtype: bf16 would halve the bytes of the gradients.");
        }
        row(
                out,
                "data plane",
                size((long) dataPlaneRate) + "/s per machine, encrypted (measured here)"
                        + (dataPlaneRate < linkRate ? "; this is slower than the link" : ""));
    }

    private static void printNetworkShare(PrintWriter out, PlanReport.Network network) {
        NetworkShareRule.Batch batch = network.tenthBatch();
        if (batch == null) {
            row(
                    out,
                    "",
                    "That is a tenth of a step of " + duration(10 * network.stepSeconds())
                            + ". Run steel plan on a worker's machine for the batch of such a step.");
        } else {
            row(
                    out,
                    "",
                    String.format(
                            Locale.ROOT,
                            "The network takes %.0f %% of a step. It takes at most a tenth from train.global_batch: %d with train.accumulate: %d (%s per step).",
                            100 * batch.shareNow(),
                            batch.globalBatch(),
                            batch.accumulate(),
                            duration(batch.stepSeconds())));
        }
        if (batch == null || batch.shareNow() > NetworkShareRule.SHARE) {
            row(
                    out,
                    "",
                    "A larger batch changes the training: the same tokens give fewer updates. Adjust train.steps, and tune the learning rate again.");
        }
    }

    private static void printBetterBatch(PrintWriter out, PlanReport.BetterBatch batch) {
        String keys =
                "With train.global_batch: " + batch.globalBatch() + " and train.accumulate: " + batch.accumulate();
        String effect = batch.partialSums() < batch.partialSumsNow()
                ? "the machines would send " + batch.partialSums() + " partial sums instead of "
                        + batch.partialSumsNow()
                : "the busiest worker would compute " + batch.maxMicroBatches() + " micro-batches instead of "
                        + batch.maxMicroBatchesNow();
        row(out, "", keys + ", " + effect + ".");
    }

    private static void printScaling(PrintWriter out, List<PlanReport.Scaling> scaling, int plannedMachines) {
        List<String> steps = new ArrayList<>();
        PlanReport.Scaling best = scaling.get(0);
        for (PlanReport.Scaling each : scaling) {
            double seconds = each.stepSeconds();
            steps.add(each.machines() + ": " + duration(seconds));
            best = seconds < best.stepSeconds() * MAX_STEP_TIME_RATIO ? each : best;
        }
        row(out, "step by machines", String.join(", ", steps));
        int fastest = best.machines();
        if (fastest <= plannedMachines) {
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

    private static void printThroughput(PrintWriter out, PlanReport plan) {
        PlanReport.Pace throughput = plan.pace();
        if (throughput == null) {
            row(out, "pace", "unknown here: " + plan.paceUnknown());
            return;
        }
        row(
                out,
                "pace",
                String.format(
                        Locale.ROOT,
                        "about %,.0f tokens/s, %s per step (extrapolated from a few layers on this machine)",
                        throughput.tokensPerSecond(),
                        duration(throughput.stepSeconds())));
        double overhead = throughput.overheadSeconds();
        double validation = throughput.validationSeconds();
        row(
                out,
                "duration",
                "about " + duration(throughput.totalSeconds() + overhead)
                        + (validation > 0 ? ", " + duration(validation) + " of it for validation" : "")
                        + ", " + duration(overhead) + " for the start and checkpoints");
    }

    private static String duration(double seconds) {
        if (seconds < 60) {
            return String.format(Locale.ROOT, "%.2f s", seconds);
        }
        return seconds < SECONDS_PER_DAY
                ? Eta.format(seconds)
                : String.format(Locale.ROOT, "%,.1f days", seconds / SECONDS_PER_DAY);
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
