package org.steelworks.ops.cli.train;

import java.io.PrintWriter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.plan.GpuBudget;
import org.steelworks.gpu.plan.TrainingFit;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.gpu.tensor.GpuProbe;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.ops.run.finetune.Workload;
import org.steelworks.ops.run.plan.WorkerNeeds;

/** Checks that this machine's GPU supports a run, before a node starts. */
final class DeviceCheck {
    private DeviceCheck() {}

    /** @throws DeviceMissingException without a GPU that supports the run's model and precision */
    static GpuBudget requireGpu(RunSpec.Training run) {
        try (DeviceThread thread = DeviceThread.start(Placement.CUDA, DeviceSettings.DEFAULT)) {
            return thread.call("look for the device", () -> {
                try (KernelLibrary library = KernelLibrary.open(Placement.CUDA)) {
                    new SteelDecoder(
                                    library,
                                    ParameterTable.of(run.model().spec()),
                                    run.train().precision())
                            .close();
                }
                return GpuProbe.require();
            });
        }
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
