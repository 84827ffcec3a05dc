import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.core.id.RunId;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.plan.MemoryPlan;
import org.steelworks.gpu.train.RunKernels;

/**
 * Measures the self-test of an SFT run in bf16 on one thread of a CPU with bf16 instructions. Prints one line of JSON,
 * with the CPU seconds of the test in a new process and of a second one, the growth of the peak resident memory, and the
 * worker's plan. Arguments: a config.json, the LoRA rank or 0, and the length of the one row. Set the MALLOC variables
 * that a worker has.
 */
final class SelfTestCost {
    public static void main(String[] args) throws IOException {
        ModelSpec base = ModelConfigReader.read(Files.readString(Path.of(args[0])), args[0]);
        int rank = Integer.parseInt(args[1]);
        int length = Integer.parseInt(args[2]);
        ModelSpec model = rank == 0 ? base : base.withLora(LoraSpec.allLinear(base, rank, rank));
        TrainSpec train = TrainSpec.builder()
                .steps(1)
                .globalBatch(1)
                .microBatch(1)
                .optimizer(new TrainSpec.Optimizer(1e-4, 0.9, 0.95, 1e-8, 0, List.of(), 1))
                .precision(TrainSpec.Precision.BF16_MIXED)
                .build();
        ObjectiveSpec sft = new ObjectiveSpec(length + 1, new ObjectiveSpec.Sft());
        RunSetup setup = new RunSetup(new RunId("cost"), model, train, length, "", "", 1, 0, sft);
        int chunkRows = SteelDecoder.headChunkRows(model.vocabSize(), train.device(), setup.arithmetic());
        long planned = MemoryPlan.of(ParameterTable.of(model), train, 1, 1, length, sft, chunkRows, false)
                .total();
        try (DeviceThread device = DeviceThread.start(DeviceSettings.DEFAULT)) {
            System.out.println(device.call("measure", () -> {
                try (KernelLibrary cpu = KernelLibrary.open()) {
                    long before = peakKib();
                    double first = seconds(cpu, setup);
                    long growth = peakKib() - before;
                    return "{\"seconds\": %.3f, \"again_seconds\": %.3f, \"growth_mib\": %d, \"planned_mib\": %d}"
                            .formatted(first, seconds(cpu, setup), growth >> 10, planned >> 20);
                }
            }));
        }
    }

    private static double seconds(KernelLibrary cpu, RunSetup setup) {
        long startNs = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        try (RunKernels kernels = RunKernels.open(cpu, setup)) {
            if (!kernels.fallback().isEmpty()) {
                throw new IllegalStateException(kernels.fallback().english());
            }
        }
        return (ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - startNs) / 1e9;
    }

    private static long peakKib() {
        try {
            return Files.readAllLines(Path.of("/proc/self/status")).stream()
                    .filter(line -> line.startsWith("VmHWM:"))
                    .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                    .sum();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
