package org.steelworks.ops.admin.doctor;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.kernel.DeviceFingerprint;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.CudaSupportRule;
import org.steelworks.gpu.selftest.TrainingRate;
import org.steelworks.gpu.tensor.CudaDriver;
import org.steelworks.gpu.tensor.DeviceFault;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.gpu.tensor.PinnedMemory;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.ops.platform.machine.ByteSize;
import org.steelworks.ops.platform.version.ProductVersion;

/** Runs the checks of {@code steel doctor --gpu} on the first visible GPU. */
public final class GpuCheck {
    private static final int PINNED_TEST_BYTES = 16 << 20;

    private final ObjectNode report = JsonNodeFactory.instance.objectNode();
    private final Consumer<Finding> listener;

    private GpuCheck(Consumer<Finding> listener) {
        this.listener = listener;
    }

    /**
     * Runs all checks, and returns their report.
     *
     * @param listener receives each finding immediately, on another thread
     */
    public static ObjectNode run(Consumer<Finding> listener) {
        GpuCheck check = new GpuCheck(listener);
        ProductVersion version = ProductVersion.read();
        check.report.put("steelworks", version.product()).put("build", version.build());
        check.report.put("java", Runtime.version().toString()).put("linux", System.getProperty("os.version"));
        try (DeviceThread thread = DeviceThread.start(Placement.CUDA, DeviceSettings.DEFAULT)) {
            thread.call("check the GPU", () -> {
                try (KernelLibrary cpu = KernelLibrary.open();
                        KernelLibrary gpu = KernelLibrary.open(Placement.CUDA)) {
                    check.runAllChecks(cpu, gpu);
                    return null;
                }
            });
        } catch (RuntimeException | LinkageError e) {
            Optional<DeviceFault> fault = DeviceFault.of(e);
            check.addFinding(Finding.missing(
                    "gpu",
                    fault.map(DeviceFault::text).orElse(MachineCheck.rootCause(e)),
                    fault.isPresent() ? "check the GPU with nvidia-smi" : MachineCheck.CUDA_ADVICE));
        }
        return check.report;
    }

    private void runAllChecks(KernelLibrary cpu, KernelLibrary gpu) {
        ObjectNode device = report.putObject("device");
        DeviceFingerprint.items(gpu).forEach(device::put);
        device.put("cuda.driver", CudaDriver.driverVersion()).put("memory_bytes", CudaDriver.memoryBytes());
        addFinding(Finding.ok(
                "gpu",
                CudaDriver.deviceName() + ", " + ByteSize.format(CudaDriver.memoryBytes()) + ", driver for CUDA "
                        + CudaDriver.driverVersion()));
        addFinding(checkPinning());
        List<TrainSpec.Precision> precisions = new ArrayList<>();
        for (TrainSpec.Precision precision : TrainSpec.Precision.values()) {
            Optional<String> unsupportedReason = CudaSupportRule.unsupportedReason(
                    TrainingRate.STEEL_LLM.attention().headSize(), precision, CudaDriver.capability());
            if (unsupportedReason.isPresent()) {
                addFinding(Finding.warning(precision.key(), "not supported", unsupportedReason.get()));
            } else {
                precisions.add(precision);
            }
        }
        new KernelCheck(cpu, gpu, report, this::addFinding).run(precisions);
        // The fused kernels come last, because a crash in them ends all checks.
        ObjectNode fusedReport = report.putObject("fused");
        try (KernelLibrary fused = KernelLibrary.openFused()) {
            new KernelCheck(cpu, fused, fusedReport, this::addFinding).run(precisions);
        } catch (DeviceMissingException e) {
            fusedReport.put("error", e.getMessage());
            addFinding(Finding.missing("fused", e.getMessage(), "new runs use the stock kernels, which are slower"));
        }
    }

    /**
     * Checks that shared memory can be pinned. Gradients live in mapped files in /dev/shm, and some drivers, kernels
     * and containers cannot page-lock those.
     */
    private Finding checkPinning() {
        Optional<String> off = PinnedMemory.whyOff();
        if (off.isPresent()) {
            return Finding.warning(
                    "pinning",
                    "no memory is pinned, because " + off.get(),
                    "copies of gradients will be slow: " + PinnedMemory.VARIABLE + "=on pins it");
        }
        String advice =
                "copies of gradients will be slow: run ulimit -l unlimited, or give a container --ulimit memlock=-1";
        try (FileChannel file = FileChannel.open(
                        Files.createTempFile(Path.of("/dev/shm"), "steel-doctor", ""),
                        StandardOpenOption.READ,
                        StandardOpenOption.WRITE,
                        StandardOpenOption.DELETE_ON_CLOSE);
                PinnedMemory pages = PinnedMemory.of(Placement.CUDA)) {
            // A worker has written the memory before it pins it.
            file.write(ByteBuffer.allocate(PINNED_TEST_BYTES));
            ByteBuffer memory = file.map(FileChannel.MapMode.READ_WRITE, 0, PINNED_TEST_BYTES);
            long startNs = System.nanoTime();
            pages.pin(memory);
            double bytesPerSecond = PINNED_TEST_BYTES * 1e9 / Math.max(1, System.nanoTime() - startNs);
            report.put("pinning_bytes_per_second", pages.allPinned() ? bytesPerSecond : null);
            return pages.allPinned()
                    ? Finding.ok(
                            "pinning",
                            String.format(
                                    Locale.ROOT,
                                    "the driver locks memory in /dev/shm at %.1f GB/s, so several workers add %.1f s to each recovery"
                                            + " for each billion parameters",
                                    bytesPerSecond / 1e9,
                                    Short.BYTES * 1e9 / bytesPerSecond))
                    : Finding.warning("pinning", "the driver cannot lock memory in /dev/shm", advice);
        } catch (IOException e) {
            return Finding.warning("pinning", "/dev/shm cannot be written: " + e.getMessage(), "run steel doctor");
        }
    }

    private void addFinding(Finding finding) {
        report.withArray("findings").add(finding.json());
        listener.accept(finding);
    }
}
