package org.steelworks.ops.node.dashboard;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobView;
import org.steelworks.core.spec.ForkSpec;

/**
 * A training job and the jobs that were forked from it.
 *
 * @param step at which it left its parent; null for a job that is no fork
 */
record ForkTree(JobView job, Long step, List<ForkTree> children) {

    /**
     * The whole family of a job, from its oldest ancestor that is still listed.
     *
     * @param forks gives null for a job that is no fork
     */
    static ForkTree of(JobView job, List<JobView> jobs, Function<JobView, ForkSpec> forks) {
        List<JobView> byAge = jobs.stream()
                .filter(JobView::trains)
                .sorted(Comparator.comparingLong(JobView::submittedMs))
                .toList();
        // a parent is older than its fork, so there is no cycle even where a folder is used again
        Map<String, JobView> byFolder = new HashMap<>();
        Map<JobId, JobView> parents = new HashMap<>();
        Map<JobId, List<JobView>> children = new HashMap<>();
        for (JobView one : byAge) {
            ForkSpec fork = forks.apply(one);
            JobView parent = fork == null ? null : byFolder.get(fork.run());
            if (parent != null) {
                parents.put(one.id(), parent);
                children.computeIfAbsent(parent.id(), id -> new ArrayList<>()).add(one);
            }
            byFolder.put(one.dir(), one);
        }
        JobView root = job;
        while (parents.containsKey(root.id())) {
            root = parents.get(root.id());
        }
        return below(root, children, forks);
    }

    private static ForkTree below(JobView job, Map<JobId, List<JobView>> children, Function<JobView, ForkSpec> forks) {
        ForkSpec fork = forks.apply(job);
        return new ForkTree(
                job,
                fork == null ? null : fork.step(),
                children.getOrDefault(job.id(), List.of()).stream()
                        .map(child -> below(child, children, forks))
                        .toList());
    }

    /** Parents before their forks. */
    Stream<JobView> jobs() {
        return Stream.concat(Stream.of(job), children.stream().flatMap(ForkTree::jobs));
    }
}
