package org.steelworks.ops.cli.cuda;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.core.io.Disk;
import org.steelworks.gpu.bridge.CudaInstallation;
import org.steelworks.gpu.bridge.InstalledTorch;
import org.steelworks.gpu.tensor.Libtorch;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.testkit.TinyModel;

/** Runs {@code steel gpu install} with real releases of PyTorch and a real compiler, and trains with the result. */
@Tag("cuda")
@Tag("stand-in")
@Timeout(3600)
class CudaInstallSystemTest {
    private static final int STEPS = 12;

    /** Releases of libtorch add in different orders, which changes a loss of about 4 in its seventh digit. */
    private static final double FP32_TOLERANCE = 1e-5;

    private final InstalledTorch oldest = CudaInstallation.find().orElseThrow().torch();

    @TempDir
    private Path folder;

    private InstallMachine machine;
    private Path recipe;

    @BeforeEach
    void writeRecipe() throws IOException {
        machine = new InstallMachine(folder);
        recipe = TinyRun.write(folder, STEPS);
    }

    @Test
    void aCpuTrainsThroughTheBridgeOfTheOldestAndOfTheLatestRelease() throws Exception {
        machine.environment.putAll(Map.of("LD_PRELOAD", "", "LD_LIBRARY_PATH", "", "CUDA_VISIBLE_DEVICES", ""));
        assertThat(train(0, "bundled", "cpu")).doesNotContain("warning");

        for (String release : List.of("oldest", "latest")) {
            assertThat(machine.run(0, "gpu", "install", "--python", environmentOf(release)))
                    .contains("now installed", "It uses PyTorch 2.");
            machine.environment.put(Libtorch.VARIABLE, "installed");
            train(0, release, "cpu");

            assertThat(libtorchOf(release)).contains("+cu13");
            assertThat(Steel.metric(folder.resolve(release), STEPS, "loss"))
                    .isCloseTo(Steel.metric(folder.resolve("bundled"), STEPS, "loss"), within(FP32_TOLERANCE));
        }
        assertThat(libtorchOf("oldest")).startsWith("2.11.").isNotEqualTo(libtorchOf("latest"));
        assertThat(machine.run(0, "gpu", "install", "--python", oldest.python()))
                .as("each release keeps its bridge")
                .contains("--new-chapter")
                .doesNotContain("Compiling");
    }

    /** Downloads the pinned packages from the index that pip would use. */
    @Test
    void aDownloadServesGpuRunsFromAnyPlaceAndCpuRunsKeepTheBundledBuild() throws Exception {
        assertThat(machine.run(0, "gpu", "install", "--download"))
                .contains("now installed", "PyTorch 2.11.0 for CUDA 13.0", "steel doctor --gpu");
        Path moved = Files.move(machine.root(), folder.resolve("moved, with spaces"));
        machine.environment.putAll(Map.of(CudaInstallation.VARIABLE, moved.toString(), "CXX", "no-such-compiler"));

        assertThat(machine.run(0, "gpu", "install", "--download")).contains("already installed");
        train(0, "gpu", "cuda", "--set=train.kernels=fused");
        train(0, "cpu", "cpu");

        assertThat(CudaInstallation.read(moved).orElseThrow().torch().build()).isEqualTo(oldest.build());
        assertThat(libtorchOf("gpu")).isEqualTo("2.11.0+cu130");
        assertThat(libtorchOf("cpu")).isEqualTo("2.7.1");
    }

    @Test
    void killedAndSimultaneousInstallationsLeaveOneWorkingBridge() throws Exception {
        Object[] install = {"gpu", "install", "--python", oldest.python()};
        Process killed = machine.start(folder.resolve("killed"), install);
        await().atMost(Duration.ofMinutes(5))
                .until(() -> Files.readString(folder.resolve("killed")).contains("Compiling")
                        && killed.children().findAny().isPresent());
        // Its compiler goes on, as after a real kill.
        killed.destroyForcibly().waitFor();
        assertThat(train(1, "early", "cuda")).contains("run steel gpu install");

        Process other = machine.start(folder.resolve("other"), install);
        String output = machine.run(0, install);

        assertThat(other.waitFor()).isZero();
        assertThat(output + Files.readString(folder.resolve("other"))).containsOnlyOnce("Compiling");
        Path bridge = CudaInstallation.read(machine.root()).orElseThrow().bridge();
        assertThat(Disk.list(machine.root(), Files::isDirectory)).containsExactly(bridge);

        Files.delete(bridge.resolve("libtorch.so"));
        assertThat(train(1, "incomplete", "cuda")).contains("is incomplete", "run steel gpu install --python");
        Files.createSymbolicLink(bridge.resolve("libtorch.so"), Path.of(CudaInstallation.BRIDGE_FILE));
        Files.write(bridge.resolve(CudaInstallation.BRIDGE_FILE), new byte[100]);
        assertThat(train(1, "damaged", "cuda")).contains("cannot be loaded", "run steel gpu install --python");
        assertThat(machine.run(0, install)).contains("Compiling", "now installed");
        train(0, "repaired", "cuda");
    }

    @Test
    void anOldDriverOrCardIsRefusedUnlessTheInstallationIsForAnotherMachine() throws Exception {
        machine.environment.put("STAND_IN_DRIVER", "12.8");
        String advice = "the driver supports only CUDA 12.8, which is too old for PyTorch 2.11.0 for CUDA 13.0;"
                + " install NVIDIA's driver 580 or newer, or install a PyTorch for CUDA 12";

        assertThat(machine.run(1, "gpu", "install", "--download")).contains(advice, "--force");
        assertThat(machine.run(1, "gpu", "install", "--python", oldest.python()))
                .contains(advice, "--force");
        assertThat(machine.root()).doesNotExist();

        machine.environment.put(CudaInstallation.VARIABLE, System.getenv(CudaInstallation.VARIABLE));
        assertThat(machine.run(0, "gpu", "install", "--python", oldest.python(), "--force"))
                .contains(advice);
        assertThat(train(1, "driver", "cuda")).containsOnlyOnce(advice);

        machine.environment.putAll(Map.of("STAND_IN_DRIVER", "13.0", "STAND_IN_CARD", "v100"));
        assertThat(train(1, "card", "cuda"))
                .containsOnlyOnce("has no code for Stand-in, whose compute capability is 7.0");
    }

    /** The environment consists of links to the real PyTorch, and has a version file of its own. */
    @Test
    void anUpgradeOfPyTorchAsksForANewInstallation() throws Exception {
        Path torch = Files.createDirectories(folder.resolve("site/torch"));
        for (Path entry : Disk.list(oldest.folder(), entry -> !entry.endsWith("__pycache__"))) {
            Files.createSymbolicLink(torch.resolve(entry.getFileName()), entry);
        }
        String version = Files.readString(torch.resolve("version.py"));
        Files.delete(torch.resolve("version.py"));
        Files.writeString(torch.resolve("version.py"), version);
        machine.environment.put("PYTHONPATH", torch.getParent().toString());
        machine.run(0, "gpu", "install", "--python", oldest.python());

        Files.writeString(torch.resolve("version.py"), version.replace("2.11.0", "2.11.10"));

        assertThat(train(1, "stale", "cuda"))
                .containsOnlyOnce("was upgraded")
                .contains("run steel gpu install --python " + oldest.python());
        train(0, "cpu", "cpu");
        assertThat(machine.run(0, "gpu", "install", "--python", oldest.python()))
                .contains("Compiling the bridge for PyTorch 2.11.10");
        train(0, "renewed", "cuda");
    }

    @Test
    void theManualSetUpOfEarlierReleasesGetsItsReplacement() throws Exception {
        machine.environment.put(Libtorch.PATH_VARIABLE, folder.toString());

        assertThat(train(1, "manual", "cuda")).contains("unset it and PYTORCH_FLAVOR, and run steel gpu install");
    }

    private String train(int exitCode, String name, String device, String... options) throws Exception {
        List<Object> arguments = new ArrayList<>(List.of("train", recipe, "--dir", name));
        arguments.addAll(List.of("--workers=1", "--threads=1", "--set=train.device=" + device));
        arguments.addAll(List.of(options));
        return machine.run(exitCode, arguments.toArray());
    }

    private String libtorchOf(String run) throws IOException {
        return CheckpointLocation.find(folder.resolve(run))
                .checkpoint()
                .manifest()
                .facts()
                .fingerprint()
                .items()
                .get("libtorch");
    }

    private static String environmentOf(String release) throws IOException, InterruptedException {
        Process script = new ProcessBuilder(
                        TinyModel.home().resolve(".ci/pytorch").toString(), release)
                .redirectError(Redirect.INHERIT)
                .start();
        String folder = new String(script.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        assertThat(script.waitFor()).isZero();
        return folder;
    }
}
