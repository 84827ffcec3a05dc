package org.steelworks.ops.cli.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.job.PostgresServer;
import org.steelworks.core.testkit.Faults;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.FreePort;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;

/**
 * Tests failover among three control nodes that share one database. A run must survive the loss of its coordinating
 * node.
 *
 * <p>The short forms are {@code ClusterSimulationTest}, {@code PostgresSystemTest} and {@code FolderCopyTest}.
 */
@Faults(25)
@Tag("needs-postgresql")
@Tag("long")
class ControlNodesSystemTest {
    private static final Duration DEADLINE = Duration.ofMinutes(5);
    private static final String WORKER = "worker";

    @TempDir
    Path dir;

    private final Map<String, Process> nodes = new LinkedHashMap<>();
    private final Map<String, Integer> ports = new LinkedHashMap<>();
    private PostgresServer database;
    /** Whether each node has a private folder mounted at the jobs path, to simulate separate machines. */
    private boolean separateDisks;

    @BeforeEach
    void startDatabase() throws Exception {
        database = PostgresServer.start();
    }

    @AfterEach
    void tearDown() throws Exception {
        for (Process node : nodes.values()) {
            node.destroyForcibly().waitFor();
        }
        database.close();
    }

    private static CliRun steel(Object... arguments) {
        CliRun run = CliRun.of(arguments);
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run;
    }

    private void start(String name, int workers) throws IOException {
        int port = FreePort.find();
        // detects a dead node sooner than in production, where a saturated CPU can look like a failure
        List<String> flags = List.of(
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Xmx384m",
                "-Dsteel.cluster.heartbeat-pause=4s",
                "-Dsteel.cluster.stable-after=2s",
                "-Dsteel.http.port=" + port);
        ports.put(name, port);
        Path bundle = dir.resolve("certificates").resolve(name + ".join");
        ProcessBuilder node = SteelProcess.builder(
                flags, List.of("node", "--join", bundle, "--dir", dir.resolve(name), "--workers", workers));
        if (separateDisks) {
            mountPrivateDisk(node, Files.createDirectories(disk(name)));
        }
        // the node saves its token in the user's configuration, so redirect that folder
        node.environment().put("XDG_CONFIG_HOME", dir.resolve("config").toString());
        nodes.put(
                name,
                node.redirectErrorStream(true)
                        .redirectOutput(dir.resolve(name + ".log").toFile())
                        .start());
    }

    /** Returns the folder that the given node sees at the jobs path. */
    private Path disk(String name) {
        return dir.resolve("disk-" + name);
    }

    private void mountPrivateDisk(ProcessBuilder node, Path disk) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                "unshare", "--mount", "sh", "-c", "mount --bind \"$1\" \"$2\" && shift 2 && exec \"$@\"", "sh"));
        command.add(disk.toString());
        command.add(Files.createDirectories(dir.resolve("jobs")).toString());
        command.addAll(node.command());
        node.command(command);
    }

    /** Runs a command against the given control node. */
    private CliRun runAt(String node, Object... arguments) {
        List<Object> all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of("--cluster", "http://127.0.0.1:" + ports.get(node)));
        all.addAll(List.of("--token-file", dir.resolve(node).resolve("state/token")));
        return CliRun.of(all.toArray());
    }

    /**
     * Returns the coordinating node, which keeps the run's lock file open. Other nodes open it only briefly, to copy
     * new data.
     */
    private String findCoordinator() {
        Map<String, Integer> consecutiveHits = new HashMap<>();
        await("somebody coordinates the run")
                .atMost(DEADLINE)
                .pollInterval(Duration.ofMillis(20))
                .until(() -> {
                    for (Map.Entry<String, Process> node : nodes.entrySet()) {
                        int times = hasRunLockOpen(node.getValue())
                                ? consecutiveHits.getOrDefault(node.getKey(), 0) + 1
                                : 0;
                        consecutiveHits.put(node.getKey(), times);
                    }
                    return consecutiveHits.values().stream().anyMatch(times -> times > 30);
                });
        return consecutiveHits.entrySet().stream()
                .max(Map.Entry.comparingByValue())
                .orElseThrow()
                .getKey();
    }

    private static boolean hasRunLockOpen(Process node) throws IOException {
        try (Stream<Path> descriptors = Files.list(Path.of("/proc", Long.toString(node.pid()), "fd"))) {
            return descriptors
                    .map(ControlNodesSystemTest::target)
                    .anyMatch(file -> file != null && file.endsWith("run.lock"));
        }
    }

    private static Path target(Path link) {
        try {
            return Files.readSymbolicLink(link);
        } catch (IOException closedMeanwhile) {
            return null;
        }
    }

    private String submit(Path recipe) {
        CliRun[] result = new CliRun[1];
        await("the cluster takes a job").atMost(DEADLINE).until(() -> {
            result[0] = runAt("node-1", "submit", recipe, "--key", "once");
            return result[0].exitCode() == 0;
        });
        return result[0].out().strip();
    }

    /**
     * Submits with a submitter token through a follower, so that the leader and its successor both need copies of the
     * uploads.
     */
    private String uploadAndSubmit(Path recipe) throws IOException {
        await("all control nodes are up").atMost(DEADLINE).until(() -> {
            CliRun status = runAt("node-3", "status", "--json");
            return status.exitCode() == 0
                    && new ObjectMapper()
                                    .readTree(status.out()).path("members").findValuesAsText("status").stream()
                                            .filter("up"::equals)
                                            .count()
                            == nodes.size();
        });
        CliRun created = runAt("node-3", "token", "create", "--role", "submitter", "--name", "ada");
        Path token = Files.writeString(dir.resolve("ada"), created.out());
        CliRun[] result = new CliRun[1];
        await().atMost(DEADLINE).untilAsserted(() -> {
            String url = "http://127.0.0.1:" + ports.get("node-3");
            result[0] = steel("submit", recipe, "--key", "once", "--cluster", url, "--token-file", token);
        });
        assertThat(result[0].err()).containsIgnoringCase("upload");
        return result[0].out().strip();
    }

    /** Waits until a step has run with the given number of workers. */
    private static void awaitWorkers(TrainedRun run, int workers) {
        await(workers + " workers train").atMost(DEADLINE).until(() -> {
            Path metrics = run.dir().resolve("metrics.jsonl");
            return Files.exists(metrics) && Files.readString(metrics).contains("\"workers\":" + workers);
        });
    }

    /** Starts three control nodes (one with a worker) and a node with a second worker. Returns the recipe. */
    private Path start(Path jobs, String... extraArguments) throws IOException {
        List<Object> init = new ArrayList<>(List.of(
                "cert",
                "init",
                "--host",
                "127.0.0.1,127.0.0.2,127.0.0.3",
                "--port",
                FreePort.find(),
                "--data-port",
                0,
                "--database",
                database.url().replace("jdbc:postgresql://", "postgresql://steel@"),
                "--jobs-dir",
                jobs,
                "--dir",
                dir.resolve("certificates")));
        init.addAll(List.of(extraArguments));
        steel(init.toArray());
        steel(
                "cert",
                "node",
                WORKER,
                "--host",
                "127.0.0.4",
                "--port",
                FreePort.find(),
                "--data-port",
                0,
                "--dir",
                dir.resolve("certificates"));
        Path recipe = TinyRun.write(Files.createDirectories(dir.resolve("shared/recipes")), TinyRun.ENDLESS);
        Files.writeString(recipe, Files.readString(recipe).replace("max: 1", "max: 2"));
        start("node-1", 0);
        start("node-2", 1);
        start("node-3", 0);
        start(WORKER, 1);
        return recipe;
    }

    /** All nodes share one jobs folder. */
    @Test
    void shouldContinueARunWhoseControlNodeIsKilled() throws Exception {
        Path recipe = start(dir.resolve("shared/jobs"));
        TrainedRun run = new TrainedRun(dir.resolve("shared/jobs").resolve(submit(recipe)));
        awaitWorkers(run, 2);

        String leader = findCoordinator();
        nodes.remove(leader).destroyForcibly().waitFor();
        long stepsAtFailure = run.steps();
        await("another control node goes on with it").atMost(DEADLINE).until(() -> run.steps() > stepsAtFailure + 100);

        String successor = findCoordinator();
        assertThat(successor).isNotEqualTo(leader).isNotEqualTo(WORKER);
        assertThat(Files.readString(run.dir().resolve("events.jsonl")))
                .as("no state was lost")
                .doesNotContain("has no holder at step");
        String other = nodes.keySet().stream()
                .filter(name -> !name.equals(successor) && !name.equals(WORKER))
                .findFirst()
                .orElseThrow();
        CliRun stopped = runAt(other, "stop", run.dir().getFileName());
        assertThat(stopped.exitCode()).as(stopped.err()).isZero();
        await("the run ends with a checkpoint")
                .atMost(DEADLINE)
                .until(() -> Files.readString(run.dir().resolve("events.jsonl")).contains("\"type\":\"ended\""));
        int steps = (int) run.steps();

        Path referenceDir = dir.resolve("calm");
        steel("train", recipe, "--dir", referenceDir, "--workers", 1, "--set", "train.steps=" + steps);
        run.assertSameAs(new TrainedRun(referenceDir), steps);
    }

    @Test
    @Tag("needs-root")
    void shouldContinueARunWhoseControlNodeIsLostWithItsDisk() throws Exception {
        separateDisks = true;
        Path recipe = start(dir.resolve("jobs"), "--jobs-copies");
        String job = uploadAndSubmit(recipe);
        Map<String, TrainedRun> runs = new LinkedHashMap<>();
        List.of("node-1", "node-2", "node-3")
                .forEach(node -> runs.put(node, new TrainedRun(disk(node).resolve(job))));
        for (TrainedRun run : runs.values()) {
            awaitWorkers(run, 2);
        }

        String leader = findCoordinator();
        nodes.remove(leader).destroyForcibly().waitFor();
        new DirectoryStore(dir).delete(disk(leader).getFileName().toString());
        runs.remove(leader);
        TrainedRun survivingCopy = runs.values().iterator().next();
        long stepsAtFailure = survivingCopy.steps();
        await("another control node goes on with it")
                .atMost(DEADLINE)
                .until(() -> survivingCopy.steps() > stepsAtFailure + 100);

        for (String node : runs.keySet()) {
            CliRun jobs = runAt(node, "jobs");
            assertThat(jobs.out()).as(jobs.err()).contains(job);
        }
        CliRun stopped = runAt(runs.keySet().iterator().next(), "stop", job);
        assertThat(stopped.exitCode()).as(stopped.err()).isZero();
        for (TrainedRun run : runs.values()) {
            await("the run ends with a checkpoint, and is copied")
                    .atMost(DEADLINE)
                    .until(() ->
                            Files.readString(run.dir().resolve("events.jsonl")).contains("\"type\":\"ended\""));
            assertThat(Files.readString(run.dir().resolve("events.jsonl")))
                    .as("no state and no record was lost")
                    .doesNotContain("has no holder at step")
                    .doesNotContain("files that are gone");
        }
        int steps = (int) survivingCopy.steps();
        Path referenceDir = dir.resolve("calm");
        steel("train", recipe, "--dir", referenceDir, "--workers", 1, "--set", "train.steps=" + steps);
        for (TrainedRun run : runs.values()) {
            run.assertSameAs(new TrainedRun(referenceDir), steps);
        }

        Path exported = dir.resolve("exported");
        steel("export", referenceDir, "--out", exported);
        for (String node : runs.keySet()) {
            Path out = dir.resolve("from-" + node);
            CliRun download = runAt(node, "download", job, "--out", out);
            assertThat(download.exitCode()).as(download.err()).isZero();
            assertThat(out.resolve("model.safetensors")).hasSameBinaryContentAs(exported.resolve("model.safetensors"));
        }
    }
}
