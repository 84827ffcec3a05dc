package org.steelworks.ops.node.status;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.core.job.JobView;
import org.steelworks.core.node.ClusterView;
import org.steelworks.core.node.JoinRefusals;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.platform.machine.NodeFigures;

/**
 * Tracks what a status board needs besides the latest values, mainly how long each condition has lasted. Confined to
 * the board's thread.
 */
final class BoardHistory {
    private static final int MAX_ENDS = 50;

    private final Map<String, RunFacts> runs = new HashMap<>();
    private final Map<String, Deque<Long>> workerEnds = new HashMap<>();
    private final Map<String, Long> unreachable = new HashMap<>();
    private final RefusedWorkers refusedWorkers = new RefusedWorkers();
    private final SlowWorkers slowWorkers = new SlowWorkers();
    private final FailingMirrors mirrors = new FailingMirrors();
    private ClusterFacts.Scheduler scheduler;

    BoardHistory(long nowMs) {
        this.scheduler = new ClusterFacts.Scheduler(nowMs, "", true, Reason.NONE, nowMs);
    }

    void scheduler(ClusterFacts.Scheduler said) {
        scheduler = said;
    }

    /** {@code before} is the view that this one replaces, or null. */
    void job(JobView before, JobView job, long nowMs) {
        String id = job.id().value();
        if (job.state().ended()) {
            forgetRun(id);
        } else {
            if (before != null && before.state().ended()) {
                mirrors.forgetJob(id);
            }
            runs.put(id, runs.getOrDefault(id, RunFacts.begun(nowMs)).seen(before, job, nowMs));
        }
    }

    void forgetJob(String id) {
        mirrors.forgetJob(id);
        forgetRun(id);
    }

    private void forgetRun(String id) {
        refusedWorkers.forgetJob(id);
        slowWorkers.forgetJob(id);
        runs.remove(id);
    }

    void event(RunEvent event) {
        mirrors.happened(event);
        runs.computeIfPresent(event.job(), (job, facts) -> facts.happened(event));
        if (runs.containsKey(event.job())) {
            refusedWorkers.happened(event);
            slowWorkers.happened(event);
        }
    }

    /** {@code before} is the view that this one replaces, or null. */
    void worker(WorkerView before, WorkerView worker, long nowMs) {
        if (before == null || worker.restarts() <= before.restarts()) {
            return;
        }
        Deque<Long> ends = workerEnds.computeIfAbsent(worker.id(), id -> new ArrayDeque<>());
        ends.addLast(nowMs);
        if (ends.size() > MAX_ENDS) {
            ends.removeFirst();
        }
    }

    void forgetWorker(String id) {
        workerEnds.remove(id);
    }

    /** Updates the reachability of the members, and returns the names of the nodes that are no longer members. */
    Set<String> members(List<ClusterView.Member> before, List<ClusterView.Member> now, long nowMs) {
        Set<String> gone = new HashSet<>();
        for (ClusterView.Member member : before) {
            gone.add(member.node());
        }
        Set<String> addresses = new HashSet<>();
        for (ClusterView.Member member : now) {
            gone.remove(member.node());

            addresses.add(member.address());
            if (member.reachable()) {
                unreachable.remove(member.address());
            } else {
                unreachable.putIfAbsent(member.address(), nowMs);
            }
        }
        gone.forEach(refusedWorkers::forgetNode);
        unreachable.keySet().retainAll(addresses);
        return gone;
    }

    Map<String, RunFacts> runs() {
        return Map.copyOf(runs);
    }

    ClusterFacts facts(
            List<ClusterView.Member> members,
            List<KnownNode> missing,
            List<JoinRefusals.Refusal> refused,
            List<NodeFigures> nodes,
            List<WorkerView> workers,
            Collection<JobView> jobs,
            long nowMs) {
        Map<String, Integer> lately = new HashMap<>();
        workerEnds.values().forEach(ends -> {
            while (!ends.isEmpty() && nowMs - ends.getFirst() > AttentionRule.RESTARTS_WITHIN_MS) {
                ends.removeFirst();
            }
        });
        workerEnds.values().removeIf(Deque::isEmpty);
        workerEnds.forEach((worker, ends) -> lately.put(worker, ends.size()));
        return new ClusterFacts(
                scheduler,
                members,
                missing,
                refused,
                unreachable,
                nodes,
                workers,
                lately,
                refusedWorkers.now(),
                slowWorkers.now(),
                mirrors.now(),
                jobs,
                runs);
    }
}
