package org.steelworks.ops.node.status;

import java.util.List;
import java.util.Map;
import org.steelworks.core.job.JobView;
import org.steelworks.core.node.ClusterView;
import org.steelworks.ops.platform.health.ActorView;
import org.steelworks.ops.platform.machine.NodeFigures;

/**
 * Everything a status page shows, at one moment.
 *
 * @param takenMs wall-clock time, milliseconds since 1970
 * @param changeId number of the newest change in it; streams of changes go on from here
 * @param members of the cluster
 * @param workers sorted by id
 * @param jobs in order of submission
 * @param actors sorted by role, then path
 * @param events newest first
 * @param nodes what nodes read of their machines, sorted by name
 * @param runs what was seen of jobs that have not ended, by id
 * @param attentions ways in which the cluster needs a person, worst first
 * @param missing nodes that are not members although they never left, sorted by name
 */
public record ClusterSnapshot(
        long takenMs,
        long changeId,
        List<ClusterView.Member> members,
        List<WorkerView> workers,
        List<JobView> jobs,
        List<ActorView> actors,
        List<RunEvent> events,
        List<NodeFigures> nodes,
        Map<String, RunFacts> runs,
        List<Attention> attentions,
        List<KnownNode> missing) {
    public ClusterSnapshot {
        members = List.copyOf(members);
        workers = List.copyOf(workers);
        jobs = List.copyOf(jobs);
        actors = List.copyOf(actors);
        events = List.copyOf(events);
        nodes = List.copyOf(nodes);
        runs = Map.copyOf(runs);
        attentions = List.copyOf(attentions);
        missing = List.copyOf(missing);
    }

    /** The same, still true at that time but for what needs a person. */
    ClusterSnapshot at(long nowMs, List<Attention> attentionsNow) {
        return new ClusterSnapshot(
                nowMs, changeId, members, workers, jobs, actors, events, nodes, runs, attentionsNow, missing);
    }
}
