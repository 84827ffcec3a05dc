package org.steelworks.ops.workflow.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.gpu.plan.DistillPlan;
import org.steelworks.gpu.plan.GpuBudget;
import org.steelworks.gpu.plan.MemoryPlan;
import org.steelworks.ops.platform.machine.MachineFacts;
import org.steelworks.ops.run.finetune.Workload;
import org.steelworks.ops.run.plan.MachineMemory;
import org.steelworks.ops.run.plan.SharedMemoryFolder;
import org.steelworks.ops.run.plan.WorkerLayout;
import org.steelworks.ops.run.plan.WorkerNeeds;

/**
 * Compares a plan with this machine's memory.
 *
 * @param shortages why the run does not fit
 * @param warnings why it would not fit after the loss of a worker or a machine, or may need more than planned
 */
public record MemoryCheck(List<String> shortages, List<String> warnings) {
    public static MemoryCheck of(
            PlanReport plan, RunSpec.Training run, Workload workload, WorkerLayout layout, Optional<GpuBudget> gpu) {
        // Without a speed estimate, this machine lacks the recipe's device. It will not run the training, so its memory
        // is irrelevant.
        long available =
                plan.pace() == null ? Long.MAX_VALUE : MachineFacts.read().memoryBytes();
        List<String> shortages = new ArrayList<>();
        hostShortage(
                        plan,
                        run,
                        layout.workersOnHost(),
                        hostBytes(run, workload, gpu, layout.workers(), layout.workersOnHost()),
                        available)
                .ifPresent(shortages::add);
        gpu.flatMap(WorkerNeeds.onGpu(run, workload.arithmetic(), workload.maxLength())::shortageMessage)
                .ifPresent(shortages::add);
        List<String> warnings = new ArrayList<>();
        packedRollouts(plan, run, workload).ifPresent(warnings::add);
        if (plan.pace() != null) {
            SharedMemoryFolder.ofThisMachine()
                    .warning(plan.machine().workers(), plan.machine().sharedMemoryBytes())
                    .ifPresent(warnings::add);
        }
        if (shortages.isEmpty() && plan.oneWorkerFewer() != null) {
            int remaining = layout.workers() - 1;
            afterWorkerLoss(
                            hostBytes(run, workload, gpu, remaining, Math.min(layout.workersOnHost(), remaining)),
                            available)
                    .ifPresent(warnings::add);
        }
        PlanReport.OneMachineFewer afterLoss = plan.oneMachineFewer();
        if (afterLoss != null && Boolean.FALSE.equals(afterLoss.fits())) {
            warnings.add("after the loss of a machine, another one needs " + PlanText.size(afterLoss.neededHostBytes())
                    + ", and it has " + PlanText.size(afterLoss.hostMemoryBytes())
                    + "; keep a spare machine in the cluster, or use fewer workers per machine");
        }
        return new MemoryCheck(shortages, warnings);
    }

    private static Optional<String> hostShortage(
            PlanReport plan, RunSpec.Training run, int localWorkers, long needed, long available) {
        if (needed <= available) {
            return Optional.empty();
        }
        long teacher = plan.memoryPerWorker().getOrDefault("teacher", 0L);
        String teacherShare = teacher == 0
                ? ""
                : " (" + PlanText.size(teacher) + " of it for the teacher "
                        + run.train().distill().orElseThrow().source() + ")";
        String remedy = teacher >= available
                ? "use a smaller distill.teacher, or a machine with more memory"
                : "use " + (teacher == 0 ? "" : "a smaller distill.teacher, ")
                        + "fewer workers, cluster.replicas below all, or a smaller train.micro_batch";
        return Optional.of(localWorkers + " workers need " + PlanText.size(needed) + teacherShare
                + ", this machine has " + PlanText.size(available) + "; " + remedy);
    }

    /** The plan counts one sampled answer for each row, but a packed row has several. */
    private static Optional<String> packedRollouts(PlanReport plan, RunSpec.Training run, Workload workload) {
        Workload.Sampled sampled = workload.sampled();
        if (sampled == null || sampled.answers() <= run.train().microBatch()) {
            return Optional.empty();
        }
        int answers = (int) Math.ceil(sampled.answers());
        long needed = DistillPlan.of(run.model().spec(), run.train())
                .orElseThrow()
                .rolloutBytes(answers, sampled.promptTokens() + sampled.answerTokens());
        long planned =
                (plan.gpu() == null ? plan.memoryPerWorker() : plan.gpu().deviceMemoryPerWorker()).get("activations");
        return needed <= planned
                ? Optional.empty()
                : Optional.of("a micro-batch of packed rows samples about " + answers + " answers, which take up to "
                        + PlanText.size(needed - planned) + " more than the planned activations; set data.packing=none"
                        + " if that does not fit");
    }

    /** The remaining workers take over the lost worker's optimizer state and leaves. */
    private static Optional<String> afterWorkerLoss(long needed, long available) {
        return needed <= available
                ? Optional.empty()
                : Optional.of("after the loss of a worker, those on this machine need up to " + PlanText.size(needed)
                        + ", and it has " + PlanText.size(available) + "; keep a spare worker in the cluster");
    }

    /** Returns the host memory that this machine needs for its share of {@code workers} workers. */
    private static long hostBytes(
            RunSpec.Training run, Workload workload, Optional<GpuBudget> gpu, int workers, int localWorkers) {
        MemoryPlan worker = WorkerNeeds.of(
                        run,
                        workload.arithmetic(),
                        workers,
                        workload.maxLength(),
                        gpu.map(GpuBudget::freeBytes).orElse(0L))
                .host();
        return new MachineMemory(run, worker, workers, localWorkers)
                .bytes(SharedMemoryFolder.ofThisMachine().freeBytes());
    }
}
