package org.steelworks.ops.node.status;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.steelworks.core.device.DeviceReport;
import org.steelworks.core.job.JobView;
import org.steelworks.core.job.SchedulerNotice;
import org.steelworks.core.node.ClusterView;
import org.steelworks.core.node.JoinRefusals;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.run.machine.WorkerTime;
import org.steelworks.ops.platform.machine.NodeFigures;

/**
 * Tracks what a status board needs besides the latest values, mainly how long each condition has lasted. Confined to
 * the board's thread.
 */
final class BoardHistory {
    private static final int MAX_EXITS = 50;

    private final Map<String, RunFacts> runs = new HashMap<>();
    private final Map<String, Deque<Long>> workerExits = new HashMap<>();
    private final Map<String, Long> unreachableSinceMs = new HashMap<>();
    private final RefusedWorkers refusedWorkers = new RefusedWorkers();
    private final SlowWorkers slowWorkers = new SlowWorkers();
    private final FailingMirrors mirrors = new FailingMirrors();
    private final SkippingRuns skippingRuns = new SkippingRuns();
    private DeviceReport devices = DeviceReport.EMPTY;
    private final Map<String, NodeDuties> duties = new TreeMap<>();
    private SchedulerNotice.Journal journal = SchedulerNotice.Journal.UNKNOWN;
    private ClusterFacts.Scheduler scheduler;

    BoardHistory(long nowMs) {
        this.scheduler = new ClusterFacts.Scheduler(nowMs, "", true, Reason.NONE, nowMs);
    }

    void scheduler(ClusterFacts.Scheduler report) {
        scheduler = report;
    }

    void journal(SchedulerNotice.Journal report) {
        journal = report;
    }

    void duties(NodeDuties report) {
        duties.put(report.node(), report);
    }

    ControlPlane control(long nowMs) {
        boolean leads = nowMs - scheduler.receivedMs() < AlertRule.SCHEDULER_TIMEOUT_MS
                && !scheduler.node().isEmpty();
        return new ControlPlane(
                leads ? scheduler.node() : "", leads && scheduler.accepting(), journal, List.copyOf(duties.values()));
    }

    /** @param report null while a new scheduler reads its journal. The last record stays in force meanwhile */
    void devices(DeviceReport report) {
        if (report != null) {
            devices = report;
        }
    }

    /**
     * Records a job update.
     *
     * @param before the job's previous view, or null
     */
    void job(JobView before, JobView job, long nowMs) {
        String id = job.id().value();
        if (job.state().ended()) {
            forgetRun(id);
        } else {
            if (before != null && before.state().ended()) {
                mirrors.forgetJob(id);
            }
            runs.put(id, runs.getOrDefault(id, RunFacts.initial(nowMs)).withView(before, job, nowMs));
        }
    }

    void forgetJob(String id) {
        skippingRuns.forgetJob(id);
        mirrors.forgetJob(id);
        forgetRun(id);
    }

    private void forgetRun(String id) {
        refusedWorkers.forgetJob(id);
        slowWorkers.forgetJob(id);
        runs.remove(id);
    }

    void times(String job, List<WorkerTime> times) {
        runs.computeIfPresent(job, (id, facts) -> facts.withTimes(times));
    }

    void event(RunEvent event) {
        mirrors.onEvent(event);
        skippingRuns.onEvent(event);
        runs.computeIfPresent(event.job(), (job, facts) -> facts.withEvent(event));
        if (runs.containsKey(event.job())) {
            refusedWorkers.onEvent(event);
            slowWorkers.onEvent(event);
        }
    }

    /**
     * Records a worker exit if its restart count has increased.
     *
     * @param before the worker's previous view, or null
     */
    void worker(WorkerView before, WorkerView worker, long nowMs) {
        if (before == null || worker.restarts() <= before.restarts()) {
            return;
        }
        Deque<Long> exits = workerExits.computeIfAbsent(worker.id(), id -> new ArrayDeque<>());
        exits.addLast(nowMs);
        if (exits.size() > MAX_EXITS) {
            exits.removeFirst();
        }
    }

    void forgetWorker(String id) {
        workerExits.remove(id);
    }

    /** Updates the reachability of the members, and returns the names of the nodes that are no longer members. */
    Set<String> members(List<ClusterView.Member> before, List<ClusterView.Member> current, long nowMs) {
        Set<String> removedNodes = new HashSet<>();
        for (ClusterView.Member member : before) {
            removedNodes.add(member.node());
        }
        Set<String> addresses = new HashSet<>();
        for (ClusterView.Member member : current) {
            removedNodes.remove(member.node());

            addresses.add(member.address());
            if (member.reachable()) {
                unreachableSinceMs.remove(member.address());
            } else {
                unreachableSinceMs.putIfAbsent(member.address(), nowMs);
            }
        }
        removedNodes.forEach(refusedWorkers::forgetNode);
        removedNodes.forEach(duties::remove);
        unreachableSinceMs.keySet().retainAll(addresses);
        return removedNodes;
    }

    Map<String, RunFacts> runs() {
        return Map.copyOf(runs);
    }

    ClusterFacts facts(
            List<ClusterView.Member> members,
            NodeRoster roster,
            List<JoinRefusals.Refusal> refused,
            List<NodeFigures> nodes,
            List<WorkerView> workers,
            Collection<JobView> jobs,
            long nowMs) {
        Map<String, Integer> recentExits = new HashMap<>();
        workerExits.values().forEach(exits -> {
            while (!exits.isEmpty() && nowMs - exits.getFirst() > AlertRule.RESTART_WINDOW_MS) {
                exits.removeFirst();
            }
        });
        workerExits.values().removeIf(Deque::isEmpty);
        workerExits.forEach((worker, exits) -> recentExits.put(worker, exits.size()));
        return new ClusterFacts(
                scheduler,
                control(nowMs),
                members,
                roster.missing(),
                roster.ephemeral(),
                refused,
                unreachableSinceMs,
                nodes,
                workers,
                recentExits,
                refusedWorkers.current(),
                slowWorkers.current(),
                mirrors.current(),
                devices,
                skippingRuns.current(),
                jobs,
                runs);
    }
}
