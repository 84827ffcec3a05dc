package org.steelworks.ops.node.dashboard;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.node.ClusterView;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.node.status.RunEvent;
import org.steelworks.ops.node.status.StatusBoard;
import org.steelworks.ops.node.status.WorkerView;
import org.steelworks.ops.platform.health.ActorView;
import org.steelworks.ops.platform.machine.NodeFigures;
import org.steelworks.ops.platform.machine.Processors;
import org.steelworks.ops.platform.machine.SampleGpu;
import org.steelworks.ops.run.curves.SampleSteps;

/**
 * Simulates the status reports of 128 nodes with 8 workers each, and of a scheduler with 200 jobs. One worker is restarting,
 * one actor is restarting, and the job {@link #STUCK_JOB} is stuck.
 */
final class LargeCluster {
    static final String STUCK_JOB = "sft-0107";
    /** The job that uses the first 512 workers. */
    static final String LARGEST_JOB = "pretrain-0101";

    private static final int NODES = 128;
    private static final int WORKERS_PER_NODE = 8;
    private static final int JOBS = 200;
    private static final long HOUR_MS = 3_600_000;
    private static final String[] KINDS = {"pretrain", "sft", "dpo", "grpo", "eval", "prepare", "pipeline"};
    private static final String[] ROLES = {
        "worker supervisor",
        "run coordinator",
        "feeder",
        "board post",
        "gradient mixer",
        "block server",
        "checkpoint keeper",
        "data node",
        "actor health",
        "shard reader"
    };
    private static final String[] QUEUE_REASONS = {
        "needs 64 workers, 12 of 1000 are free",
        "waits behind job pretrain-0121 (priority 5)",
        "waits for another run of the token 'students', which may have 8 workers at once",
        "waits for a run to end: 20 may run at once"
    };
    private static final String[] FAILURE_REASONS = {
        "the loss is not finite at step 4711, three times in a row: lower train.lr",
        "its folder /data/runs/old is not on the control node that goes on with it: keep runs on storage that all"
                + " control nodes see under the same path (steel.jobs.dir), then resume the job",
        "<b>model.json</b>: hidden_size 1000 is not a multiple of heads 16"
    };

    private final Consumer<StatusBoard.Command> board;
    private final String dir;
    private final long now = System.currentTimeMillis();

    /** @param dir the parent of the jobs' folders */
    LargeCluster(Consumer<StatusBoard.Command> board, String dir) {
        this.board = board;
        this.dir = dir;
    }

    private static String node(int number) {
        return String.format(Locale.ROOT, "node-%03d", number);
    }

    /** Writes the metrics of the largest run's first 40,000 steps. */
    void writeMetrics() throws IOException {
        Path run = Files.createDirectories(Path.of(dir, LARGEST_JOB));
        SampleSteps.write(
                run, 40_000, step -> Map.of("loss", 2 + 8 * Math.exp(-step / 5_000.0) + 0.1 * Math.sin(step * 1.7)));
    }

    /** Reports the resource usage of every node, stamped with the current time. */
    void reportMachines() {
        for (int node = 1; node <= NODES; node++) {
            reportNodeStats(node);
        }
    }

    /** Reports all members, actors, jobs, workers and events once. */
    void reportAll() {
        List<ClusterView.Member> members = new ArrayList<>();
        for (int node = 1; node <= NODES; node++) {
            List<String> roles = node <= 3 ? List.of("control", "data", "gpu") : List.of("gpu");
            members.add(
                    new ClusterView.Member("pekko://steel@10.0.0." + node + ":7601", node(node), roles, "up", true));
        }
        board.accept(new StatusBoard.MembersChanged(new ClusterView(members)));
        for (int node = 1; node <= NODES; node++) {
            reportActors(node);
        }
        for (int number = 1; number <= JOBS; number++) {
            board.accept(new StatusBoard.JobChanged(job(number, 0)));
        }
        step(1);
        for (int i = 300; i > 0; i--) {
            boolean recovered = i % 50 == 0;
            board.accept(new StatusBoard.RunHappened(new RunEvent(
                    now - i * 20_000L,
                    LARGEST_JOB,
                    recovered ? "recovered" : i % 50 == 1 ? "lost" : "checkpoint",
                    7L,
                    i % 50 == 1 ? "node-040/w2" : null,
                    40_000L - i,
                    i % 50 == 1 ? ReasonCode.PROCESS_KILLED.of() : Reason.NONE,
                    recovered ? 1.25 : null)));
        }
    }

    /** Reports a training step for all workers and their runs. */
    void step(long step) {
        for (int node = 1; node <= NODES; node++) {
            for (int slot = 0; slot < WORKERS_PER_NODE; slot++) {
                board.accept(new StatusBoard.WorkerChanged(worker(node, slot, step, node == 97 && slot == 3)));
            }
        }
        for (int number = 101; number <= 106; number++) {
            board.accept(new StatusBoard.JobChanged(job(number, step)));
        }
    }

    /** Reports another worker as lost. The next {@link #step} restores it. */
    void reportWorkerLost(int node, int slot) {
        board.accept(new StatusBoard.WorkerChanged(worker(node, slot, 0, true)));
    }

    private WorkerView worker(int node, int slot, long step, boolean lost) {
        String id = node(node) + "/w" + slot;
        boolean idle = node > 120;
        return new WorkerView(
                id,
                node(node),
                lost ? 0 : 4000 + slot,
                "cuda:" + slot,
                idle ? null : node <= 64 ? LARGEST_JOB : node <= 110 ? "pretrain-0102" : "sft-0103",
                lost ? WorkerView.State.LOST : idle ? WorkerView.State.IDLE : WorkerView.State.RUNNING,
                idle || lost ? 0 : 40_000 + step,
                idle || lost ? 0 : 7,
                lost ? 1 : 0,
                lost ? ReasonCode.PROCESS_KILLED.of() : null,
                now - HOUR_MS,
                idle ? now : now + step,
                null);
    }

    private void reportNodeStats(int node) {
        List<NodeFigures.Device> devices = new ArrayList<>();
        for (int slot = 0; slot < WORKERS_PER_NODE; slot++) {
            devices.add(new NodeFigures.Device(
                    "cuda:" + slot, 0.9 + slot / 100.0, 80L << 30, 70L << 30, SampleGpu.HEALTHY));
        }
        board.accept(new StatusBoard.NodeRead(new NodeFigures(
                node(node),
                System.currentTimeMillis(),
                3,
                96,
                0.31,
                1L << 40,
                1L << 39,
                List.of(new NodeFigures.Disk("/data", false, 8_000_000_000_000L, 5_000_000_000_000L)),
                devices,
                new Processors(false, 0, 0, 0),
                "0.1.0",
                "3f2a91bc",
                "0123456789ab",
                0)));
    }

    private void reportActors(int node) {
        for (int slot = 0; slot < WORKERS_PER_NODE; slot++) {
            board.accept(new StatusBoard.ActorChanged(new ActorView(
                    "/user/worker-supervisor/worker-" + slot,
                    "worker slot",
                    node(node),
                    ActorView.State.RUNNING,
                    0,
                    0,
                    now,
                    null,
                    0,
                    0,
                    0,
                    null,
                    0)));
        }
        for (int i = 0; i < ROLES.length; i++) {
            String path = "/user/" + ROLES[i].replace(' ', '-');
            boolean restarting = ROLES[i].equals("run coordinator") && node == 97;
            board.accept(new StatusBoard.ActorChanged(new ActorView(
                    path,
                    ROLES[i],
                    node(node),
                    restarting ? ActorView.State.RESTARTING : ActorView.State.RUNNING,
                    (node * 7 + i) % 5,
                    restarting ? 2 : 0,
                    now,
                    restarting ? "journal timed out" : null,
                    0,
                    0,
                    0,
                    path.endsWith("coordinator") ? "pretrain-0102" : null,
                    0)));
        }
    }

    /** Jobs 1 to 100 have finished, 101 to 120 are active, and the rest are queued. */
    private JobView job(int number, long step) {
        String kind = number <= 102 && number > 100 ? "pretrain" : KINDS[number % KINDS.length];
        String id = String.format(Locale.ROOT, "%s-%04d", number == 103 || number == 107 ? "sft" : kind, number);
        kind = id.substring(0, id.indexOf('-'));
        JobState state;
        String reason = "";
        if (number <= 100) {
            state = number % 10 == 3 ? JobState.FAILED : number % 10 == 6 ? JobState.STOPPED : JobState.SUCCEEDED;
            reason = state == JobState.FAILED
                    ? FAILURE_REASONS[number / 10 % FAILURE_REASONS.length]
                    : state == JobState.STOPPED ? "stopped on request" : "";
        } else if (number <= 120) {
            state = number == 107 ? JobState.STARTING : JobState.RUNNING;
            reason = number == 107 ? "waits for workers: 6 of the cluster's 1000 slots are ready, it needs 8" : "";
        } else {
            state = JobState.QUEUED;
            reason = QUEUE_REASONS[number % QUEUE_REASONS.length];
        }
        boolean running = state == JobState.RUNNING;
        boolean isTrainingJob = !List.of("eval", "prepare", "pipeline").contains(kind);
        // Jobs that ended more than a day ago raise no alert.
        long changedAtMs = number <= 100 ? now - (148 - number) * HOUR_MS : now - (201 - number) * 60_000L;
        return new JobView(
                new JobId(id),
                "study " + number + " of the " + kind + " team",
                kind,
                state,
                Reason.plain(reason),
                number % 6,
                state == JobState.QUEUED || number == 107 ? 0 : isTrainingJob ? 40_000 + step : 12,
                isTrainingJob ? 100_000 : 40,
                running && isTrainingJob ? 2.0 + number / 1000.0 : null,
                running && isTrainingJob ? 1_000_000.0 + number : null,
                running ? 7 : 0,
                number == 101 ? 512 : running && isTrainingJob ? 8 : 0,
                dir + "/" + id,
                changedAtMs - HOUR_MS,
                changedAtMs,
                running && kind.equals("prepare")
                        ? new JobView.Cleaning(5_000_000_000L, 40_000_000_000L, 900_000, 610_000, 3, 5400.0)
                        : null,
                null,
                0,
                null,
                null,
                false,
                JobView.Results.NONE,
                null,
                null);
    }
}
