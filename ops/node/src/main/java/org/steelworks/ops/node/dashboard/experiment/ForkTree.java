package org.steelworks.ops.node.dashboard.experiment;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobView;
import org.steelworks.core.spec.ForkSpec;

/**
 * A training job and the jobs that were forked from it.
 *
 * @param step the step at which the job was forked from its parent, or null if it is not a fork
 */
public record ForkTree(JobView job, @Nullable Long step, List<ForkTree> children) {

    /**
     * Builds the tree that contains a job, rooted at its oldest ancestor that is still listed.
     *
     * @param forks returns a job's fork specification, or null if the job is not a fork
     */
    static ForkTree of(JobView job, List<JobView> jobs, Function<JobView, @Nullable ForkSpec> forks) {
        List<JobView> byAge = jobs.stream()
                .filter(JobView::trains)
                .sorted(Comparator.comparingLong(JobView::submittedMs))
                .toList();
        // A parent is older than its fork, so there is no cycle even if a folder is reused.
        Map<String, JobView> byFolder = new HashMap<>();
        Map<JobId, JobView> parents = new HashMap<>();
        Map<JobId, List<JobView>> children = new HashMap<>();
        for (JobView candidate : byAge) {
            ForkSpec fork = forks.apply(candidate);
            JobView parent = fork == null ? null : byFolder.get(fork.run());
            if (parent != null) {
                parents.put(candidate.id(), parent);
                children.computeIfAbsent(parent.id(), id -> new ArrayList<>()).add(candidate);
            }
            byFolder.put(candidate.dir(), candidate);
        }
        JobView root = job;
        while (parents.containsKey(root.id())) {
            root = parents.get(root.id());
        }
        return subtree(root, children, forks);
    }

    private static ForkTree subtree(
            JobView job, Map<JobId, List<JobView>> children, Function<JobView, @Nullable ForkSpec> forks) {
        ForkSpec fork = forks.apply(job);
        return new ForkTree(
                job,
                fork == null ? null : fork.step(),
                children.getOrDefault(job.id(), List.of()).stream()
                        .map(child -> subtree(child, children, forks))
                        .toList());
    }

    /** Returns the jobs in pre-order. */
    Stream<JobView> jobs() {
        return Stream.concat(Stream.of(job), children.stream().flatMap(ForkTree::jobs));
    }
}
