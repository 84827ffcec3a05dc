package org.steelworks.ops.node.status;

import java.util.List;
import java.util.Map;
import org.steelworks.core.job.JobView;
import org.steelworks.core.node.ClusterView;
import org.steelworks.ops.platform.health.ActorView;
import org.steelworks.ops.platform.machine.NodeFigures;

/**
 * The state of the cluster at one moment, as the status pages show it.
 *
 * @param takenAtMs the time of the snapshot, in epoch milliseconds
 * @param changeId the id of the latest included change, from which a change stream can continue
 * @param members the cluster's members
 * @param workers the workers, sorted by id
 * @param jobs the jobs in submission order
 * @param actors the actors, sorted by role, node and path
 * @param events the recent events, newest first
 * @param nodes the resource usage of the nodes, sorted by name
 * @param runs the observed history of unfinished jobs, by id
 * @param alerts the alerts, most severe first
 * @param missing the nodes that are not members although they never left, sorted by name
 */
public record ClusterSnapshot(
        long takenAtMs,
        long changeId,
        List<ClusterView.Member> members,
        List<WorkerView> workers,
        List<JobView> jobs,
        List<ActorView> actors,
        List<RunEvent> events,
        List<NodeFigures> nodes,
        Map<String, RunFacts> runs,
        List<Alert> alerts,
        List<KnownNode> missing) {
    public ClusterSnapshot {
        members = List.copyOf(members);
        workers = List.copyOf(workers);
        jobs = List.copyOf(jobs);
        actors = List.copyOf(actors);
        events = List.copyOf(events);
        nodes = List.copyOf(nodes);
        runs = Map.copyOf(runs);
        alerts = List.copyOf(alerts);
        missing = List.copyOf(missing);
    }

    /** Returns a copy with a new time and new alerts. */
    ClusterSnapshot withAlerts(long nowMs, List<Alert> currentAlerts) {
        return new ClusterSnapshot(
                nowMs, changeId, members, workers, jobs, actors, events, nodes, runs, currentAlerts, missing);
    }
}
