package org.steelworks.ops.cli;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.job.PostgresServer;
import org.steelworks.ops.admin.join.JobStorage;
import org.steelworks.ops.lab.LabCluster;
import org.steelworks.ops.lab.drill.DrillRun;

/** A lab of a test's own, and commands at its control nodes. */
final class LabRun implements AutoCloseable {
    static final Duration DEADLINE = Duration.ofMinutes(3);

    /** Of the model. Without the JVM's second compiler a wider one spends its steps on encrypting gradients. */
    static final int WIDTH = 32;

    static final List<String> SMALL = List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx384m");

    private final LabCluster lab;
    private final int controls;
    private final List<Integer> ports = new ArrayList<>();
    private PostgresServer database;
    private Path submitted;

    /**
     * The first machine has the jobs, and each has a worker.
     *
     * @param flags further ones of the nodes' JVMs
     */
    LabRun(Path dir, String... flags) throws IOException {
        this(dir, 1, 1, flags);
    }

    private LabRun(Path dir, int controls, int workers, String... flags) throws IOException {
        List<String> all = new ArrayList<>(SMALL);
        all.addAll(List.of(flags));
        this.lab = new LabCluster(dir, SteelProcess.builder(all, List.of()).command(), workers);
        this.controls = controls;
    }

    /** The first three machines can have the jobs, which are in a database; each has a disk of its own, and some workers. */
    static LabRun shared(Path dir, int workers, String... flags) throws IOException, InterruptedException {
        LabRun run = new LabRun(dir, 3, workers, flags);
        try {
            run.database =
                    PostgresServer.start(run.lab.lab().bridge(), run.lab.lab().atBridge());
            String url = run.database.url().replace("jdbc:postgresql://", "postgresql://steel@");
            run.lab.share(JobStorage.of(url, "", run.jobs(), true), run.controls);
            return run;
        } catch (IOException | InterruptedException | RuntimeException e) {
            run.close();
            throw e;
        }
    }

    private Path jobs() {
        return lab.lab().own().resolve("jobs");
    }

    LabCluster lab() {
        return lab;
    }

    /** Of several control nodes. */
    PostgresServer database() {
        return database;
    }

    /** Through the ways that lead from this machine into the lab. */
    CliRun steel(Object... arguments) {
        List<Object> all = new ArrayList<>(List.of(arguments));
        List<String> addresses =
                ports.stream().map(port -> "http://127.0.0.1:" + port).toList();
        all.addAll(List.of("--cluster", String.join(",", addresses), "--token-file", lab.token()));
        return CliRun.of(all.toArray());
    }

    /** Starts machines; gives a recipe that each control node finds under the same path, and this machine, too. */
    Path machinesWithDrillRun(int machines) throws IOException {
        for (int i = 0; i < machines; i++) {
            lab.add();
        }
        return drillRun();
    }

    /** The same recipe for machines that are already there. */
    Path drillRun() throws IOException {
        for (int machine = 2; machine <= controls; machine++) {
            DrillRun.write(lab.folder(machine).resolve("drill"), WIDTH);
        }
        Path first = DrillRun.write(lab.folder(1).resolve("drill"), WIDTH);
        return controls == 1 ? first : DrillRun.write(lab.lab().own().resolve("drill"), WIDTH);
    }

    /** Submits a recipe of the control nodes as soon as they answer; the files of its run, on each of them. */
    List<TrainedRun> submitted(Path recipe) throws IOException {
        await("the first machine serves").atMost(DEADLINE).until(lab::serves);
        for (int machine = 1; machine <= controls; machine++) {
            ports.add(FreePort.find());
            lab.serve(machine, ports.get(machine - 1));
        }
        submitted = recipe;
        CliRun[] answer = new CliRun[1];
        await("the first machine answers").atMost(DEADLINE).until(() -> {
            answer[0] = submitAgain();
            return answer[0].exitCode() == 0;
        });
        String job = answer[0].out().strip();
        List<TrainedRun> runs = new ArrayList<>();
        for (int machine = 1; machine <= controls; machine++) {
            Path jobs = controls == 1
                    ? lab.state().resolve("jobs")
                    : lab.folder(machine).resolve("jobs");
            runs.add(new TrainedRun(jobs.resolve(job)));
        }
        return runs;
    }

    /** The same where one machine has the jobs. */
    TrainedRun submit(Path recipe) throws IOException {
        return submitted(recipe).get(0);
    }

    /** With the key of the first time. */
    CliRun submitAgain() {
        return steel("submit", submitted, "--key", "once", "--no-upload");
    }

    /** Stops the run: each of its copies has the bits of one worker that trains as many steps undisturbed. */
    void stopAndCompare(List<TrainedRun> copies, Path recipe, Path calm) throws IOException {
        for (TrainedRun copy : copies) {
            await("the run ends with a checkpoint, and is copied")
                    .atMost(DEADLINE)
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
        TrainedRun undisturbed = TrainedRun.calm(recipe, calm, steps);
        for (TrainedRun copy : copies) {
            await("its last lines are copied").atMost(DEADLINE).until(() -> copy.steps() == steps);
            copy.assertSameAs(undisturbed, steps);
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
