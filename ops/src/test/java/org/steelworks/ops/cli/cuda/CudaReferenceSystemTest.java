package org.steelworks.ops.cli.cuda;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.io.Disk;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.ExampleRows;
import org.steelworks.data.finetune.example.RowsProgress;
import org.steelworks.ops.cli.NodeProcesses;
import org.steelworks.ops.jobs.eval.EvalMain;
import org.steelworks.ops.platform.machine.CudaDevices;
import org.steelworks.ops.run.finetune.ReferenceScorer;
import org.steelworks.ops.run.finetune.TuningExamples;
import org.steelworks.ops.run.recipe.RunRecipes;
import org.steelworks.ops.testkit.TinyModel;

/**
 * Tests the precomputation of DPO reference log-probabilities on emulated GPUs, in a cluster whose control node has no
 * GPU.
 */
@Tag("cuda")
@Tag("stand-in")
@Timeout(600)
class CudaReferenceSystemTest {
    private static final Duration WAIT = Duration.ofMinutes(2);
    private static final int PAIRS = 300;

    @TempDir
    private Path folder;

    @Test
    void shouldMatchSingleProcessRowsAfterAKillAndAStop() throws Exception {
        Path recipe = recipe();
        Path run = folder.resolve("run");
        try (NodeProcesses cluster = new NodeProcesses(folder.resolve("nodes"))) {
            cluster.start(NodeProcesses.CONTROL, "control", Map.of(CudaDevices.VARIABLE, ""));
            cluster.start("worker", "gpu", "worker.slots = 2");
            await().atMost(WAIT).until(() -> cluster.countUpMembers() == 2);
            String id = cluster.ok("submit", recipe, "--dir", run);

            await().atMost(WAIT)
                    .pollInterval(Duration.ofMillis(20))
                    .until(() -> run.resolve("reference.pass/scores").toFile().length() > 0);
            ProcessHandle.current()
                    .descendants()
                    .filter(CudaReferenceSystemTest::isScorer)
                    .forEach(ProcessHandle::destroyForcibly);
            await().atMost(WAIT)
                    .until(() -> Files.readString(run.resolve("events.jsonl")).contains("scorer_lost"));
            cluster.ok("stop", id);
            cluster.awaitJob(id, "stopped", ".*");
            Files.delete(run.resolve("run.log"));
            cluster.ok("resume", id);
            cluster.awaitJob(id, "succeeded", ".*");
        }
        assertThat(run.resolve("run.log")).content().contains("scorer_joined").doesNotContain(": 0 of " + PAIRS);
        assertThat(run.resolve("reference.pass")).doesNotExist();
        assertThat(folder.resolve("nodes/worker/reference-copies")).isEmptyDirectory();

        RunSpec.Training spec =
                RunRecipes.reader().read(recipe, Overrides.none()).training();
        Path singleProcessDir = Files.createDirectory(folder.resolve("alone"));
        try (ReferenceScorer scorer = new ReferenceScorer(
                ReferenceScorer.Settings.of(spec, folder, Arithmetic.NEWEST), folder.resolve("other"))) {
            ExampleRows.write(
                    TuningExamples.request(spec), spec.data().order(), singleProcessDir, scorer, RowsProgress.NONE);
        }
        assertThat(Disk.list(
                        singleProcessDir.resolve("train-1"),
                        file -> file.toString().endsWith(".bin")))
                .isNotEmpty()
                .allSatisfy(shard -> assertThat(shard)
                        .hasSameBinaryContentAs(run.resolve("examples").resolve(singleProcessDir.relativize(shard))));
    }

    private static boolean isScorer(ProcessHandle process) {
        try {
            return Files.readString(Path.of("/proc/" + process.pid() + "/cmdline"))
                    .contains(EvalMain.class.getName());
        } catch (IOException exited) {
            return false;
        }
    }

    private Path recipe() throws IOException {
        TinyModel.write(folder.resolve("model"));
        TinyModel.writeRun(folder.resolve("other"), 1);
        Files.write(
                folder.resolve("rows.jsonl"),
                IntStream.range(0, PAIRS)
                        .mapToObj(i ->
                                "{\"prompt\": \"%d+1\", \"chosen\": \"%d\", \"rejected\": \"no\"}".formatted(i, i + 1))
                        .toList());
        return Files.writeString(folder.resolve("recipe.yaml"), """
                kind: dpo
                model: {init: model}
                data: {train: [{path: rows.jsonl}]}
                dpo: {reference: other}
                train: {device: cuda, steps: 1, global_batch: 2, micro_batch: 1, schedule: {warmup_steps: 0}}
                cluster: {workers: {min: 2, max: 2}, threads_per_worker: 1}
                """);
    }
}
