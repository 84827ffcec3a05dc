package org.steelworks.ops.node.status;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.core.home.FolderCheck;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.node.ClusterView;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.node.status.Alert.Kind;
import org.steelworks.ops.platform.machine.ByteSize;
import org.steelworks.ops.platform.machine.NodeFigures;

/**
 * Derives the cluster's alerts, sorted by severity and then oldest first. Problems that resolve themselves within about
 * a minute are omitted, so that every alert deserves a response.
 */
final class AlertRule {
    /** The time without a report after which the scheduler is considered down. It normally reports every 5 s. */
    static final long SCHEDULER_TIMEOUT_MS = 15_000;
    /** How long a job may wait without an alert, for example for a worker to restart. */
    static final long MAX_WAIT_MS = 60_000;
    /** The window in which a worker's restarts are counted. */
    static final long RESTART_WINDOW_MS = 600_000;
    /** How long an alert about a past event stays. */
    static final long FAILURE_ALERT_DURATION_MS = 24 * 3_600_000L;

    /**
     * The tolerated clock skew. It allows for message latency, and for the age of a resource sample that is replayed to
     * a new status board.
     */
    private static final long MAX_CLOCK_SKEW_MS = 10_000;

    private static final int RESTART_ALERT_THRESHOLD = 5;
    private static final long UNREACHABLE_MS = 10_000;
    private static final long STARTUP_GRACE_MS = 30_000;
    private static final long MIN_STALL_TIMEOUT_MS = 120_000;
    private static final long FIRST_STEP_TIMEOUT_MS = 600_000;
    private static final long REPORT_TIMEOUT_MS = 3_600_000;
    private static final int STALL_TIMEOUT_STEPS = 20;
    private static final long DEFAULT_MAX_CHECKPOINT_AGE_MS = 2 * 3_600_000L;
    private static final long GIGABYTE = 1_000_000_000L;

    private final List<Alert> alerts = new ArrayList<>();
    private final ClusterFacts facts;
    private final long now;
    private final long idleWorkers;

    private AlertRule(ClusterFacts facts, long nowMs) {
        this.facts = facts;
        this.now = nowMs;
        this.idleWorkers = facts.workers().stream()
                .filter(worker -> worker.state() == WorkerView.State.IDLE && nowMs - worker.changedMs() >= MAX_WAIT_MS)
                .count();
    }

    static List<Alert> decide(ClusterFacts facts, long nowMs) {
        AlertRule rule = new AlertRule(facts, nowMs);
        rule.scheduler();
        rule.alerts.addAll(ControlAlerts.decide(facts.control(), nowMs));
        rule.checkNodes();
        facts.refused()
                .forEach(node -> rule.add(Kind.NODE_REFUSED, node.node(), node.firstMs(), node.reason(), node.node()));
        facts.nodes().forEach(rule::checkDisks);
        facts.nodes().forEach(rule::checkGpus);
        facts.nodes().forEach(rule::checkClockSkew);
        facts.workers().forEach(rule::worker);
        rule.alerts.addAll(DeviceAlerts.decide(facts, nowMs));
        facts.skippingRuns().forEach(event -> rule.addIfRecent(Kind.STEPS_SKIPPED, event));
        facts.refusedWorkers()
                .forEach(refused -> rule.add(
                        Kind.WORKERS_REFUSED,
                        refused.node(),
                        refused.sinceMs(),
                        refused.reason(),
                        refused.node(),
                        refused.job()));
        facts.slowWorkers().forEach(rule::slow);
        facts.jobs().forEach(rule::job);
        facts.jobs().forEach(rule::checkMirror);
        rule.alerts.sort(Comparator.comparing(Alert::kind).thenComparingLong(Alert::sinceMs));
        return List.copyOf(rule.alerts);
    }

    /**
     * Returns the alerts in {@code current}, keeping the earlier start time of those that were already in {@code before}.
     * A recorded start time stays as it is.
     */
    static List<Alert> withOriginalStartTimes(List<Alert> before, List<Alert> current) {
        Map<Map.Entry<Kind, String>, Long> sinceMs = new HashMap<>();
        before.forEach(alert -> sinceMs.merge(Map.entry(alert.kind(), alert.subject()), alert.sinceMs(), Math::min));
        return current.stream()
                .map(alert -> alert.kind().isDated()
                        ? alert
                        : alert.since(Math.min(
                                alert.sinceMs(),
                                sinceMs.getOrDefault(Map.entry(alert.kind(), alert.subject()), Long.MAX_VALUE))))
                .toList();
    }

    private void add(Kind kind, String subject, long sinceMs, Reason detail, Object... arguments) {
        List<String> texts = Stream.of(arguments).map(Object::toString).toList();
        alerts.add(new Alert(kind, subject, sinceMs, texts, detail == null ? Reason.NONE : detail));
    }

    private void scheduler() {
        ClusterFacts.Scheduler scheduler = facts.scheduler();
        if (now - scheduler.receivedMs() >= SCHEDULER_TIMEOUT_MS) {
            add(Kind.NO_SCHEDULER, "", scheduler.receivedMs(), Reason.NONE);
        } else if (!scheduler.accepting()) {
            add(Kind.SCHEDULER_REFUSES, "", scheduler.sinceMs(), scheduler.reason(), scheduler.node());
        }
    }

    // ---- nodes

    private void checkNodes() {

        int controlNodesUp = 0;
        for (ClusterView.Member member : facts.members()) {

            Long since = facts.unreachableSinceMs().get(member.address());
            // An ephemeral machine may vanish. A run that suffers from it has its own alert.
            if (!member.reachable()
                    && !facts.ephemeral().contains(member.node())
                    && since != null
                    && now - since >= UNREACHABLE_MS) {
                add(Kind.NODE_UNREACHABLE, member.node(), since, Reason.NONE, member.node(), member.address());
            }
            controlNodesUp += member.reachable()
                            && member.roles().contains("control")
                            && member.status().equals("up")
                    ? 1
                    : 0;
        }
        for (KnownNode node : facts.missing()) {
            if (node.state() == KnownNode.State.LOST) {
                add(Kind.NODE_LOST, node.name(), node.sinceMs(), Reason.NONE, node.name());
            }
        }
        int expected =
                facts.nodes().stream().mapToInt(NodeFigures::controlNodes).max().orElse(0);
        if (controlNodesUp < expected && !facts.members().isEmpty()) {
            add(Kind.CONTROL_NODES_MISSING, "", now, Reason.NONE, controlNodesUp, expected);
        }
    }

    private void checkDisks(NodeFigures node) {
        for (NodeFigures.Disk disk : node.disks()) {
            double freeFraction = disk.total() == 0 ? 1 : (double) disk.free() / disk.total();
            Kind kind = null;
            if (disk.shared()) {
                kind = freeFraction < 0.05 ? Kind.SHARED_MEMORY_FULL : null;
            } else if ((disk.free() < GIGABYTE && freeFraction < 0.1) || freeFraction < 0.005) {
                kind = Kind.DISK_FULL;
            } else if (disk.free() < 50 * GIGABYTE && freeFraction < 0.05) {
                kind = Kind.DISK_LOW;
            }
            if (kind != null) {
                add(
                        kind,
                        node.node(),
                        node.atMs(),
                        Reason.NONE,
                        node.node(),
                        disk.path(),
                        ByteSize.format(disk.free()));
            }
        }
    }

    private void checkGpus(NodeFigures node) {
        String damaged = node.devices().stream()
                .filter(device -> device.health().showsDamage())
                .map(NodeFigures.Device::name)
                .collect(Collectors.joining(", "));
        if (!damaged.isEmpty()) {
            add(Kind.GPU_ERRORS, node.node(), node.atMs(), Reason.NONE, node.node(), damaged);
        }
    }

    private void checkClockSkew(NodeFigures node) {
        long skewMs = Math.abs(node.clockAheadMs());
        if (skewMs >= MAX_CLOCK_SKEW_MS) {
            String skewText = skewMs < 2 * 60_000 ? skewMs / 1000 + " s" : skewMs / 60_000 + " min";
            add(Kind.CLOCK_WRONG, node.node(), node.heardMs(), Reason.NONE, node.node(), skewText);
        }
    }

    private void slow(SlowWorkers.Straggler slow) {
        if (slow.kind() == Kind.DATA_SLOW) {
            add(Kind.DATA_SLOW, slow.job(), slow.sinceMs(), slow.reason(), slow.job());
        } else {
            add(slow.kind(), slow.worker(), slow.sinceMs(), slow.reason(), slow.worker(), slow.job());
        }
    }

    private void worker(WorkerView worker) {
        int restarts = facts.workerExits().getOrDefault(worker.id(), 0);
        if (worker.state() == WorkerView.State.STOPPED
                && worker.lastFailure() != null
                && worker.lastFailure().is(ReasonCode.DRIVER_HANGS)) {
            add(Kind.DRIVER_HANGS, worker.id(), worker.changedMs(), worker.lastFailure(), worker.id());
        } else if (worker.state() == WorkerView.State.STOPPED) {
            add(Kind.WORKER_GIVEN_UP, worker.id(), worker.changedMs(), worker.lastFailure(), worker.id());
        } else if (restarts >= RESTART_ALERT_THRESHOLD) {
            add(Kind.WORKER_RESTARTS, worker.id(), worker.changedMs(), worker.lastFailure(), worker.id(), restarts);
        }
    }

    // ---- jobs

    private void addIfRecent(Kind kind, RunEvent event) {
        if (now - event.timeMs() < FAILURE_ALERT_DURATION_MS) {
            add(kind, event.job(), event.timeMs(), event.reason(), event.job());
        }
    }

    private void job(JobView job) {
        RunFacts run = facts.runs().get(job.id().value());
        if (job.state() == JobState.FAILED && now - job.changedMs() < FAILURE_ALERT_DURATION_MS) {
            add(Kind.JOB_FAILED, job, job.changedMs(), job.cause());
        } else if (run != null && !job.state().ended()) {
            checkWaiting(job, run);
            if (run.progressSignals().repeatingSinceMs() != 0) {
                add(
                        Kind.JOB_REPEATS,
                        job,
                        run.progressSignals().repeatingSinceMs(),
                        run.progressSignals().repeatingReason());
            }
            if (job.state().active()) {
                checkCheckpoints(job, run);
            }
        }
    }

    private void add(Kind kind, JobView job, long sinceMs, Reason detail, Object... extraArguments) {
        List<Object> arguments = new ArrayList<>(List.of(job.id().value(), job.name()));
        arguments.addAll(List.of(extraArguments));
        add(kind, job.id().value(), sinceMs, detail, arguments.toArray());
    }

    private void checkWaiting(JobView job, RunFacts run) {
        Reason reason = RunFacts.waitReason(job);
        long waitedMs = run.waitingSinceMs() == 0 ? 0 : now - run.waitingSinceMs();
        if (job.state() == JobState.QUEUED) {
            if (FolderCheck.isObstacle(reason)) {
                add(Kind.JOB_WAITS, job, run.waitingSinceMs(), reason);
            } else if ((reason.is(ReasonCode.CLUSTER_TOO_SMALL) || reason.is(ReasonCode.TOO_FEW_GPUS))
                    && waitedMs >= STARTUP_GRACE_MS) {
                add(
                        Kind.JOB_TOO_LARGE,
                        job,
                        run.waitingSinceMs(),
                        reason.is(ReasonCode.TOO_FEW_GPUS) ? reason : Reason.NONE,
                        reason.arguments().toArray());
            } else if ((reason.is(ReasonCode.JOB_STARTS) || reason.is(ReasonCode.ROOM_IS_MADE))
                    && waitedMs >= MAX_WAIT_MS
                    && idleWorkers > 0) {
                add(Kind.WORKERS_IDLE, job, run.waitingSinceMs(), reason, idleWorkers);
            }
        } else if (!reason.isEmpty()) {
            boolean reports = reason.is(ReasonCode.REPORTING) || reason.is(ReasonCode.REPORT_ON_CONTROL);
            if (waitedMs >= (reports ? REPORT_TIMEOUT_MS : MAX_WAIT_MS)) {
                add(Kind.JOB_WAITS, job, run.waitingSinceMs(), reason);
            }
        } else if (job.cleaning() == null) {
            checkStalled(job, run);
        }
    }

    private void checkStalled(JobView job, RunFacts run) {
        long since = run.lastStepAtMs() == 0 ? run.stateSinceMs() : run.lastStepAtMs();
        long allowedMs = Double.isNaN(run.stepSeconds())
                ? FIRST_STEP_TIMEOUT_MS
                : Math.max(MIN_STALL_TIMEOUT_MS, Math.round(STALL_TIMEOUT_STEPS * 1000 * run.stepSeconds()));
        if (now - since >= allowedMs && now - run.progressSignals().lastWorkingAtMs() >= MIN_STALL_TIMEOUT_MS) {
            add(Kind.JOB_STUCK, job, since, Reason.NONE, run.step());
        }
    }

    private void checkCheckpoints(JobView job, RunFacts run) {
        if (run.checkpointsFailingSinceMs() != 0) {
            add(
                    Kind.CHECKPOINTS_FAIL,
                    job,
                    run.checkpointsFailingSinceMs(),
                    run.checkpointFailure(),
                    job.step() - run.checkpointStep());
            return;
        }
        boolean checkpointOverdue = run.checkpointEvery() == 0
                ? now - Math.max(run.stateSinceMs(), run.lastCheckpointAtMs()) >= DEFAULT_MAX_CHECKPOINT_AGE_MS
                : job.step() - run.checkpointStep() > 2 * run.checkpointEvery() + 1;
        if (checkpointOverdue && job.state() == JobState.RUNNING && job.trains() && job.step() > run.checkpointStep()) {
            long since = run.lastCheckpointAtMs() == 0 ? run.stateSinceMs() : run.lastCheckpointAtMs();
            add(Kind.CHECKPOINT_OLD, job, since, Reason.NONE, job.step() - run.checkpointStep());
        }
    }

    private void checkMirror(JobView job) {
        FailingMirrors.Failure failure = facts.mirrors().get(job.id().value());
        if (failure != null && (!job.state().ended() || now - job.changedMs() < FAILURE_ALERT_DURATION_MS)) {
            String id = job.id().value();
            Alert.Variant variant = job.state().ended() ? Alert.Variant.ENDED : Alert.Variant.USUAL;
            alerts.add(new Alert(
                    Kind.MIRROR_BEHIND,
                    id,
                    failure.sinceMs(),
                    List.of(id, job.dir()),
                    failure.reason(),
                    variant,
                    List.of()));
        }
    }
}
