package org.steelworks.ops.node.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.node.ClusterView;
import org.steelworks.core.node.JoinRefusals;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.node.status.Alert.Kind;
import org.steelworks.ops.platform.machine.NodeFigures;
import org.steelworks.ops.platform.machine.Processors;

class AlertRuleTest {
    private static final long START = 1_700_000_000_000L;
    private static final long SECOND = 1_000;
    private static final long MINUTE = 60 * SECOND;
    private static final long GIGABYTE = 1_000_000_000L;
    private static final ClusterView.Member CONTROL =
            new ClusterView.Member("pekko://steel@a:1", "node-1", List.of("control", "gpu"), "up", true);

    private final BoardHistory history = new BoardHistory(START);
    private final NodeRoster roster = new NodeRoster("node-1");
    private final Map<String, JobView> jobs = new HashMap<>();
    private final Map<String, WorkerView> workers = new HashMap<>();
    private final List<NodeFigures> nodes = new ArrayList<>();
    private List<ClusterView.Member> members = List.of();
    private List<JoinRefusals.Refusal> refused = List.of();

    /** Returns the alerts {@code ms} after the start, with a fresh report from the scheduler. */
    private List<Alert> alertsAt(long ms) {
        history.scheduler(new ClusterFacts.Scheduler(START + ms, "node-1", true, Reason.NONE, START));
        return alertsWithoutSchedulerReport(ms);
    }

    private List<Alert> alertsWithoutSchedulerReport(long ms) {
        return AlertRule.decide(
                history.facts(
                        members,
                        roster.missing(),
                        refused,
                        nodes,
                        List.copyOf(workers.values()),
                        jobs.values(),
                        START + ms),
                START + ms);
    }

    @Test
    void shouldAlertOnAFailingMirrorUntilItRecoversOrADayAfterTheJobEnds() {
        job(0, JobState.RUNNING, "", 5);
        event(SECOND, "mirror_failed", 5L, "no answer");
        assertThat(alertsAt(MINUTE))
                .extracting(Alert::kind, alert -> alert.detail().english())
                .containsExactly(tuple(Kind.MIRROR_BEHIND, "no answer"));

        event(MINUTE, "mirror_recovered", 5L, "");
        assertThat(alertsAt(MINUTE)).isEmpty();

        event(MINUTE, "mirror_failed", 5L, "no answer");
        job(MINUTE, JobState.SUCCEEDED, "", 5);
        assertThat(alertsAt(60 * MINUTE)).extracting(Alert::kind).containsExactly(Kind.MIRROR_BEHIND);
        assertThat(alertsAt(25 * 60 * MINUTE)).isEmpty();
    }

    @Test
    void shouldAlertOnARefusedNode() {
        refused = List.of(new JoinRefusals.Refusal("gpu-2", Reason.plain("it speaks protocol 2.1"), START, 0));

        assertThat(alertsAt(MINUTE))
                .extracting(Alert::kind, Alert::subject, alert -> alert.detail().english())
                .containsExactly(tuple(Kind.NODE_REFUSED, "gpu-2", "it speaks protocol 2.1"));
    }

    @Test
    void shouldAlertOnExcludedWorkersOncePerNode() {
        job(0, JobState.RUNNING, "", 5);
        for (String worker : List.of("gpu-2/w0", "gpu-2/w1")) {
            history.event(new RunEvent(
                    START,
                    "pretrain-0001",
                    "expelled",
                    3L,
                    worker,
                    5L,
                    ReasonCode.REFUSED.of("cpu.model is 85"),
                    null));
        }

        assertThat(alertsAt(MINUTE))
                .extracting(Alert::kind, Alert::subject, alert -> alert.detail().english())
                .containsExactly(tuple(Kind.WORKERS_REFUSED, "gpu-2", "cpu.model is 85"));

        job(MINUTE, JobState.STOPPED, "", 5);
        assertThat(alertsAt(MINUTE)).isEmpty();
    }

    @Test
    void shouldAlertOnASlowFeedUntilItRecovers() {
        job(0, JobState.RUNNING, "", 5);
        history.event(new RunEvent(START, "pretrain-0001", "data_slow", 3L, null, 8L, Reason.plain("40 %"), null));
        assertThat(alertsAt(MINUTE))
                .extracting(Alert::kind, Alert::subject)
                .containsExactly(tuple(Kind.DATA_SLOW, "pretrain-0001"));

        history.event(new RunEvent(START, "pretrain-0001", "data_steady", 3L, null, 16L, Reason.NONE, null));
        assertThat(alertsAt(MINUTE)).isEmpty();
    }

    @Test
    void shouldAlertOnASlowWorkerUntilItRecoversOrTheGenerationChanges() {
        job(0, JobState.RUNNING, "", 5);
        for (String end : List.of("steady", "generation")) {
            history.event(
                    new RunEvent(START, "pretrain-0001", "slow", 3L, "gpu-2/w0", 8L, Reason.plain("10 times"), null));
            assertThat(alertsAt(MINUTE))
                    .extracting(
                            Alert::kind, Alert::subject, alert -> alert.detail().english())
                    .containsExactly(tuple(Kind.WORKER_SLOW, "gpu-2/w0", "10 times"));

            history.event(new RunEvent(START, "pretrain-0001", end, 3L, "gpu-2/w0", 16L, Reason.NONE, null));
            assertThat(alertsAt(MINUTE)).isEmpty();
        }
    }

    @Test
    void shouldAlertOnRepeatingGenerationsUntilAStepCompletes() {
        job(0, JobState.RUNNING, "", 5);
        history.event(
                new RunEvent(START, "pretrain-0001", "repeating", 5L, null, 5L, Reason.plain("5 generations"), null));
        assertThat(alertsAt(1000))
                .extracting(Alert::kind, alert -> alert.detail().english())
                .containsExactly(tuple(Kind.JOB_REPEATS, "5 generations"));

        job(2000, JobState.RUNNING, "", 6);
        assertThat(alertsAt(2000)).isEmpty();
    }

    @Test
    void shouldNotCallAJobStuckWhileItReportsWork() {
        job(0, JobState.RUNNING, "", 5);
        history.event(new RunEvent(
                START + 39 * MINUTE, "pretrain-0001", "working", 1L, null, 5L, Reason.plain("validating"), null));

        assertThat(kinds(alertsAt(40 * MINUTE))).doesNotContain(Kind.JOB_STUCK);
        assertThat(kinds(alertsAt(45 * MINUTE))).contains(Kind.JOB_STUCK);
    }

    private static List<Kind> kinds(List<Alert> alerts) {
        return alerts.stream().map(Alert::kind).toList();
    }

    private void job(long ms, JobState state, String reason, long step) {
        job(ms, state, Reason.plain(reason), step);
    }

    private void job(long ms, JobState state, Reason reason, long step) {
        JobView view = new JobView(
                new JobId("pretrain-0001"),
                "small",
                "pretrain",
                state,
                reason,
                0,
                step,
                1000,
                null,
                null,
                1,
                1,
                "/d",
                START,
                START + ms,
                null,
                null,
                0,
                null);
        history.job(jobs.put("pretrain-0001", view), view, START + ms);
    }

    private void event(long ms, String type, Long step, String reason) {
        history.event(new RunEvent(START + ms, "pretrain-0001", type, 1L, null, step, Reason.plain(reason), null));
    }

    private void members(long ms, ClusterView.Member... now) {
        history.members(members, List.of(now), START + ms);
        members = List.of(now);
        roster.update(members, Set.of(), START + ms);
    }

    private void disk(boolean shared, long total, long free) {
        nodes.clear();
        nodes.add(new NodeFigures(
                "node-1",
                START,
                1,
                2,
                0.5,
                1,
                1,
                List.of(new NodeFigures.Disk("/data", shared, total, free)),
                List.of(),
                new Processors(false, 0, 0, 0),
                "1",
                "a",
                START));
    }

    @Test
    void shouldRaiseNoAlertForAHealthyCluster() {
        members(0, CONTROL);
        disk(false, 1000 * GIGABYTE, 500 * GIGABYTE);
        job(0, JobState.RUNNING, "", 10);
        job(10 * SECOND, JobState.RUNNING, "", 20);

        assertThat(alertsAt(30 * SECOND)).isEmpty();
    }

    @Test
    void shouldAlertOnAnUnresponsiveOrRefusingScheduler() {
        assertThat(alertsWithoutSchedulerReport(14 * SECOND)).isEmpty();
        assertThat(kinds(alertsWithoutSchedulerReport(15 * SECOND))).containsExactly(Kind.NO_SCHEDULER);

        history.scheduler(new ClusterFacts.Scheduler(
                START + 20 * SECOND, "node-1", false, Reason.plain("the disk is full"), START + SECOND));

        Alert alert = alertsWithoutSchedulerReport(21 * SECOND).get(0);
        assertThat(alert.kind()).isEqualTo(Kind.SCHEDULER_REFUSES);
        assertThat(alert.detail()).hasToString("the disk is full");
        assertThat(alert.sinceMs()).isEqualTo(START + SECOND);
    }

    @Test
    void shouldAlertOnAnOversizedJobButNotOnNormalQueueing() {
        job(0, JobState.QUEUED, ReasonCode.WORKERS_BUSY.of(4, 1, 4), 0);
        assertThat(alertsAt(60 * MINUTE)).isEmpty();

        job(60 * MINUTE, JobState.QUEUED, ReasonCode.CLUSTER_TOO_SMALL.of(8, 4), 0);
        assertThat(alertsAt(60 * MINUTE + 29 * SECOND)).isEmpty();

        Alert alert = alertsAt(60 * MINUTE + 30 * SECOND).get(0);
        assertThat(alert.kind()).isEqualTo(Kind.JOB_TOO_LARGE);
        assertThat(AlertMessages.ENGLISH.description(alert))
                .isEqualTo("Job pretrain-0001 needs 8 workers, the cluster has 4: it will not start");
    }

    @Test
    void shouldAlertOnARunThatWaitsLongerThanAMinute() {
        job(0, JobState.RUNNING, "", 5);
        job(SECOND, JobState.RUNNING, "waits for data: no node has shard a.bin", 5);
        assertThat(alertsAt(59 * SECOND)).isEmpty();
        job(59 * SECOND, JobState.RUNNING, "waits for data: no node has shard a.bin", 5);

        Alert alert = alertsAt(61 * SECOND).get(0);

        assertThat(alert.kind()).isEqualTo(Kind.JOB_WAITS);
        assertThat(alert.detail()).hasToString("waits for data: no node has shard a.bin");
        job(62 * SECOND, JobState.RUNNING, "", 6);
        assertThat(alertsAt(62 * SECOND)).isEmpty();
    }

    @Test
    void shouldAlertOnBlockedPreprocessingButNotOnProgressReports() {
        preprocessingJob(0, ReasonCode.PREPARE_PROGRESS.of("12.5", "80.0", 9, 8, 1, ReasonCode.TIME_LEFT.of("1:05")));
        assertThat(alertsAt(60 * MINUTE)).isEmpty();
        preprocessingJob(30 * MINUTE, ReasonCode.EVAL_UP_TO_DATE.of());
        assertThat(alertsAt(59 * MINUTE)).isEmpty();
        preprocessingJob(
                60 * MINUTE, Reason.plain("waits for a data node, the cluster has none that answers: start one"));
        assertThat(alertsAt(60 * MINUTE)).isEmpty();

        assertThat(kinds(alertsAt(61 * MINUTE))).containsExactly(Kind.JOB_WAITS);
    }

    private void preprocessingJob(long ms, Reason reason) {
        JobView view = new JobView(
                new JobId("prepare-0001"),
                "texts",
                "prepare",
                JobState.RUNNING,
                reason,
                0,
                3,
                9,
                null,
                null,
                0,
                0,
                "/d",
                START,
                START,
                new JobView.Cleaning(1, 2, 9, 8, 1, 65.0),
                null,
                0,
                null);
        history.job(jobs.put("prepare-0001", view), view, START + ms);
    }

    @Test
    void shouldAlertOnAStalledRun() {
        job(0, JobState.RUNNING, "", 1);
        job(MINUTE, JobState.RUNNING, "", 2);

        assertThat(alertsAt(20 * MINUTE)).isEmpty();
        assertThat(kinds(alertsAt(21 * MINUTE))).containsExactly(Kind.JOB_STUCK);
        job(22 * MINUTE, JobState.FAILED, "no", 2);
        assertThat(kinds(alertsAt(22 * MINUTE))).containsExactly(Kind.JOB_FAILED);
        assertThat(alertsAt(26 * 60 * MINUTE)).isEmpty();
    }

    @Test
    void shouldAlertOnFailingAndOverdueCheckpoints() {
        job(0, JobState.RUNNING, "", 100);
        event(0, "checkpoint", 100L, "");
        job(SECOND, JobState.RUNNING, "", 200);
        event(SECOND, "checkpoint", 200L, "");
        event(2 * SECOND, "checkpoint_failed", 300L, "No space left on device");
        event(3 * SECOND, "checkpoint_failed", 400L, "No space left on device");
        job(3 * SECOND, JobState.RUNNING, "", 430);

        Alert alert = alertsAt(4 * SECOND).get(0);
        assertThat(alert.kind()).isEqualTo(Kind.CHECKPOINTS_FAIL);
        assertThat(alert.sinceMs()).isEqualTo(START + 2 * SECOND);
        assertThat(alert.arguments()).as("steps since the checkpoint at step 200").contains("230");

        event(5 * SECOND, "checkpoint", 500L, "");
        event(5 * SECOND, "checkpoint", 600L, "");
        job(6 * SECOND, JobState.RUNNING, "", 800);
        assertThat(alertsAt(6 * SECOND)).isEmpty();
        job(7 * SECOND, JobState.RUNNING, "", 802);
        assertThat(kinds(alertsAt(7 * SECOND))).containsExactly(Kind.CHECKPOINT_OLD);
    }

    @Test
    void shouldIgnoreNumbersWhenComparingReasons() {
        job(0, JobState.RUNNING, "the checkpoint of step 70 could not be written", 58);
        job(40 * SECOND, JobState.RUNNING, "the checkpoint of step 95 could not be written", 58);

        assertThat(kinds(alertsAt(59 * SECOND))).isEmpty();
        assertThat(kinds(alertsAt(60 * SECOND))).containsExactly(Kind.JOB_WAITS);
    }

    @Test
    void shouldCountUnsavedStepsFromTheResumeStep() {
        job(0, JobState.STOPPED, "stopped on request", 362);
        job(SECOND, JobState.QUEUED, "", 362);
        job(2 * SECOND, JobState.RUNNING, "", 362);
        job(3 * SECOND, JobState.RUNNING, "", 402);
        event(3 * SECOND, "checkpoint_failed", 400L, "No space left on device");

        assertThat(alertsAt(4 * SECOND).get(0).arguments()).containsExactly("pretrain-0001", "small", "40");
    }

    @Test
    void shouldAlertOnLowDiskSpace() {
        disk(false, 100 * GIGABYTE, 6 * GIGABYTE);
        assertThat(alertsAt(0)).isEmpty();
        disk(false, 100 * GIGABYTE, 4 * GIGABYTE);
        assertThat(kinds(alertsAt(0))).containsExactly(Kind.DISK_LOW);
        disk(false, 100 * GIGABYTE, GIGABYTE / 2);
        assertThat(kinds(alertsAt(0))).containsExactly(Kind.DISK_FULL);
        assertThat(AlertMessages.ENGLISH.description(alertsAt(0).get(0)))
                .isEqualTo("The disk of node-1 is full: 476.8 MiB left at /data");
        disk(true, GIGABYTE, GIGABYTE / 100);
        assertThat(kinds(alertsAt(0))).containsExactly(Kind.SHARED_MEMORY_FULL);
        disk(true, GIGABYTE / 16, GIGABYTE / 16);
        assertThat(alertsAt(0)).isEmpty();
    }

    @Test
    void shouldKeepAnAlertsOriginalStartTime() {
        Alert first = new Alert(Kind.DISK_FULL, "node-1", START, List.of("node-1", "/data", "9 MB"), Reason.NONE);
        Alert next =
                new Alert(Kind.DISK_FULL, "node-1", START + SECOND, List.of("node-1", "/data", "8 MB"), Reason.NONE);
        Alert other =
                new Alert(Kind.DISK_FULL, "node-2", START + SECOND, List.of("node-2", "/data", "7 MB"), Reason.NONE);

        assertThat(AlertRule.withOriginalStartTimes(List.of(first), List.of(next, other)))
                .extracting(Alert::sinceMs, alert -> alert.arguments().get(2))
                .containsExactly(tuple(START, "8 MB"), tuple(START + SECOND, "7 MB"));
        assertThat(AlertRule.withOriginalStartTimes(List.of(next), List.of(first)))
                .containsExactly(first);
    }

    @Test
    void shouldAlertOnUnreachableAndLostNodesButNotOnGracefulLeaves() {
        ClusterView.Member other = new ClusterView.Member("pekko://steel@b:1", "node-2", List.of("data"), "up", true);
        ClusterView.Member silent = new ClusterView.Member("pekko://steel@b:1", "node-2", List.of("data"), "up", false);
        members(0, CONTROL, other);
        members(SECOND, CONTROL, silent);
        assertThat(alertsAt(9 * SECOND)).isEmpty();
        assertThat(kinds(alertsAt(11 * SECOND))).containsExactly(Kind.NODE_UNREACHABLE);

        members(20 * SECOND, CONTROL);
        assertThat(kinds(alertsAt(20 * SECOND))).containsExactly(Kind.NODE_LOST);

        members(30 * SECOND, CONTROL, other);
        assertThat(alertsAt(30 * SECOND)).isEmpty();
        members(
                35 * SECOND,
                CONTROL,
                new ClusterView.Member("pekko://steel@b:1", "node-2", List.of("data"), "leaving", true));
        members(40 * SECOND, CONTROL);
        assertThat(alertsAt(40 * SECOND)).isEmpty();
    }

    @Test
    void shouldAlertOnMissingControlNodes() {
        members(0, CONTROL);
        nodes.add(new NodeFigures(
                "node-1",
                START,
                3,
                2,
                null,
                1,
                1,
                List.of(),
                List.of(),
                new Processors(false, 0, 0, 0),
                "1",
                "a",
                START));

        Alert missing = alertsAt(0).get(0);

        assertThat(AlertMessages.ENGLISH.description(missing)).isEqualTo("1 of 3 control nodes are up");
    }

    @Test
    void shouldAlertOnClockSkew() {
        members(0, CONTROL);
        nodes.add(clock("node-1", 9 * SECOND));
        assertThat(alertsAt(0)).isEmpty();
        nodes.add(clock("node-2", -5 * MINUTE));

        assertThat(kinds(alertsAt(0))).containsExactly(Kind.CLOCK_WRONG);
        assertThat(AlertMessages.ENGLISH.description(alertsAt(0).get(0)))
                .isEqualTo("The clock of node-2 differs by 5 min from that of the control node");
    }

    private static NodeFigures clock(String node, long ahead) {
        return new NodeFigures(
                node,
                START + ahead,
                1,
                2,
                null,
                1,
                1,
                List.of(),
                List.of(),
                new Processors(false, 0, 0, 0),
                "1",
                "a",
                START);
    }

    private void worker(long ms, WorkerView.State state, int restarts) {
        WorkerView view = new WorkerView(
                "node-1/w0", "node-1", 1, "cpu:0", null, state, 0, 0, restarts, Reason.plain("code 7"), START + ms, 0);
        history.worker(workers.put(view.id(), view), view, START + ms);
    }

    @Test
    void shouldAlertOnFailedAndCrashLoopingWorkers() {
        for (int restarts = 0; restarts <= 4; restarts++) {
            worker(restarts * SECOND, WorkerView.State.RUNNING, restarts);
        }
        assertThat(alertsAt(5 * SECOND)).isEmpty();
        worker(5 * SECOND, WorkerView.State.LOST, 5);
        assertThat(kinds(alertsAt(5 * SECOND))).containsExactly(Kind.WORKER_RESTARTS);
        assertThat(alertsAt(11 * MINUTE)).isEmpty();

        worker(12 * MINUTE, WorkerView.State.STOPPED, 6);

        assertThat(kinds(alertsAt(12 * MINUTE))).containsExactly(Kind.WORKER_GIVEN_UP);
        assertThat(alertsAt(12 * MINUTE).get(0).detail()).hasToString("code 7");
    }

    @Test
    void shouldHaveAMessageAndAdviceForEveryKindInEachLanguage() {
        AlertMessages chinese = new AlertMessages("zh");
        assertThat(chinese.keys()).isEqualTo(AlertMessages.ENGLISH.keys()).hasSize(2 * Kind.values().length);
        for (Kind kind : Kind.values()) {
            Alert alert = new Alert(kind, "a", 0, List.of("W0", "W1", "W2", "W3"), Reason.NONE);
            String english = AlertMessages.ENGLISH.description(alert);
            String other = chinese.description(alert);
            assertThat(AlertMessages.ENGLISH.advice(alert)).doesNotContain("{");
            assertThat(chinese.advice(alert)).containsPattern("\\p{IsHan}");
            for (String word : alert.arguments()) {
                assertThat(other.contains(word)).as(kind + " " + word).isEqualTo(english.contains(word));
            }
        }
    }
}
