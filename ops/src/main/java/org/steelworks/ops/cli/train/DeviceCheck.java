package org.steelworks.ops.cli.train;

import java.io.PrintWriter;
import java.util.Optional;
import java.util.function.Function;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.gpu.model.CudaSupportRule;
import org.steelworks.gpu.plan.GpuBudget;
import org.steelworks.gpu.plan.TrainingFit;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.ops.run.finetune.Workload;
import org.steelworks.ops.run.plan.WorkerNeeds;
import org.steelworks.ops.workflow.train.LocalDevices;

/** Checks that this machine's GPU supports a run, before a node starts. Keeps no CUDA context. */
final class DeviceCheck {
    private DeviceCheck() {}

    /** @throws DeviceMissingException without GPUs that support the run's models, precision and workers */
    static GpuBudget requireGpu(RunSpec.Training run, int workers) {
        GpuBudget gpu = LocalDevices.firstGpu();
        Function<ModelSpec, Optional<String>> refusal = model -> CudaSupportRule.unsupportedReason(
                CudaSupportRule.leastAlignedHeadSize(model), run.train().precision(), gpu.capability());
        refusal.apply(run.model().spec())
                .or(() -> run.train()
                        .distill()
                        .map(DistillSpec::teacher)
                        .flatMap(refusal)
                        .map(reason -> "distill.teacher: " + reason))
                .ifPresent(reason -> {
                    throw new DeviceMissingException(reason);
                });
        LocalDevices.requireRoomFor(workers);
        return gpu;
    }

    /** Refuses a run that cannot fit, and warns of one that probably does not. */
    static void requireMemory(RunSpec.Training run, GpuBudget gpu, PrintWriter err) {
        if (WorkerNeeds.onGpu(run, run.data().sequenceLength()).fits(gpu)) {
            return;
        }
        Workload workload = Workload.of(run);
        TrainingFit fit = WorkerNeeds.onGpu(run, workload.maxLength());
        fit.rejectionReason(gpu, workload.samples().isEmpty() ? 0 : workload.length())
                .ifPresent(reason -> {
                    throw new DeviceMissingException(reason);
                });
        fit.shortageMessage(gpu).ifPresent(reason -> err.println("warning: " + reason));
    }
}
