package org.steelworks.ops.node.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.node.ClusterView;
import org.steelworks.core.node.JoinRefusals;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.node.status.Alert.Kind;
import org.steelworks.ops.platform.machine.GpuHealth;
import org.steelworks.ops.platform.machine.NodeFigures;
import org.steelworks.ops.platform.machine.Processors;

class AlertRuleTest {
    private static final long START_MS = 1_700_000_000_000L;
    private static final long SECOND = 1_000;
    private static final long MINUTE = 60 * SECOND;
    private static final long GIGABYTE = 1_000_000_000L;
    private static final ClusterView.Member CONTROL =
            new ClusterView.Member("pekko://steel@a:1", "node-1", List.of("control", "gpu"), "up", true);

    private final BoardHistory history = new BoardHistory(START_MS);
    private final NodeRoster roster = new NodeRoster("node-1");
    private final Map<String, JobView> jobs = new HashMap<>();
    private final Map<String, WorkerView> workers = new HashMap<>();
    private final List<NodeFigures> nodes = new ArrayList<>();
    private List<ClusterView.Member> members = List.of();
    private List<JoinRefusals.Refusal> refused = List.of();

    /** Returns the alerts {@code elapsedMs} after the start, with a fresh report from the scheduler. */
    private List<Alert> alertsAt(long elapsedMs) {
        history.scheduler(new ClusterFacts.Scheduler(START_MS + elapsedMs, "node-1", true, Reason.NONE, START_MS));
        return alertsWithoutSchedulerReport(elapsedMs);
    }

    private List<Alert> alertsWithoutSchedulerReport(long elapsedMs) {
        return AlertRule.decide(
                history.facts(
                        members,
                        roster,
                        refused,
                        nodes,
                        List.copyOf(workers.values()),
                        jobs.values(),
                        START_MS + elapsedMs),
                START_MS + elapsedMs);
    }

    @Test
    void shouldAlertOnAFailingMirrorUntilItRecoversOrADayAfterTheJobEnds() {
        updateJob(0, JobState.RUNNING, "", 5);
        recordEvent(SECOND, "mirror_failed", 5L, "no answer");
        assertThat(alertsAt(MINUTE))
                .extracting(Alert::kind, alert -> alert.detail().english())
                .containsExactly(tuple(Kind.MIRROR_BEHIND, "no answer"));

        recordEvent(MINUTE, "mirror_recovered", 5L, "");
        assertThat(alertsAt(MINUTE)).isEmpty();

        recordEvent(MINUTE, "mirror_failed", 5L, "no answer");
        updateJob(MINUTE, JobState.SUCCEEDED, "", 5);
        assertThat(alertsAt(60 * MINUTE)).extracting(Alert::kind).containsExactly(Kind.MIRROR_BEHIND);
        assertThat(AlertMessages.ENGLISH.advice(alertsAt(MINUTE).get(0))).endsWith("steel checkpoint mirror /d");
        assertThat(alertsAt(25 * 60 * MINUTE)).isEmpty();
    }

    @Test
    void shouldAlertOnARefusedNode() {
        refused = List.of(new JoinRefusals.Refusal("gpu-2", Reason.plain("it speaks protocol 2.1"), START_MS, 0));

        assertThat(alertsAt(MINUTE))
                .extracting(Alert::kind, Alert::subject, alert -> alert.detail().english())
                .containsExactly(tuple(Kind.NODE_REFUSED, "gpu-2", "it speaks protocol 2.1"));
    }

    @Test
    void shouldAlertOnExcludedWorkersOncePerNode() {
        updateJob(0, JobState.RUNNING, "", 5);
        for (String worker : List.of("gpu-2/w0", "gpu-2/w1")) {
            history.event(new RunEvent(
                    START_MS,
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

        updateJob(MINUTE, JobState.STOPPED, "", 5);
        assertThat(alertsAt(MINUTE)).isEmpty();
    }

    @Test
    void shouldAlertOnASlowLinkUntilItRecovers() {
        updateJob(0, JobState.RUNNING, "", 5);
        history.event(new RunEvent(
                START_MS,
                "pretrain-0001",
                "link_slow",
                3L,
                "gpu-2",
                8L,
                ReasonCode.SLOW_LINK.of("gpu-2", "95", "9400"),
                null));
        assertThat(alertsAt(MINUTE)).singleElement().satisfies(alert -> {
            assertThat(alert.kind().key()).isEqualTo("link_slow");
            assertThat(alert.concernsJob("pretrain-0001")).isTrue();
            assertThat(AlertMessages.ENGLISH.description(alert))
                    .isEqualTo("The network link of gpu-2 slows down job pretrain-0001");
            assertThat(alert.detail().english()).contains("95 Mbit/s", "9400 Mbit/s");
        });

        history.event(new RunEvent(START_MS, "pretrain-0001", "link_steady", 3L, "gpu-2", 16L, Reason.NONE, null));
        assertThat(alertsAt(MINUTE)).isEmpty();
    }

    @Test
    void shouldAlertOnASlowFeedUntilItRecovers() {
        updateJob(0, JobState.RUNNING, "", 5);
        history.event(new RunEvent(START_MS, "pretrain-0001", "data_slow", 3L, null, 8L, Reason.plain("40 %"), null));
        assertThat(alertsAt(MINUTE))
                .extracting(Alert::kind, Alert::subject)
                .containsExactly(tuple(Kind.DATA_SLOW, "pretrain-0001"));

        history.event(new RunEvent(START_MS, "pretrain-0001", "data_steady", 3L, null, 16L, Reason.NONE, null));
        assertThat(alertsAt(MINUTE)).isEmpty();
    }

    @Test
    void shouldAlertOnASlowWorkerUntilItRecoversOrTheGenerationChanges() {
        updateJob(0, JobState.RUNNING, "", 5);
        for (String clearingEventType : List.of("steady", "generation")) {
            history.event(new RunEvent(
                    START_MS, "pretrain-0001", "slow", 3L, "gpu-2/w0", 8L, Reason.plain("10 times"), null));
            assertThat(alertsAt(MINUTE))
                    .extracting(
                            Alert::kind, Alert::subject, alert -> alert.detail().english())
                    .containsExactly(tuple(Kind.WORKER_SLOW, "gpu-2/w0", "10 times"));

            history.event(
                    new RunEvent(START_MS, "pretrain-0001", clearingEventType, 3L, "gpu-2/w0", 16L, Reason.NONE, null));
            assertThat(alertsAt(MINUTE)).isEmpty();
        }
    }

    @Test
    void shouldAlertOnRepeatingGenerationsUntilAStepCompletes() {
        updateJob(0, JobState.RUNNING, "", 5);
        history.event(new RunEvent(
                START_MS, "pretrain-0001", "repeating", 5L, null, 5L, Reason.plain("5 generations"), null));
        assertThat(alertsAt(1000))
                .extracting(Alert::kind, alert -> alert.detail().english())
                .containsExactly(tuple(Kind.JOB_REPEATS, "5 generations"));

        updateJob(2000, JobState.RUNNING, "", 6);
        assertThat(alertsAt(2000)).isEmpty();
    }

    @Test
    void shouldNotAlertOnAStallWhileTheJobReportsActivity() {
        updateJob(0, JobState.RUNNING, "", 5);
        history.event(new RunEvent(
                START_MS + 39 * MINUTE, "pretrain-0001", "working", 1L, null, 5L, Reason.plain("validating"), null));

        assertThat(kinds(alertsAt(40 * MINUTE))).doesNotContain(Kind.JOB_STUCK);
        assertThat(kinds(alertsAt(45 * MINUTE))).contains(Kind.JOB_STUCK);
    }

    private static List<Kind> kinds(List<Alert> alerts) {
        return alerts.stream().map(Alert::kind).toList();
    }

    private void updateJob(long elapsedMs, JobState state, String reason, long step) {
        updateJob(elapsedMs, state, Reason.plain(reason), step);
    }

    private void updateJob(long elapsedMs, JobState state, Reason reason, long step) {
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
                START_MS,
                START_MS + elapsedMs,
                null,
                null,
                0,
                null,
                null,
                false,
                JobView.Results.NONE,
                null,
                null);
        history.job(jobs.put("pretrain-0001", view), view, START_MS + elapsedMs);
    }

    private void recordEvent(long elapsedMs, String type, Long step, String reason) {
        history.event(
                new RunEvent(START_MS + elapsedMs, "pretrain-0001", type, 1L, null, step, Reason.plain(reason), null));
    }

    private void members(long elapsedMs, ClusterView.Member... newMembers) {
        history.members(members, List.of(newMembers), START_MS + elapsedMs);
        members = List.of(newMembers);
        roster.update(members, Set.of(), START_MS + elapsedMs);
    }

    private void setDiskUsage(boolean shared, long total, long free) {
        nodes.clear();
        nodes.add(new NodeFigures(
                "node-1",
                START_MS,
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
                "0123456789ab",
                START_MS));
    }

    @Test
    void shouldRaiseNoAlertForAHealthyCluster() {
        members(0, CONTROL);
        setDiskUsage(false, 1000 * GIGABYTE, 500 * GIGABYTE);
        updateJob(0, JobState.RUNNING, "", 10);
        updateJob(10 * SECOND, JobState.RUNNING, "", 20);

        assertThat(alertsAt(30 * SECOND)).isEmpty();
    }

    @Test
    void shouldAlertOnAnUnresponsiveOrRefusingScheduler() {
        assertThat(alertsWithoutSchedulerReport(14 * SECOND)).isEmpty();
        assertThat(kinds(alertsWithoutSchedulerReport(15 * SECOND))).containsExactly(Kind.NO_SCHEDULER);

        history.scheduler(new ClusterFacts.Scheduler(
                START_MS + 20 * SECOND, "node-1", false, Reason.plain("the disk is full"), START_MS + SECOND));

        Alert alert = alertsWithoutSchedulerReport(21 * SECOND).get(0);
        assertThat(alert.kind()).isEqualTo(Kind.SCHEDULER_REFUSES);
        assertThat(alert.detail()).hasToString("the disk is full");
        assertThat(alert.sinceMs()).isEqualTo(START_MS + SECOND);
    }

    @Test
    void shouldAlertOnAnOversizedJobButNotOnNormalQueueing() {
        updateJob(0, JobState.QUEUED, ReasonCode.WORKERS_BUSY.of(4, 1, 4), 0);
        assertThat(alertsAt(60 * MINUTE)).isEmpty();

        updateJob(60 * MINUTE, JobState.QUEUED, ReasonCode.CLUSTER_TOO_SMALL.of(8, 4), 0);
        assertThat(alertsAt(60 * MINUTE + 29 * SECOND)).isEmpty();

        Alert alert = alertsAt(60 * MINUTE + 30 * SECOND).get(0);
        assertThat(alert.kind()).isEqualTo(Kind.JOB_TOO_LARGE);
        assertThat(AlertMessages.ENGLISH.description(alert))
                .isEqualTo("Job pretrain-0001 needs 8 workers, the cluster has 4: it will not start");
    }

    @Test
    void shouldAlertOnARunThatWaitsLongerThanAMinute() {
        updateJob(0, JobState.RUNNING, "", 5);
        updateJob(SECOND, JobState.RUNNING, "waits for data: no node has shard a.bin", 5);
        assertThat(alertsAt(59 * SECOND)).isEmpty();
        updateJob(59 * SECOND, JobState.RUNNING, "waits for data: no node has shard a.bin", 5);

        Alert alert = alertsAt(61 * SECOND).get(0);

        assertThat(alert.kind()).isEqualTo(Kind.JOB_WAITS);
        assertThat(alert.detail()).hasToString("waits for data: no node has shard a.bin");
        updateJob(62 * SECOND, JobState.RUNNING, "", 6);
        assertThat(alertsAt(62 * SECOND)).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"REPORTING", "REPORT_ON_CONTROL"})
    void shouldGiveAReportAnHour(ReasonCode activity) {
        updateJob(0, JobState.RUNNING, activity.of(), 5);

        assertThat(alertsAt(59 * MINUTE)).isEmpty();
        assertThat(kinds(alertsAt(61 * MINUTE))).containsExactly(Kind.JOB_WAITS);
    }

    @Test
    void shouldAlertOnBlockedPreprocessingButNotOnProgressReports() {
        updatePreprocessingJob(
                0, ReasonCode.PREPARE_PROGRESS.of("12.5", "80.0", 9, 8, 1, ReasonCode.TIME_LEFT.of("1:05")));
        assertThat(alertsAt(60 * MINUTE)).isEmpty();
        updatePreprocessingJob(30 * MINUTE, ReasonCode.EVAL_UP_TO_DATE.of());
        assertThat(alertsAt(59 * MINUTE)).isEmpty();
        updatePreprocessingJob(
                60 * MINUTE, Reason.plain("waits for a data node, the cluster has none that answers: start one"));
        assertThat(alertsAt(60 * MINUTE)).isEmpty();

        assertThat(kinds(alertsAt(61 * MINUTE))).containsExactly(Kind.JOB_WAITS);
    }

    private void updatePreprocessingJob(long elapsedMs, Reason reason) {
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
                START_MS,
                START_MS,
                new JobView.Cleaning(1, 2, 9, 8, 1, 65.0),
                null,
                0,
                null,
                null,
                false,
                JobView.Results.NONE,
                null,
                null);
        history.job(jobs.put("prepare-0001", view), view, START_MS + elapsedMs);
    }

    @Test
    void shouldAlertOnAStalledRun() {
        updateJob(0, JobState.RUNNING, "", 1);
        updateJob(MINUTE, JobState.RUNNING, "", 2);

        assertThat(alertsAt(20 * MINUTE)).isEmpty();
        assertThat(kinds(alertsAt(21 * MINUTE))).containsExactly(Kind.JOB_STUCK);
        updateJob(22 * MINUTE, JobState.FAILED, "no", 2);
        assertThat(kinds(alertsAt(22 * MINUTE))).containsExactly(Kind.JOB_FAILED);
        assertThat(alertsAt(26 * 60 * MINUTE)).isEmpty();
    }

    @Test
    void shouldAlertOnFailingAndOverdueCheckpoints() {
        updateJob(0, JobState.RUNNING, "", 100);
        recordEvent(0, "checkpoint", 100L, "");
        updateJob(SECOND, JobState.RUNNING, "", 200);
        recordEvent(SECOND, "checkpoint", 200L, "");
        recordEvent(2 * SECOND, "checkpoint_failed", 300L, "No space left on device");
        recordEvent(3 * SECOND, "checkpoint_failed", 400L, "No space left on device");
        updateJob(3 * SECOND, JobState.RUNNING, "", 430);

        Alert alert = alertsAt(4 * SECOND).get(0);
        assertThat(alert.kind()).isEqualTo(Kind.CHECKPOINTS_FAIL);
        assertThat(alert.sinceMs()).isEqualTo(START_MS + 2 * SECOND);
        assertThat(alert.arguments())
                .as("steps since the checkpoint at step 200")
                .contains("230");

        recordEvent(5 * SECOND, "checkpoint", 500L, "");
        recordEvent(5 * SECOND, "checkpoint", 600L, "");
        updateJob(6 * SECOND, JobState.RUNNING, "", 800);
        assertThat(alertsAt(6 * SECOND)).isEmpty();
        updateJob(7 * SECOND, JobState.RUNNING, "", 802);
        assertThat(kinds(alertsAt(7 * SECOND))).containsExactly(Kind.CHECKPOINT_OLD);
    }

    @Test
    void shouldIgnoreNumbersWhenComparingReasons() {
        updateJob(0, JobState.RUNNING, "the checkpoint of step 70 could not be written", 58);
        updateJob(40 * SECOND, JobState.RUNNING, "the checkpoint of step 95 could not be written", 58);

        assertThat(kinds(alertsAt(59 * SECOND))).isEmpty();
        assertThat(kinds(alertsAt(60 * SECOND))).containsExactly(Kind.JOB_WAITS);
    }

    @Test
    void shouldCountUnsavedStepsFromTheResumeStep() {
        updateJob(0, JobState.STOPPED, "stopped on request", 362);
        updateJob(SECOND, JobState.QUEUED, "", 362);
        updateJob(2 * SECOND, JobState.RUNNING, "", 362);
        updateJob(3 * SECOND, JobState.RUNNING, "", 402);
        recordEvent(3 * SECOND, "checkpoint_failed", 400L, "No space left on device");

        assertThat(alertsAt(4 * SECOND).get(0).arguments()).containsExactly("pretrain-0001", "small", "40");
    }

    @Test
    void shouldAlertOnLowDiskSpace() {
        setDiskUsage(false, 100 * GIGABYTE, 6 * GIGABYTE);
        assertThat(alertsAt(0)).isEmpty();
        setDiskUsage(false, 100 * GIGABYTE, 4 * GIGABYTE);
        assertThat(kinds(alertsAt(0))).containsExactly(Kind.DISK_LOW);
        setDiskUsage(false, 100 * GIGABYTE, GIGABYTE / 2);
        assertThat(kinds(alertsAt(0))).containsExactly(Kind.DISK_FULL);
        assertThat(AlertMessages.ENGLISH.description(alertsAt(0).get(0)))
                .isEqualTo("The disk of node-1 is full: 476.8 MiB left at /data");
        setDiskUsage(true, GIGABYTE, GIGABYTE / 100);
        assertThat(kinds(alertsAt(0))).containsExactly(Kind.SHARED_MEMORY_FULL);
        setDiskUsage(true, GIGABYTE / 16, GIGABYTE / 16);
        assertThat(alertsAt(0)).isEmpty();
    }

    @Test
    void shouldKeepAnAlertsOriginalStartTime() {
        Alert first = new Alert(Kind.DISK_FULL, "node-1", START_MS, List.of("node-1", "/data", "9 MB"), Reason.NONE);
        Alert next =
                new Alert(Kind.DISK_FULL, "node-1", START_MS + SECOND, List.of("node-1", "/data", "8 MB"), Reason.NONE);
        Alert other =
                new Alert(Kind.DISK_FULL, "node-2", START_MS + SECOND, List.of("node-2", "/data", "7 MB"), Reason.NONE);

        assertThat(AlertRule.withOriginalStartTimes(List.of(first), List.of(next, other)))
                .extracting(Alert::sinceMs, alert -> alert.arguments().get(2))
                .containsExactly(tuple(START_MS, "8 MB"), tuple(START_MS + SECOND, "7 MB"));
        assertThat(AlertRule.withOriginalStartTimes(List.of(next), List.of(first)))
                .containsExactly(first);
    }

    @Test
    void shouldAlertOnUnreachableAndLostNodesButNotOnGracefulLeaves() {
        ClusterView.Member other = new ClusterView.Member("pekko://steel@b:1", "node-2", List.of("data"), "up", true);
        ClusterView.Member unreachable =
                new ClusterView.Member("pekko://steel@b:1", "node-2", List.of("data"), "up", false);
        members(0, CONTROL, other);
        members(SECOND, CONTROL, unreachable);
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
    void shouldNeverAlertOnAnEphemeralMachineThatVanishes() {
        members(0, CONTROL, new ClusterView.Member("pekko://steel@b:1", "pod", List.of("gpu"), "up", true));
        // Another control node enrolled it, so this one learns of that after the join.
        roster.setEphemeral(List.of("pod"));
        members(SECOND, CONTROL, new ClusterView.Member("pekko://steel@b:1", "pod", List.of("gpu"), "up", false));
        assertThat(alertsAt(15 * SECOND)).isEmpty();

        members(20 * SECOND, CONTROL);
        assertThat(alertsAt(20 * SECOND)).isEmpty();

        roster.setEphemeral(List.of());
        members(10 * MINUTE, CONTROL);
        assertThat(alertsAt(10 * MINUTE)).isEmpty();
        assertThat(roster.missing()).isEmpty();
    }

    @Test
    void shouldAlertOnMissingControlNodes() {
        members(0, CONTROL);
        nodes.add(new NodeFigures(
                "node-1",
                START_MS,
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
                "0123456789ab",
                START_MS));

        Alert missing = alertsAt(0).get(0);

        assertThat(AlertMessages.ENGLISH.description(missing)).isEqualTo("1 of 3 control nodes are up");
    }

    @Test
    void shouldAlertOnClockSkew() {
        members(0, CONTROL);
        nodes.add(nodeWithClockSkew("node-1", 9 * SECOND));
        assertThat(alertsAt(0)).isEmpty();
        nodes.add(nodeWithClockSkew("node-2", -5 * MINUTE));

        assertThat(kinds(alertsAt(0))).containsExactly(Kind.CLOCK_WRONG);
        assertThat(AlertMessages.ENGLISH.description(alertsAt(0).get(0)))
                .isEqualTo("The clock of node-2 differs by 5 min from that of the control node");
    }

    private static NodeFigures nodeWithClockSkew(String node, long skewMs) {
        return new NodeFigures(
                node,
                START_MS + skewMs,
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
                "0123456789ab",
                START_MS);
    }

    private void worker(long elapsedMs, WorkerView.State state, int restarts) {
        WorkerView view = new WorkerView(
                "node-1/w0",
                "node-1",
                1,
                "cpu:0",
                null,
                state,
                0,
                0,
                restarts,
                Reason.plain("code 7"),
                START_MS + elapsedMs,
                0,
                null);
        history.worker(workers.put(view.id(), view), view, START_MS + elapsedMs);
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
        assertThat(chinese.keys()).isEqualTo(AlertMessages.ENGLISH.keys());
        List<Alert> all = Stream.of(Kind.values())
                .flatMap(kind -> Stream.of(Alert.Variant.values())
                        .map(variant -> new Alert(
                                kind, "a", 0, List.of("W0", "W1", "W2", "W3"), Reason.NONE, variant, List.of())))
                .toList();
        for (Alert alert : all) {
            String english = AlertMessages.ENGLISH.description(alert);
            String translated = chinese.description(alert);
            assertThat(AlertMessages.ENGLISH.advice(alert)).doesNotContain("{");
            assertThat(chinese.advice(alert)).containsPattern("\\p{IsHan}");
            for (String argument : alert.arguments()) {
                assertThat(translated.contains(argument))
                        .as(alert + " " + argument)
                        .isEqualTo(english.contains(argument));
            }
        }
    }

    @Test
    void shouldAlertOnThreeSkippedStepsInAHundredEvenAfterTheJobHasEnded() {
        for (long step : List.of(1L, 60L, 101L, 101L, 159L)) {
            assertThat(alertsAt(0)).isEmpty();
            history.event(new RunEvent(START_MS, "pretrain-0001", "skipped", 3L, null, step, Reason.NONE, null));
        }
        updateJob(0, JobState.SUCCEEDED, "", 200);

        assertThat(kinds(alertsAt(MINUTE))).containsExactly(Kind.STEPS_SKIPPED);
        assertThat(alertsAt(24 * 60 * MINUTE)).isEmpty();
    }

    @Test
    void shouldAlertOnAnAdmittedJobThatStaysQueuedBesideIdleWorkers() {
        updateJob(0, JobState.QUEUED, ReasonCode.ROOM_IS_MADE.of("sft-0001"), 0);
        worker(0, WorkerView.State.RUNNING, 0);
        assertThat(alertsAt(2 * MINUTE)).isEmpty();
        worker(2 * MINUTE, WorkerView.State.IDLE, 0);
        assertThat(alertsAt(2 * MINUTE + 59 * SECOND)).isEmpty();
        assertThat(kinds(alertsAt(3 * MINUTE))).containsExactly(Kind.WORKERS_IDLE);
        updateJob(3 * MINUTE, JobState.QUEUED, ReasonCode.TOKEN_LIMIT.of("students", 8), 0);
        assertThat(alertsAt(60 * MINUTE)).isEmpty();
    }

    @Test
    void shouldAlertOnlyOnXidErrorsThatNoProgramCauses() {
        List<NodeFigures.Device> gpus = Stream.of(8, 13, 63, 79, 92, 93, 94, 121)
                .map(code -> new NodeFigures.Device(
                        "cuda:" + code,
                        0,
                        0,
                        0,
                        GpuHealth.unreadable("", List.of(new GpuHealth.Xid(code, 1, START_MS)), null)))
                .toList();
        nodes.add(new NodeFigures(
                "gpu-2", START_MS, 1, 1, null, 1, 1, List.of(), gpus, null, null, null, "0123456789ab", 0));
        assertThat(alertsAt(0))
                .extracting(Alert::kind, Alert::arguments)
                .containsExactly(tuple(Kind.GPU_ERRORS, List.of("gpu-2", "cuda:79")));
    }
}
