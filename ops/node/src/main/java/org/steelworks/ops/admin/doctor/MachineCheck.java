package org.steelworks.ops.admin.doctor;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.steelworks.eval.sandbox.PythonSandbox;
import org.steelworks.gpu.kernel.DeviceFingerprint;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.GpuSetup;
import org.steelworks.gpu.tensor.Libtorch;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.ops.platform.machine.ByteSize;
import org.steelworks.ops.platform.machine.CudaDevices;
import org.steelworks.ops.platform.machine.MachineFacts;
import org.steelworks.ops.platform.machine.OomScore;

/** The checks of {@code steel doctor}. Each returns a {@link Finding}, with advice if there is a problem. */
public final class MachineCheck {
    private static final int NEWEST_TESTED_JAVA = 25;

    private static final long GIB = 1L << 30;
    private static final long MIN_MEMORY_BYTES = 4 * GIB;
    private static final long MIN_SHARED_MEMORY_BYTES = GIB / 4;
    private static final long MIN_DISK_BYTES = 5 * GIB;
    private static final int PORT = 7600;
    static final String CUDA_ADVICE = "see \"Set up\" in docs/guides/gpu.md";

    static final String LIBTORCH_ADVICE =
            "the bundled build is for Linux on x86-64 or ARM64 with glibc; elsewhere set PYTORCH_LIBRARY_PATH to the lib"
                    + " folder of PyTorch 2.7.1, and PYTORCH_FLAVOR=cpu";

    private MachineCheck() {}

    public static List<Finding> all() throws IOException {
        List<Finding> findings = worker();
        findings.add(port());
        findings.add(chromium());
        findings.add(sandbox());
        return findings;
    }

    /** Runs only the checks that apply to a worker machine. */
    public static List<Finding> worker() throws IOException {
        MachineFacts machine = MachineFacts.read();
        List<Finding> findings = new ArrayList<>();
        findings.add(java());
        findings.add(new Finding("cores", Finding.State.OK, Integer.toString(machine.cores()), ""));
        findings.add(memory(machine));
        OomScore.groupKill(Path.of("/"))
                .ifPresent(found -> findings.add(Finding.warning("OOM kill", found, OomScore.GROUP_KILL_ADVICE)));
        findings.add(checkFreeSpace(
                "/dev/shm",
                Path.of("/dev/shm"),
                MIN_SHARED_MEMORY_BYTES,
                "workers exchange gradients there: mount it larger, for example  mount -o remount,size=2g"
                        + " /dev/shm"));
        findings.add(checkFreeSpace(
                "disk here",
                Path.of("").toAbsolutePath(),
                MIN_DISK_BYTES,
                "checkpoints need 3 x 12 bytes per parameter: free some space or use another disk"));
        findings.add(nativeCacheSpace());
        findings.add(libtorch());
        findings.add(devices());
        return findings;
    }

    private static Finding java() {
        int feature = Runtime.version().feature();
        String description = Runtime.version() + " at " + System.getProperty("java.home");
        return feature <= NEWEST_TESTED_JAVA
                ? new Finding("java", Finding.State.OK, description, "")
                : new Finding(
                        "java",
                        Finding.State.WARNING,
                        description,
                        "newer than the tested version, " + NEWEST_TESTED_JAVA
                                + ": if it fails, set STEEL_JAVA_HOME to that one");
    }

    private static Finding memory(MachineFacts machine) {
        String description =
                ByteSize.format(machine.memoryBytes()) + ", available " + ByteSize.format(machine.availableBytes());
        return machine.availableBytes() >= MIN_MEMORY_BYTES
                ? new Finding("memory", Finding.State.OK, description, "")
                : new Finding(
                        "memory",
                        Finding.State.WARNING,
                        description,
                        "steel plan RECIPE shows what a training run needs");
    }

    private static Finding checkFreeSpace(String item, Path path, long minBytes, String advice) throws IOException {
        if (!Files.isDirectory(path)) {
            return new Finding(item, Finding.State.MISSING, path + " does not exist", advice);
        }
        FileStore store = Files.getFileStore(path);
        String description =
                ByteSize.format(store.getUsableSpace()) + " free of " + ByteSize.format(store.getTotalSpace());
        if (!Files.isWritable(path)) {
            return new Finding(
                    item,
                    Finding.State.MISSING,
                    description + ", not writable",
                    "make " + path + " writable for this user");
        }
        return store.getUsableSpace() >= minBytes
                ? new Finding(item, Finding.State.OK, description, "")
                : new Finding(item, Finding.State.WARNING, description, advice);
    }

    /** Checks the space in the user's folder into which native libraries are unpacked on first use. */
    private static Finding nativeCacheSpace() throws IOException {
        String home = System.getenv().getOrDefault("DJL_CACHE_DIR", System.getProperty("user.home"));
        return checkFreeSpace(
                "disk home", Path.of(home), GIB, "libtorch is unpacked there: free 1 GiB, or set DJL_CACHE_DIR");
    }

    private static Finding libtorch() {
        try (DeviceThread device = DeviceThread.start(Placement.CUDA, DeviceSettings.DEFAULT)) {
            Map<String, String> facts = device.call("facts", () -> {
                try (KernelLibrary library = KernelLibrary.open()) {
                    return DeviceFingerprint.items(library);
                }
            });
            boolean cuda = facts.get("libtorch.features").contains("CUDA");
            return new Finding(
                    "libtorch",
                    Finding.State.OK,
                    facts.get("libtorch") + (cuda ? " for CUDA and the CPU" : " for the CPU") + ", CPU kernels for "
                            + facts.get("cpu.capability"),
                    "");
        } catch (RuntimeException | LinkageError e) {
            String advice = Libtorch.installed()
                    .map(torch -> "run " + torch.installCommand())
                    .orElse(LIBTORCH_ADVICE);
            return new Finding("libtorch", Finding.State.MISSING, "cannot be loaded: " + rootCause(e), advice);
        }
    }

    private static Finding devices() {
        GpuSetup setup = GpuSetup.detect();
        if (!setup.ready() && setup.state() != GpuSetup.State.NO_GPU) {
            return Finding.warning(
                    "gpu",
                    (setup.name().isEmpty() ? "an NVIDIA device" : setup.name()) + ", not usable",
                    setup.problem());
        }
        int count = setup.ready() ? setup.count() : CudaDevices.detect().names().size();
        if (count == 0) {
            return new Finding("gpu", Finding.State.OK, "no NVIDIA device; train.device must be cpu", "");
        }
        String description = count + " NVIDIA device" + (count == 1 ? "" : "s");
        try (DeviceThread device = DeviceThread.start(Placement.CUDA, DeviceSettings.DEFAULT)) {
            Map<String, String> facts = device.call("facts", () -> {
                try (KernelLibrary library = KernelLibrary.open(Placement.CUDA)) {
                    return DeviceFingerprint.items(library);
                }
            });
            return new Finding(
                    "gpu",
                    Finding.State.OK,
                    description + ", CUDA " + facts.get("cuda") + ", compute capability " + facts.get("cuda.capability")
                            + "; steel doctor --gpu tests it",
                    "");
        } catch (RuntimeException | LinkageError e) {
            return new Finding(
                    "gpu", Finding.State.WARNING, description + ", not usable: " + rootCause(e), CUDA_ADVICE);
        }
    }

    /** Returns the message of the root cause. The wrapping exceptions only name the class that could not be loaded. */
    static String rootCause(Throwable failure) {
        Throwable innermost = failure;
        while (innermost.getCause() != null) {
            innermost = innermost.getCause();
        }
        return innermost.getMessage() == null ? innermost.toString() : innermost.getMessage();
    }

    private static Finding port() {
        try (ServerSocket socket = new ServerSocket(PORT, 1, InetAddress.getLoopbackAddress())) {
            return new Finding("port " + socket.getLocalPort(), Finding.State.OK, "free", "");
        } catch (IOException e) {
            return new Finding(
                    "port " + PORT,
                    Finding.State.WARNING,
                    "in use: " + e.getMessage(),
                    "another cluster may be running there; choose another port with steel up --port");
        }
    }

    /** Checks that the Python sandbox can be created and used. */
    private static Finding sandbox() {
        try {
            PythonSandbox.open();
            return new Finding("cage", Finding.State.OK, "code that a model generates can be run", "");
        } catch (IOException e) {
            return new Finding(
                    "cage", Finding.State.WARNING, "none; only steel eval --tasks humaneval needs it", e.getMessage());
        }
    }

    private static Finding chromium() {
        boolean installed = Stream.of("chromium", "chromium-browser", "google-chrome")
                .flatMap(name -> Stream.of(
                                System.getenv().getOrDefault("PATH", "").split(java.io.File.pathSeparator))
                        .map(folder -> Path.of(folder, name)))
                .anyMatch(Files::isExecutable);
        return installed
                ? new Finding("chromium", Finding.State.OK, "found", "")
                : new Finding(
                        "chromium",
                        Finding.State.WARNING,
                        "not found; only steel test needs it",
                        "apt-get update && apt-get install -y chromium");
    }
}
