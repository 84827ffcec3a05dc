package org.steelworks.ops.cli;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.steelworks.core.job.PostgresServer;
import org.steelworks.ops.admin.join.JobStorage;
import org.steelworks.ops.lab.LabCluster;
import org.steelworks.ops.lab.drill.DrillRun;

/**
 * A lab cluster (several simulated machines on this host), with helpers that run commands against its control nodes.
 */
public final class LabRun implements AutoCloseable {
    public static final Duration TIMEOUT = Duration.ofMinutes(3);

    /**
     * The model's hidden size. It is small because, with the C2 JIT disabled, gradient encryption would dominate a
     * larger model's step time.
     */
    public static final int HIDDEN_SIZE = 32;

    public static final List<String> SMALL_JVM_FLAGS =
            List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx384m");

    private final LabCluster lab;
    private final int controlNodeCount;
    private final List<Integer> ports = new ArrayList<>();
    private PostgresServer database;
    private Path submitted;

    /**
     * Creates a lab whose first machine is the control node. Each machine has one worker.
     *
     * @param flags additional JVM flags for the nodes
     */
    public LabRun(Path dir, String... flags) throws IOException {
        this(dir, 1, 1, Map.of(), flags);
    }

    public LabRun(Path dir, Map<String, String> environment, String... flags) throws IOException {
        this(dir, 1, 1, environment, flags);
    }

    private LabRun(Path dir, int controlNodeCount, int workers, Map<String, String> environment, String... flags)
            throws IOException {
        List<String> all = new ArrayList<>(SMALL_JVM_FLAGS);
        all.addAll(List.of(flags));
        List<String> launcher = new ArrayList<>(List.of("env"));
        environment.forEach((name, value) -> launcher.add(name + "=" + value));
        launcher.addAll(SteelProcess.builder(all, List.of()).command());
        this.lab = new LabCluster(dir, launcher, workers);
        this.controlNodeCount = controlNodeCount;
    }

    /**
     * Creates a lab whose first three machines are control nodes that share a job database. Each machine has its own
     * disk and the given number of workers.
     */
    public static LabRun withSharedDatabase(Path dir, int workers, String... flags)
            throws IOException, InterruptedException {
        LabRun run = new LabRun(dir, 3, workers, Map.of(), flags);
        try {
            run.database =
                    PostgresServer.start(run.lab.lab().bridge(), run.lab.lab().bridgeCommandPrefix());
            String url = run.database.url().replace("jdbc:postgresql://", "postgresql://steel@");
            run.lab.useSharedStorage(JobStorage.of(url, "", run.jobsDir(), true), run.controlNodeCount);
            return run;
        } catch (IOException | InterruptedException | RuntimeException e) {
            run.close();
            throw e;
        }
    }

    private Path jobsDir() {
        return lab.lab().localFolder().resolve("jobs");
    }

    public LabCluster lab() {
        return lab;
    }

    /** The shared job database, or null in a lab with one control node. */
    public PostgresServer database() {
        return database;
    }

    /** Runs a command through the ports that are forwarded into the lab. */
    public CliRun steel(Object... arguments) {
        return steelAs(lab.tokenFile(), arguments);
    }

    public CliRun steelAs(Path token, Object... arguments) {
        List<Object> all = new ArrayList<>(List.of(arguments));
        List<String> addresses =
                ports.stream().map(port -> "http://127.0.0.1:" + port).toList();
        all.addAll(List.of("--cluster", String.join(",", addresses), "--token-file", token));
        return CliRun.of(all.toArray());
    }

    /** Starts the machines. Returns a recipe that has the same path on every control node and on the host. */
    public Path startMachinesAndWriteRecipe(int machines) throws IOException {
        for (int i = 0; i < machines; i++) {
            lab.add();
        }
        return writeDrillRecipe();
    }

    /** Writes the drill recipe for machines that are already running. */
    public Path writeDrillRecipe() throws IOException {
        for (int machine = 2; machine <= controlNodeCount; machine++) {
            DrillRun.write(lab.folder(machine).resolve("drill"), HIDDEN_SIZE);
        }
        Path first = DrillRun.write(lab.folder(1).resolve("drill"), HIDDEN_SIZE);
        return controlNodeCount == 1
                ? first
                : DrillRun.write(lab.lab().localFolder().resolve("drill"), HIDDEN_SIZE);
    }

    /**
     * Submits a recipe that the control nodes can read, once they respond. Returns each control node's copy of the run.
     */
    public List<TrainedRun> submitted(Path recipe) throws IOException {
        forwardPorts();
        submitted = recipe;
        CliRun[] submitResult = new CliRun[1];
        await("the first machine answers").atMost(TIMEOUT).until(() -> {
            submitResult[0] = submitAgain();
            return submitResult[0].exitCode() == 0;
        });
        String job = submitResult[0].out().strip();
        List<TrainedRun> runs = new ArrayList<>();
        for (int machine = 1; machine <= controlNodeCount; machine++) {
            Path jobsDir = controlNodeCount == 1
                    ? lab.stateDir().resolve("jobs")
                    : lab.folder(machine).resolve("jobs");
            runs.add(new TrainedRun(jobsDir.resolve(job)));
        }
        return runs;
    }

    public void forwardPorts() throws IOException {
        await("the first machine serves").atMost(TIMEOUT).until(lab::isServing);
        for (int machine = ports.size() + 1; machine <= controlNodeCount; machine++) {
            ports.add(FreePort.find());
            lab.serve(machine, ports.get(machine - 1));
        }
    }

    /** Like {@link #submitted}, for a lab with one control node. */
    public TrainedRun submit(Path recipe) throws IOException {
        return submitted(recipe).get(0);
    }

    /** Repeats the submission with the same idempotency key. */
    public CliRun submitAgain() {
        return steel("submit", submitted, "--key", "once", "--no-upload");
    }

    /**
     * Stops the run, and checks that every copy is bit-identical to a fault-free single-worker run of the same length.
     */
    public void stopAndCompare(List<TrainedRun> copies, Path recipe, Path referenceDir) throws IOException {
        for (TrainedRun copy : copies) {
            await("the run ends with a checkpoint, and is copied")
                    .atMost(TIMEOUT)
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() -> {
                        steel("stop", copy.dir().getFileName());
                        return copy.stopped();
                    });
        }
        int last = 0;
        for (TrainedRun copy : copies) {
            last = Math.max(last, (int) copy.steps());
        }
        int steps = last;
        TrainedRun reference = TrainedRun.reference(recipe, referenceDir, steps);
        for (TrainedRun copy : copies) {
            await("its last lines are copied").atMost(TIMEOUT).until(() -> copy.steps() == steps);
            copy.assertSameAs(reference, steps);
        }
    }

    @Override
    public void close() throws IOException {
        try (lab) {
            if (database != null) {
                database.close();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while the database ended", e);
        }
    }
}
