package org.steelworks.ops.node.wiring;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobView;

/**
 * When the last control node shuts down, makes all runs save their last decided step, so that they resume from it after
 * the restart. If other control nodes remain, the runs continue on those instead.
 *
 * @param console receives progress messages
 */
record Suspension(LocalNode node, Consumer<String> console) {
    /** How long to wait for jobs that do not train, and for runs that have trouble saving. */
    private static final Duration GRACE = Duration.ofSeconds(30);

    /**
     * Returns once every run has been saved or has failed to save. A healthy save has no timeout, because its
     * coordinator detects dead and hung workers and reports a failing save in the job's status.
     */
    void run() {
        if (!isLastControlNode()) {
            JobScheduler.announceShutdown(node.system());
            return;
        }
        List<JobView> activeTrainingJobs = activeTrainingJobs();
        if (!activeTrainingJobs.isEmpty()) {
            console.accept(
                    "Saving the last decided step of " + joinedIds(activeTrainingJobs) + "; Ctrl-C exits immediately");
        }
        List<JobId> unfinished = suspend();
        long lastHealthyNs = System.nanoTime();
        while (!unfinished.isEmpty() && System.nanoTime() - lastHealthyNs < GRACE.toNanos()) {
            if (stillActive(unfinished).anyMatch(job -> job.reason().isEmpty())) {
                lastHealthyNs = System.nanoTime();
            }
            unfinished = suspend();
        }
        stillActive(unfinished)
                .forEach(job -> console.accept(
                        "Job " + job.id() + " was not saved, and resumes from its newest checkpoint: " + job.reason()));
    }

    private Stream<JobView> stillActive(List<JobId> unfinished) {
        return unfinished.isEmpty()
                ? Stream.empty()
                : activeTrainingJobs().stream().filter(job -> unfinished.contains(job.id()));
    }

    private boolean isLastControlNode() {
        Cluster cluster = Cluster.get(node.system());
        for (Member member : cluster.state().getMembers()) {
            boolean other = !member.uniqueAddress().equals(cluster.selfMember().uniqueAddress());
            if (other && member.hasRole("control") && member.status().equals(MemberStatus.up())) {
                return false;
            }
        }
        return true;
    }

    /** Active training jobs. A job may have decided one step more than it has recorded. */
    private List<JobView> activeTrainingJobs() {
        List<JobView> jobs = new ArrayList<>();
        JobId after = null;
        do {
            JobId from = after;
            JobAnswer answer = node.ask(replyTo -> new JobScheduler.ListJobs(from, Integer.MAX_VALUE, replyTo));
            if (!(answer instanceof JobAnswer.Listed page)) {
                return jobs;
            }
            page.jobs().stream()
                    .filter(job -> job.state().active() && job.trains())
                    .forEach(jobs::add);
            after = page.next() == null ? null : new JobId(page.next());
        } while (after != null);
        return jobs;
    }

    private static String joinedIds(List<JobView> jobs) {
        return jobs.stream().map(job -> job.id().toString()).collect(Collectors.joining(", "));
    }

    /** Requests the suspension of all jobs, and returns those that have not ended after a few seconds. */
    private List<JobId> suspend() {
        JobAnswer answer = node.ask(JobScheduler.Suspend::new);
        return answer instanceof JobAnswer.Suspended suspended ? suspended.unfinished() : List.of();
    }
}
