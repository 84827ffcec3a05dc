package org.steelworks.ops.cli.cuda;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.generation.Chapter;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.NodeProcesses;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;

/** Moves a GPU run between hosts with different CPUs. */
@Tag("cuda")
@Tag("stand-in")
@Timeout(1200)
class CudaHostsSystemTest {

    private static final String INTEL =
            "vendor_id : GenuineIntel\ncpu family : 6\nmodel : 85\nmodel name : Old Xeon\nflags : sse sse2\n";
    private static final String AMD =
            "vendor_id : AuthenticAMD\ncpu family : 25\nmodel : 1\nmodel name : Rented EPYC\nflags : sse sse2 avx avx2 fma\n";

    @TempDir
    Path dir;

    @ParameterizedTest
    @ValueSource(strings = {"adamw", "muon"})
    void shouldKeepItsBitsAndItsChapter(String optimizer) throws Exception {
        Path recipe = writeRecipe(optimizer);
        TrainedRun run = new TrainedRun(dir.resolve("run"));

        try (NodeProcesses nodes = new NodeProcesses(dir.resolve("nodes"))) {
            nodes.start(NodeProcesses.CONTROL, "control, data");
            startHost(nodes, "intel", INTEL, "-XX:MaxVectorSize=16", 2);
            nodes.awaitWorkers("idle");
            String job = nodes.ok("submit", recipe, "--dir", run.dir());
            awaitLanes("intel", 4);
            run.awaitStep(run.steps() + 10);

            startHost(nodes, "amd", AMD, "-XX:MaxVectorSize=32", 3);
            awaitLanes("amd", 8);
            awaitStepsOf(run, 2);
            CliRun onCpus =
                    nodes.steel("submit", recipe, "--set", "train.device=cpu", "--set", "cluster.device_model=none");
            assertThat(onCpus.err()).as("the CPUs that the hosts report").contains("Old Xeon", "Rented EPYC");
            nodes.kill("intel");
            awaitStepsOf(run, 1);

            nodes.ok("stop", job);
            nodes.awaitJob(job, "stopped", ".*");
        }

        Chapter chapter = StepLedgerReader.chapter(new DirectoryStore(run.dir()), "");
        assertThat(chapter.number()).isOne();
        // The reference has this machine's CPU, one thread and the scalar form.
        run.assertHealthy(recipe, dir.resolve("reference"));

        long steps = StepLedgerReader.lastStep(new DirectoryStore(run.dir()), "");
        CliRun resumed = CliRun.of(
                "train",
                recipe,
                "--dir",
                dir.resolve("reference"),
                "--resume",
                "--threads",
                2,
                "--set",
                "train.steps=" + steps);
        assertThat(resumed.exitCode()).as(resumed.err()).isZero();
    }

    /** The embedding is large enough for several threads to share it. */
    private Path writeRecipe(String optimizer) throws IOException {
        Path recipe = TinyRun.write(dir, TinyRun.ENDLESS);
        Path config = dir.resolve("config.json");
        Files.writeString(config, Files.readString(config).replace("\"vocab_size\": 64", "\"vocab_size\": 6400"));
        return Files.writeString(
                recipe,
                Files.readString(recipe)
                        .replace("precision: fp32", "precision: bf16-mixed\n  reduce_dtype: bf16\n  device: cuda")
                        .replace("name: adamw", "name: " + optimizer)
                        .replace("grad_clip: 1.0", "grad_clip: 0.1")
                        .replace("max: 1}", "max: 2}, threads_per_worker: 1"));
    }

    private void startHost(NodeProcesses nodes, String name, String cpu, String vectorFlag, int threads)
            throws IOException {
        Path cpuInfo = Files.writeString(dir.resolve(name + ".cpuinfo"), cpu);
        nodes.start(
                name,
                "gpu",
                Map.of(
                        "STAND_IN_CPUINFO",
                        cpuInfo.toString(),
                        "JDK_JAVA_OPTIONS",
                        vectorFlag,
                        "CUDA_VISIBLE_DEVICES",
                        name.equals("amd") ? "1" : "0"),
                "worker { slots = 1, threads = " + threads + " }");
    }

    private void awaitLanes(String node, int lanes) {
        Path log = dir.resolve("nodes").resolve(node).resolve("logs/worker-0.log");
        Awaitility.await(log + " names " + lanes + " lanes")
                .atMost(Duration.ofMinutes(5))
                .until(() -> Files.exists(log) && Files.readString(log).contains("vectors of " + lanes + " lanes"));
    }

    /** Waits until this many workers have computed ten further steps. */
    private static void awaitStepsOf(TrainedRun run, int workers) throws IOException {
        long before = run.steps();
        Awaitility.await("steps of " + workers + " workers")
                .atMost(Duration.ofMinutes(5))
                .until(() -> Files.readAllLines(run.dir().resolve("metrics.jsonl")).stream()
                                .skip(before)
                                .filter(line -> line.contains("\"workers\":" + workers))
                                .count()
                        >= 10);
    }
}
