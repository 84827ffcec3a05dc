package org.steelworks.ops.cli.trust;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.io.Disk;
import org.steelworks.core.run.machine.AuditRecord;
import org.steelworks.ops.cli.FaultyDevices;
import org.steelworks.ops.cli.NodeProcesses;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;
import org.steelworks.ops.run.files.AuditFile;
import org.steelworks.ops.testkit.TinyModel;

/** Makes one of a real node's three workers wrong or slow. The simulation tests are the short form. */
@Tag("long")
@Tag("needs-compiler")
@Timeout(1200)
class AuditSystemTest {
    private static final String WORKER = "control/w1";

    private static final String THIRD_WORKER = "control/w2";

    private static FaultyDevices devices;
    private static NodeProcesses nodes;

    /** Deleted only after the node has ended, because the node writes the last plots of a job after the job's end. */
    private static Path testFolders;

    private Path dir;
    private TrainedRun run;
    private String job;

    @BeforeAll
    static void startNode(@TempDir Path shared) throws Exception {
        testFolders = shared;
        devices = FaultyDevices.build(shared.resolve("devices"));
        nodes = new NodeProcesses(shared.resolve("nodes"), devices.environment());
        start();
        nodes.awaitWorkers("idle", "idle", "idle");
    }

    private static void start() throws IOException {
        nodes.start(NodeProcesses.CONTROL, "control, data, gpu", "worker.slots = 3");
    }

    @BeforeEach
    void createFolder() throws IOException {
        dir = Files.createTempDirectory(testFolders, "test");
    }

    @AfterEach
    void repairDevice() throws IOException {
        devices.set(WORKER, 0, 0);
        nodes.steel("stop", job);
        nodes.ok("drain", WORKER, "--undo");
        nodes.ok("drain", THIRD_WORKER, "--undo");
        nodes.awaitWorkers("idle", "idle", "idle");
    }

    @AfterAll
    static void stopNode() throws InterruptedException {
        nodes.close();
    }

    @Test
    void shouldFindAWrongDeviceInTheLastStepWithDefaultOptions() throws Exception {
        devices.set(WORKER, 1e-4, 0);
        Path recipe = pretrain(12, 3, "");
        nodes.awaitJob(job, "succeeded", ".*");
        nodes.awaitAlert("worker_excluded");
        assertThat(AuditFile.read(run.dir()).superseded()).containsExactly(new AuditRecord.Span(WORKER, 1, 11L));
        assertThat(run.dir().resolve("checkpoints")).isDirectoryContaining("glob:**.doubtful");
        run.assertHealthy(recipe, dir.resolve("healthy"));
    }

    @Test
    void shouldRevokeTheLabelOfFinishedJobsAndRecomputeThemAsAdvised() throws Exception {
        devices.set(WORKER, 0, 0);
        Path recipe = pretrain(12, 3, "");
        String finished = job;
        nodes.awaitJob(finished, "succeeded", ".*");
        String fork = nodes.ok("fork", finished, "--at", 10, "--dir", dir.resolve("fork"));
        nodes.awaitJob(fork, "succeeded", ".*");
        awaitTrust(finished, "trust_audited");
        awaitTrust(fork, "trust_audited");
        String hash = run.hash(12);
        Files.move(dir.resolve("fork"), dir.resolve("away"));

        devices.set(WORKER, 0.01, 0);
        job = nodes.ok("submit", recipe, "--dir", dir.resolve("finder"));
        nodes.awaitAlert("worker_excluded");

        assertThat(awaitTrust(finished, "trust_revoked").path("state").asText()).isEqualTo("unchecked");
        assertThat(AuditFile.read(run.dir()).trustAt(12).devices()).containsExactly(WORKER);
        assertThat(awaitTrust(fork, "trust_unreviewed").path("state").asText()).isEqualTo("unchecked");
        Files.move(dir.resolve("away"), dir.resolve("fork"));
        nodes.awaitJob(job, "succeeded", ".*");
        devices.set(WORKER, 0, 0);
        nodes.ok("drain", WORKER, "--undo");
        nodes.awaitWorkers("idle", "idle", "idle");

        String warning = nodes.steel("job", finished).err();
        assertThat(warning).contains(WORKER + " took part in steps 1 to 12, and job " + job);
        List<String> commands = Pattern.compile("run steel ([^.\\n]+)")
                .matcher(warning)
                .results()
                .map(match -> match.group(1))
                .toList();
        assertThat(commands).containsExactly("ledger verify " + finished + " --from 1 --to 12", "resume " + finished);
        assertThat(nodes.ok((Object[]) commands.get(0).split(" "))).contains("to 12 repeat the ledger");
        // A job that has not succeeded is advised to fork.
        String again = nodes.ok("fork", finished, "--at", 0, "--dir", dir.resolve("again"));
        nodes.awaitJob(again, "succeeded", ".*");
        awaitTrust(again, "trust_audited");
        assertThat(new TrainedRun(dir.resolve("again")).hash(12)).isEqualTo(hash);
        nodes.ok((Object[]) commands.get(1).split(" "));
        nodes.awaitJob(finished, "succeeded", ".*");
        awaitTrust(finished, "trust_audited");
        assertThat(events()).contains("weights_unchanged");
        assertThat(run.hash(12)).isEqualTo(hash);

        awaitTrust(fork, "trust_start_revoked");
        assertThat(nodes.steel("resume", fork).err()).contains("cannot repair its own start");
    }

    private static JsonNode awaitTrust(String id, String reasonCode) {
        return Awaitility.await()
                .atMost(Duration.ofMinutes(3))
                .until(
                        () -> nodes.json("job", id, "--json").path("trust"),
                        trust -> trust.path("reason_code").asText().equals(reasonCode));
    }

    @Test
    void shouldRepairAGrpoRunWithLora() throws Exception {
        Path recipe = grpo(TinyRun.ENDLESS, "printf %s \"$line\"");
        devices.breakAndAwaitRepair(run, WORKER);
        nodes.awaitWorkers("running", "excluded", "running");
        stopAndCompare(recipe);
    }

    @Test
    void shouldFindNothingInRandomRewards() throws Exception {
        grpo(12, "head -c 8 /dev/urandom");
        nodes.awaitJob(job, "succeeded", ".*");
        assertThat(AuditFile.read(run.dir()).lastCleanStep()).isEqualTo(12);
        assertThat(events()).doesNotContain("audit_repeated", "disputed", "faulty");
    }

    @Test
    void shouldBorrowAnIdleWorkerIfTwoDisagreeInTheLastStep() throws Exception {
        devices.set(WORKER, 0.01, 0);
        Path recipe = pretrain(12, 2, "");

        nodes.awaitJob(job, "succeeded", "");

        nodes.awaitWorkers("idle", "excluded", "idle");
        run.assertHealthy(recipe, dir.resolve("healthy"));
    }

    @Test
    void shouldAlertAndContinueIfTwoWorkersDisagree() throws Exception {
        nodes.ok("drain", THIRD_WORKER);
        pretrain(TinyRun.ENDLESS, 2, ", audit_every: 20");
        run.awaitAudits(audits -> audits.lastCleanStep() > 20);
        devices.set(WORKER, 0.01, 0);
        nodes.awaitAlert("audit_disputed");
        run.awaitStep(run.steps() + 30);
        long clean = AuditFile.read(run.dir()).lastCleanStep();
        assertThat(new CheckpointCatalog(new DirectoryStore(run.dir().resolve("checkpoints"))).publishedSteps())
                .anyMatch(step -> step <= clean);
        assertThat(events()).doesNotContain("\"chapter\"", "\"faulty\"");

        // A third worker decides the dispute.
        nodes.ok("drain", THIRD_WORKER, "--undo");
        nodes.ok("scale", job, 3);
        run.awaitAudits(
                audits -> audits.lastCleanStep() > clean && audits.disputed().isEmpty());
        stopAndCompare(dir.resolve("tiny.yaml"));
    }

    @Test
    void shouldRepairWrongStepsThatWereSavedBeforeTheNodeDied() throws Exception {
        devices.set(WORKER, 0.01, 10);
        Path recipe = pretrain(60, 3, "");
        run.awaitStep(8);
        nodes.kill(NodeProcesses.CONTROL);
        start();
        run.awaitAudits(audits -> audits.lastCleanStep() == 60);
        nodes.awaitJob(job, "succeeded", ".*");
        run.assertHealthy(recipe, dir.resolve("healthy"));
    }

    /** A folder in place of the temporary file makes every write of {@code audits.json} fail. */
    @Test
    void shouldExcludeAWrongDeviceWhileItsVerdictCannotBeWritten() throws Exception {
        Path recipe = pretrain(TinyRun.ENDLESS, 3, ", audit_every: 20");
        run.awaitAudits(audits -> audits.lastCleanStep() > 0);
        Path obstacle = run.dir().resolve(AuditFile.FILE + ".tmp");
        Awaitility.await().ignoreExceptions().until(() -> Files.createDirectories(obstacle.resolve("content")) != null);
        devices.set(WORKER, 0.01, 0);

        nodes.awaitWorkers("running", "excluded", "running");
        nodes.awaitJob(job, "running", ".*cannot be written.*");

        Disk.delete(obstacle);
        run.awaitAudits(
                audits -> audits.rollback() == null && !audits.superseded().isEmpty());
        run.awaitStep(run.steps() + 10);
        stopAndCompare(recipe);
    }

    @Test
    void shouldReplaceAStragglerByASpare() throws Exception {
        devices.set("control/w0", 0, 10);
        devices.set("control/w2", 0, 10);
        devices.set(WORKER, 0, 25);
        try {
            Path recipe = pretrain(TinyRun.ENDLESS, 2, "");
            nodes.awaitWorkers("running", "idle", "running");
            assertThat(events())
                    .contains("slow_leaves", "straggler_replaced", "audit_clean")
                    .doesNotContain("unverified");
            stopAndCompare(recipe);
        } finally {
            devices.set("control/w0", 0, 0);
            devices.set("control/w2", 0, 0);
        }
    }

    private Path pretrain(int steps, int workers, String cluster) throws IOException {
        Path recipe = TinyRun.write(dir, steps);
        return submit(Files.writeString(
                recipe,
                Files.readString(recipe)
                        .replace("global_batch: 2", "global_batch: 6")
                        .replace("every_steps: 100", "every_steps: 5")
                        .replace(
                                "min: 1, max: 1}, replicas: all",
                                "min: " + workers + ", max: " + workers + "}" + cluster)));
    }

    /** A random model never answers correctly, so the reward is a digit of the checksum of a command's output. */
    private Path grpo(int steps, String command) throws IOException {
        TinyModel.write(dir.resolve("model"));
        Files.write(
                dir.resolve("rows.jsonl"),
                IntStream.range(0, 60)
                        .mapToObj(i -> "{\"prompt\": \"%d squared\", \"answer\": \"%d\"}".formatted(i, i * i))
                        .toList());
        Path reward = Files.writeString(
                dir.resolve("reward.sh"), "while read -r line; do " + command + " | cksum | cut -c 3; done\n");
        return submit(Files.writeString(dir.resolve("grpo.yaml"), """
                kind: grpo
                model: {init: model}
                lora: {rank: 4}
                data: {train: [{path: rows.jsonl}]}
                grpo: {completions: 3, prompt_tokens: 120, new_tokens: 4, reward: {command: [sh, "%s"]}}
                train:
                  steps: %d
                  global_batch: 3
                  micro_batch: 1
                  precision: fp32
                  optimizer: {lr: 1.0e-3}
                  schedule: {name: constant, warmup_steps: 1}
                checkpoint: {every_steps: 4}
                cluster: {workers: {min: 3, max: 3}, audit_every: 10}
                """.formatted(reward, steps)));
    }

    private Path submit(Path recipe) {
        run = new TrainedRun(dir.resolve("run"));
        job = nodes.ok("submit", recipe, "--dir", run.dir());
        return recipe;
    }

    private void stopAndCompare(Path recipe) throws IOException {
        nodes.ok("stop", job);
        nodes.awaitJob(job, "stopped", ".*");
        run.assertHealthy(recipe, dir.resolve("healthy"));
    }

    private String events() throws IOException {
        return Files.readString(run.dir().resolve("events.jsonl"));
    }
}
