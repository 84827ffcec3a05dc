package org.steelworks.core.job;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.QueueRule.Capacity;
import org.steelworks.core.job.QueueRule.Decision;
import org.steelworks.core.job.QueueRule.Grant;
import org.steelworks.core.job.QueueRule.Waiting;

class QueueRuleTest {
    private static final JobId A = new JobId("a");
    private static final JobId B = new JobId("b");
    private static final JobId C = new JobId("c");

    @Test
    void shouldStartJobsByPriorityThenSubmissionOrder() {
        Decision decision = QueueRule.decide(
                List.of(
                        new Waiting(A, 0, 1, 1, 1, null),
                        new Waiting(B, 5, 2, 1, 1, null),
                        new Waiting(C, 0, 3, 1, 1, null)),
                new Capacity(2, 2, 0, 10),
                new WorkerQuotaUsage());

        assertThat(decision.grants()).containsExactly(new Grant(B, 1), new Grant(A, 1));
        assertThat(reasonTexts(decision)).containsEntry(C, "the job needs 1 worker, 0 of 2 are free");
    }

    @Test
    void shouldCapGrantsAtTheJobMaximumAndTheFreeWorkers() {
        Decision decision = QueueRule.decide(
                List.of(new Waiting(A, 0, 1, 1, 3, null), new Waiting(B, 0, 2, 1, 8, null)),
                new Capacity(6, 5, 1, 10),
                new WorkerQuotaUsage());

        assertThat(decision.grants()).containsExactly(new Grant(A, 3), new Grant(B, 2));
    }

    @Test
    void shouldNotBackfillPastAJobWaitingForWorkers() {
        Decision decision = QueueRule.decide(
                List.of(new Waiting(A, 3, 1, 4, 4, null), new Waiting(B, 0, 2, 1, 1, null)),
                new Capacity(4, 2, 1, 10),
                new WorkerQuotaUsage());

        assertThat(decision.grants()).isEmpty();
        assertThat(reasonTexts(decision))
                .containsEntry(A, "the job needs 4 workers, 2 of 4 are free")
                .containsEntry(B, "the job is queued after job a (priority 3)");
    }

    @Test
    void shouldNotLetAnOversizedJobBlockTheQueue() {
        Decision decision = QueueRule.decide(
                List.of(new Waiting(A, 9, 1, 8, 8, null), new Waiting(B, 0, 2, 1, 1, null)),
                new Capacity(2, 2, 0, 10),
                new WorkerQuotaUsage());

        assertThat(decision.grants()).containsExactly(new Grant(B, 1));
        assertThat(reasonTexts(decision))
                .containsEntry(
                        A, "the job needs 8 workers, the cluster has 2: start more, or lower cluster.workers.min");
    }

    @Test
    void shouldStartJobsThatNeedNoWorkersUpToTheRunLimit() {
        Decision decision = QueueRule.decide(
                List.of(new Waiting(A, 0, 1, 0, 0, null), new Waiting(B, 0, 2, 0, 0, null)),
                new Capacity(0, 0, 1, 2),
                new WorkerQuotaUsage());

        assertThat(decision.grants()).containsExactly(new Grant(A, 0));
        assertThat(reasonTexts(decision)).containsEntry(B, "the job waits for a run to end: 2 may run at once");
    }

    @Test
    void shouldGiveFreeWorkersToRunsIfNoQueuedJobNeedsThem() {
        List<QueueRule.Running> runs =
                List.of(new QueueRule.Running(A, 0, 1, 1, 8, null), new QueueRule.Running(B, 5, 2, 2, 3, null));
        Capacity capacity = new Capacity(7, 4, 2, 10);
        Decision idle = QueueRule.decide(List.of(), capacity, new WorkerQuotaUsage());
        List<Waiting> large = List.of(new Waiting(C, 0, 3, 5, 5, null));
        List<Waiting> tooLarge = List.of(new Waiting(C, 0, 3, 9, 9, null));

        assertThat(QueueRule.scaleUp(runs, idle, List.of(), capacity, new WorkerQuotaUsage()))
                .as("by priority, up to the maximum")
                .containsExactly(new Grant(B, 3), new Grant(A, 4));
        assertThat(QueueRule.scaleUp(
                        runs,
                        QueueRule.decide(large, capacity, new WorkerQuotaUsage()),
                        large,
                        capacity,
                        new WorkerQuotaUsage()))
                .as("a job waits for workers")
                .isEmpty();
        assertThat(QueueRule.scaleUp(
                        runs,
                        QueueRule.decide(tooLarge, capacity, new WorkerQuotaUsage()),
                        tooLarge,
                        capacity,
                        new WorkerQuotaUsage()))
                .as("the queued job is too large for the cluster")
                .hasSize(2);
    }

    @Test
    void shouldEnforceAnOwnersQuotaWithoutBlockingOthers() {
        JobOwner ada = new JobOwner("ada", 0, 3);
        JobOwner bob = new JobOwner("bob", 0, 0);
        List<Waiting> queue = List.of(
                new Waiting(A, 9, 1, 1, 8, ada), new Waiting(B, 5, 2, 2, 2, ada), new Waiting(C, 0, 3, 1, 2, bob));
        List<QueueRule.Running> runs = List.of(
                new QueueRule.Running(new JobId("r"), 9, 0, 1, 8, ada),
                new QueueRule.Running(new JobId("s"), 0, 0, 1, 8, bob));
        Capacity capacity = new Capacity(10, 8, 2, 10);
        WorkerQuotaUsage quotaUsage = new WorkerQuotaUsage().add(ada, 1).add(bob, 1);

        Decision decision = QueueRule.decide(queue, capacity, quotaUsage);

        assertThat(decision.grants()).containsExactly(new Grant(A, 2), new Grant(C, 2));
        assertThat(reasonTexts(decision))
                .containsOnly(Map.entry(
                        B, "the job waits for another run of the token 'ada', which may have 3 workers at once"));
        assertThat(QueueRule.scaleUp(runs, decision, queue, capacity, quotaUsage))
                .as("free workers go to owners with quota left")
                .containsExactly(new Grant(new JobId("s"), 5));
    }

    /**
     * {@code jobs} lists each job as priority:minWorkers-maxWorkers, in submission order. {@code grants} lists the
     * number of workers granted to each job, or "-" if the job stays queued.
     */
    @ParameterizedTest(name = "{0} with {1} of {2} free, {3} running: {4}")
    @CsvSource({
        "'', 4, 4, 0, ''",
        "0:1-8, 0, 0, 0, -",
        "0:1-8, 4, 4, 0, 4",
        "0:1-2 0:1-8, 4, 4, 0, 2 2",
        "0:1-8 0:1-8, 4, 4, 0, 4 -",
        "0:4-4 1:1-1, 4, 4, 0, - 1",
        "0:3-4 0:1-1, 2, 4, 1, - -",
        "0:3-4 0:0-0, 2, 4, 1, - -",
        "0:5-8 0:1-1, 4, 4, 0, - 1",
        "-1:1-4 0:1-4, 4, 4, 0, - 4",
        "0:0-0 0:0-0 0:0-0, 0, 0, 1, 0 0 -",
        "0:1-1 0:0-0, 4, 4, 3, - -",
    })
    void shouldGrantTheExpectedWorkerCounts(String jobs, int free, int workers, int running, String grants) {
        List<Waiting> queue = new ArrayList<>();
        for (String job : jobs.isEmpty() ? new String[0] : jobs.split(" ")) {
            String[] parts = job.split("[:]|(?<=\\d)-");
            int order = queue.size() + 1;
            queue.add(new Waiting(
                    new JobId("job-" + order),
                    Integer.parseInt(parts[0]),
                    order,
                    Integer.parseInt(parts[1]),
                    Integer.parseInt(parts[2]),
                    null));
        }

        Decision decision = QueueRule.decide(queue, new Capacity(workers, free, running, 3), new WorkerQuotaUsage());

        String granted = queue.stream()
                .map(job -> decision.grants().stream()
                        .filter(grant -> grant.job().equals(job.job()))
                        .map(grant -> String.valueOf(grant.workers()))
                        .findFirst()
                        .orElse("-"))
                .collect(Collectors.joining(" "));
        assertThat(granted).isEqualTo(grants);
        assertThat(reasonTexts(decision))
                .as("every job left in the queue has a reason")
                .hasSize(queue.size() - decision.grants().size());
    }

    private static Map<JobId, String> reasonTexts(QueueRule.Decision decision) {
        return decision.reasons().entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey, entry -> entry.getValue().english()));
    }
}
