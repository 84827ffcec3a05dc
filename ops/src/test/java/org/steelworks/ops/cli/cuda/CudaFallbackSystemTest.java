package org.steelworks.ops.cli.cuda;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.io.Disk;
import org.steelworks.gpu.bridge.CudaInstallation;
import org.steelworks.gpu.bridge.InstalledTorch;
import org.steelworks.ops.admin.cuda.BridgeCompiler;
import org.steelworks.ops.admin.cuda.CudaInstaller;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.cli.TinyRun;

/** Tests which kernels a real run takes on the stand-in when the fused ones fail, and that it keeps them. */
@Tag("cuda")
@Tag("stand-in")
@Timeout(300)
class CudaFallbackSystemTest {
    private static final int STEPS = 6;
    private static final String WARNING = "warning: the run uses the stock kernels";
    private static final String WRONG_VALUES =
            "of_up.values[k] = d.values[k] * silu;\nof_up.values[k] = d.values[k] * s;\n";
    private static final String WRONG_ADDRESSES =
            "if (first.outer >= z.outer) return;\nif (first.outer > z.outer) return;\n";

    private static Path recipe;
    private static String stockHash;
    private static String fusedHash;

    @TempDir
    private Path folder;

    private record Output(int exitCode, String text) {}

    @BeforeAll
    static void trainWithBothSets(@TempDir Path shared) throws Exception {
        recipe = TinyRun.write(shared, STEPS);
        Files.writeString(
                recipe,
                Files.readString(recipe)
                        .replace("precision: fp32", "precision: bf16-mixed\n  device: cuda")
                        .replace("replicas: all", "threads_per_worker: 1"));
        Path stock = Files.createDirectory(shared.resolve("stock"));
        Path fused = Files.createDirectory(shared.resolve("fused"));
        assertThat(succeeds(train(stock, Map.of(), "--set=train.kernels=stock")))
                .doesNotContain(WARNING);
        assertThat(succeeds(train(fused, Map.of()))).doesNotContain(WARNING);
        stockHash = Steel.hash(stock.resolve("run"));
        fusedHash = Steel.hash(fused.resolve("run"));
        assertThat(fusedHash).isNotEqualTo(stockHash);
        assertThat(kernelSet(stock)).isEqualTo("stock");
        assertThat(kernelSet(fused)).isEqualTo("fused");
    }

    @Test
    void aDamagedKernelGivesAWarningAndTheRunKeepsTheStockKernelsAfterARepair() throws Exception {
        Path damage = Files.writeString(folder.resolve("edit-0"), WRONG_VALUES);

        assertThat(succeeds(train(folder, Map.of())))
                .contains(WARNING, "the kernel swiglu_backward does not give its known answer");
        assertThat(Steel.hash(run())).isEqualTo(stockHash);
        assertThat(run().resolve("events.jsonl")).content().contains("\"kernels\"", WARNING);

        Files.delete(damage);
        succeeds(steel(folder, Map.of(), "continue", run(), "--steps", "+2"));
        assertThat(kernelSet(folder)).isEqualTo("stock");
        assertThat(StepLedgerReader.chapter(new DirectoryStore(run()), "").number())
                .isEqualTo(1);
    }

    @Test
    void aKernelThatCrashesTheGpuGivesAWarningToo() throws Exception {
        Files.writeString(folder.resolve("edit-0"), WRONG_ADDRESSES);

        assertThat(succeeds(train(folder, Map.of())))
                .contains(WARNING, "an illegal memory access")
                .doesNotContain("retired");
        assertThat(Steel.hash(run())).isEqualTo(stockHash);
    }

    @Test
    void aWorkerThatAlwaysDiesWhileItLoadsTheKernelsFailsTheRunWithItsLog() throws Exception {
        // The stand-in ends its process if it cannot build a kernel.
        Files.writeString(folder.resolve("edit-0"), "if (first.outer >= z.outer) return;\nno statement\n");

        Output failed = train(folder, Map.of());

        assertThat(failed.exitCode).as(failed.text).isEqualTo(1);
        assertThat(failed.text).contains("no worker can take part", "crashed 3 times", "cannot compile");
    }

    @Test
    void withoutNvrtcARunWarnsUnlessItDemandsTheFusedKernels() throws Exception {
        Map<String, String> environment = installWithoutNvrtc();

        Output demanding = train(folder, environment, "--set=train.kernels=fused");
        assertThat(demanding.exitCode).as(demanding.text).isEqualTo(1);
        assertThat(demanding.text)
                .contains(
                        "the run needs the fused kernels", "NVRTC (libnvrtc.so.13) cannot be loaded", "another folder");
        Disk.delete(run());

        assertThat(succeeds(train(folder, environment)))
                .contains(WARNING, "NVRTC (libnvrtc.so.13) cannot be loaded", "steel gpu install");
        assertThat(Steel.hash(run())).isEqualTo(stockHash);
    }

    /** Installs for the stand-in's PyTorch without the folders of NVIDIA's libraries, and returns the setting for it. */
    private Map<String, String> installWithoutNvrtc() throws IOException {
        InstalledTorch whole = CudaInstallation.find().orElseThrow().torch();
        Path root = folder.resolve("cuda");
        new CudaInstaller(root, () -> BridgeCompiler.find(Map.of(), Path.of(System.getProperty("java.home"))), _ -> {})
                .install(new InstalledTorch(
                        whole.build(),
                        whole.python(),
                        whole.folder(),
                        List.of(whole.folder().resolve("lib"))));
        return Map.of(CudaInstallation.VARIABLE, root.toString());
    }

    @Test
    void aRunThatNeedsADamagedWorkerGivesAllWorkersTheStockKernels() throws Exception {
        Files.writeString(folder.resolve("edit-1"), WRONG_VALUES);

        assertThat(succeeds(train(folder, Map.of(), "--workers=2"))).contains(WARNING, "/w1");
        assertThat(Steel.hash(run())).isEqualTo(stockHash);
    }

    @Test
    void aRunThatCanDoWithoutADamagedWorkerKeepsTheFusedKernelsUntilANewChapter() throws Exception {
        Files.writeString(folder.resolve("edit-0"), WRONG_VALUES);

        assertThat(succeeds(train(folder, Map.of(), "--set=cluster.workers.max=2")))
                .doesNotContain(WARNING);
        assertThat(Steel.hash(run())).isEqualTo(fusedHash);

        Output refused = steel(folder, Map.of(), "continue", run(), "--steps", "+2", "--workers=1");
        assertThat(refused.exitCode).as(refused.text).isEqualTo(1);
        assertThat(refused.text).contains("the run needs the fused kernels", "swiglu_backward", "--new-chapter");

        succeeds(steel(
                folder,
                Map.of(),
                "train",
                run().resolve("recipe.resolved.yaml"),
                "--dir",
                run(),
                "--resume",
                "--new-chapter",
                "--workers=1"));
        assertThat(run().resolve("events.jsonl")).content().contains("kernels.set was fused, now stock");
        assertThat(kernelSet(folder)).isEqualTo("stock");
    }

    @Test
    void aRunWithoutItsFingerprintAndAForkOfItKeepTheFusedKernels() throws Exception {
        succeeds(train(folder, Map.of()));
        Disk.delete(run().resolve("checkpoints"));
        Disk.delete(run().resolve("node"));

        succeeds(steel(folder, Map.of(), "ledger", "verify", run()));
        Path fork = folder.resolve("fork");
        succeeds(steel(folder, Map.of(), "fork", run(), "--at", 0, "--dir", fork));

        assertThat(Steel.hash(fork)).isEqualTo(fusedHash);
    }

    private Path run() {
        return folder.resolve("run");
    }

    private static String kernelSet(Path folder) throws IOException {
        return CheckpointLocation.find(folder.resolve("run"))
                .checkpoint()
                .manifest()
                .facts()
                .fingerprint()
                .items()
                .get("kernels.set");
    }

    private static Output train(Path folder, Map<String, String> environment, Object... options) throws Exception {
        return steel(
                folder,
                environment,
                Stream.concat(Stream.of("train", recipe, "--dir", folder.resolve("run")), Stream.of(options))
                        .toArray());
    }

    private static Output steel(Path folder, Map<String, String> environment, Object... arguments) throws Exception {
        Path output = folder.resolve("output");
        ProcessBuilder builder = SteelProcess.builder(List.of("-XX:+UseSerialGC"), List.of(arguments))
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        builder.environment().put("STAND_IN_FOLDER", folder.toString());
        builder.environment().putAll(environment);
        Process process = builder.start();
        try {
            return new Output(process.waitFor(), Files.readString(output));
        } finally {
            SteelProcess.kill(process);
        }
    }

    private static String succeeds(Output output) {
        assertThat(output.exitCode).as(output.text).isZero();
        return output.text;
    }
}
