package org.steelworks.core.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.job.TestJob.FENCE;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.device.DeviceEvent;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.device.Dispute;
import org.steelworks.core.device.Trust;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;

/** What the table knows besides the single jobs, which {@link JobTest} covers. */
class JobTableTest {
    private static final long HOUR = 3_600_000;
    private static final String ID = "pretrain-0001";
    private static final JobOwner ADA = new JobOwner("ada", 0, 0);
    private static final DeviceKind A100 = DeviceKind.ofGpu("A100", 108);
    private static final DeviceKind H100 = DeviceKind.ofGpu("H100", 132);
    private static final Trust AUDITED = new Trust(Trust.State.AUDITED, Reason.NONE, 0, false, List.of());

    private final JobTable table = new JobTable();
    private final JobId job = new TestJob(ID).key("key").dir("/d").owner(ADA).submitTo(table);

    private void apply(JobEvent... events) {
        Stream.of(events).forEach(event -> assertThat(table.apply(event)).isSameAs(table));
    }

    private Map<String, Double> hours(int from, int to) {
        return table.workerHours().hoursByOwner(from * HOUR, to * HOUR);
    }

    @Test
    void shouldIgnoreAndCountEventsOfAFencedScheduler() {
        apply(new JobEvent.SchedulerStarted(FENCE + 1, 6, "new", true, ""));

        apply(new JobEvent.Launched(FENCE, 7, ID, 1, 2), new JobEvent.SchedulerStarted(FENCE - 1, 8, "old", true, ""));

        assertThat(table.find(job).state()).isEqualTo(JobState.QUEUED);
        assertThat(table.fencedEvents()).isEqualTo(2);
        assertThat(table.fence()).isEqualTo(FENCE + 1);
        assertThat(table.lastEventMs()).isEqualTo(6);
        assertThat(table.schedulerAddress()).isEqualTo("new");
    }

    @Test
    void shouldHaveNoAddressForASchedulerThatRecordedNone() {
        apply(
                new JobEvent.SchedulerStarted(4, 6, "node", true, ""),
                new JobEvent.SchedulerStarted(5, 7, null, false, ""));

        assertThat(table.schedulerAddress()).isEmpty();
    }

    @Test
    void shouldListJobsInTheOrderOfTheirSubmission() {
        JobId ended = new TestJob("sft-0002").submitTo(table);
        JobId queued = new TestJob("dpo-0003").submitTo(table);
        apply(new JobEvent.Launched(FENCE, 6, ID, 1, 2), new JobEvent.Stopped(FENCE, 7, ended.value(), 0));

        assertThat(table.all()).extracting(Job::id).containsExactly(job, ended, queued);
        assertThat(table.active()).extracting(Job::id).containsExactly(job);
        assertThat(table.inState(JobState.QUEUED)).extracting(Job::id).containsExactly(queued);
        assertThat(table.findUnfinishedByFolder("/d").id()).isEqualTo(job);
        assertThat(table.findUnfinishedByFolder("/dpo-0003").id()).isEqualTo(queued);
        assertThat(table.findUnfinishedByFolder("/sft-0002")).isNull();
    }

    @Test
    void shouldNumberJobsOfAllKindsInOneSequenceThatSkipsTakenIds() {
        assertThat(table.nextId("prepare", id -> false).value()).isEqualTo("prepare-0002");
        assertThat(table.nextId("sft", Set.of(new JobId("sft-0002"), new JobId("sft-0003"))::contains))
                .isEqualTo(new JobId("sft-0004"));

        assertThat(table.find(new TestJob("sft-0004").submitTo(table)).order()).isEqualTo(4);
        assertThat(table.find(new TestJob("sft-x").submitTo(table)).order()).isEqualTo(5);
        assertThat(table.nextId("sft", id -> false).value()).isEqualTo("sft-0006");
    }

    @Test
    void shouldDeleteAJobAndItsKeyWithoutReusingItsNumber() {
        apply(new JobEvent.Deleted(FENCE, 6, ID, false, List.of()));

        assertThat(table.all()).isEmpty();
        assertThat(table.submission("key")).isNull();
        assertThat(table.nextId("pretrain", id -> false).value()).isEqualTo("pretrain-0002");
        assertThat(table.order(job))
                .as("a deleted job still works as a pagination cursor")
                .isEqualTo(1);
        assertThat(table.order(new JobId("none"))).isZero();
    }

    @Test
    void shouldForgetTheRecordsOfADeletedJobAndKeepThoseOfOthers() {
        JobId other = new TestJob("sft-0002").key("other").submitTo(table);
        for (String id : List.of(ID, other.value())) {
            apply(
                    new JobEvent.KindChosen(FENCE, 6, id, A100),
                    new JobEvent.KindFound(FENCE, 6, id, H100),
                    new JobEvent.Regrouped(FENCE, 6, id, 7, 2, 5),
                    new JobEvent.Assessed(FENCE, 6, id, AUDITED),
                    new JobEvent.DevicesChanged(
                            FENCE, 6, new DeviceEvent.Disputed(new Dispute(id, List.of("n/w0"), Reason.NONE, 6))),
                    new JobEvent.Succeeded(FENCE, 6, id, 100, Reason.NONE),
                    new JobEvent.Resumed(FENCE, 6, id, false),
                    new JobEvent.StartsCounted(FENCE, 6, id, 2));
        }

        apply(new JobEvent.Deleted(FENCE, 7, ID, false, List.of()), new JobEvent.Assessed(FENCE, 8, ID, AUDITED));

        assertThat(recordsOf(job)).containsExactly(DeviceKind.ANY_GPU, null, null, Trust.UNKNOWN, false, 0);
        assertThat(recordsOf(other))
                .containsExactly(A100, H100, new JobEvent.Regrouped(FENCE, 6, "sft-0002", 7, 2, 5), AUDITED, true, 2);
        assertThat(table.devices().report().disputes()).extracting(Dispute::job).containsExactly("sft-0002");
        assertThat(table.submission("other")).isEqualTo(new JobTable.Submission(other, "digest"));
    }

    private Stream<Object> recordsOf(JobId id) {
        return Stream.of(
                table.chosenKind(id, DeviceKind.ANY_GPU),
                table.ownKind(id),
                table.latestGeneration(id),
                table.trust(id),
                table.isRepair(id),
                table.unfinishedStarts(id));
    }

    @Test
    void shouldIgnoreLateEventsOfADeletedJob() {
        apply(
                new JobEvent.Deleted(FENCE, 6, ID, false, List.of()),
                new JobEvent.Launched(FENCE, 7, ID, 1, 2),
                new JobEvent.Resumed(FENCE, 8, ID, false),
                new JobEvent.Deleted(FENCE, 9, ID, false, List.of()));

        assertThat(table.all()).isEmpty();
    }

    @Test
    void shouldKnowTheKindOfTheLastJobInAFolderThatReportedOne() {
        new TestJob("sft-0002").dir("/d").submitTo(table);
        new TestJob("sft-0003").dir("/d").submitTo(table);
        apply(new JobEvent.KindFound(FENCE, 6, "sft-0002", H100), new JobEvent.KindFound(FENCE, 7, ID, A100));

        assertThat(table.kindOfFolder("/d")).isEqualTo(H100);
        assertThat(table.kindOfFolder("/elsewhere")).isEqualTo(DeviceKind.ANY);
    }

    @Test
    void shouldTreatOnlyTheResumeOfASucceededJobAsARepairUntilItsFirstStep() {
        apply(new JobEvent.Stopped(FENCE, 6, ID, 9), new JobEvent.Resumed(FENCE, 7, ID, false));
        assertThat(table.isRepair(job)).isFalse();

        apply(
                new JobEvent.Succeeded(FENCE, 8, ID, 100, Reason.NONE),
                new JobEvent.Resumed(FENCE, 9, ID, false),
                new JobEvent.Launched(FENCE, 10, ID, 2, 2));
        assertThat(table.isRepair(job)).isTrue();

        apply(new JobEvent.Running(FENCE, 11, ID, 50, 2, 0));
        assertThat(table.isRepair(job)).isFalse();
    }

    @Test
    void shouldForgetInterruptedStartsAfterAResumeOrAPause() {
        apply(new JobEvent.StartsCounted(FENCE, 6, ID, 3), new JobEvent.Resumed(FENCE, 7, ID, false));
        assertThat(table.unfinishedStarts(job)).isZero();

        apply(new JobEvent.StartsCounted(FENCE, 8, ID, 1), new JobEvent.Paused(FENCE, 9, ID, 0, Reason.plain("why")));
        assertThat(table.unfinishedStarts(job)).isZero();
    }

    @Test
    void shouldOrderPlacesByWhenTheyWereGiven() {
        JobId younger = new TestJob("sft-0002").submitTo(table);
        apply(new JobEvent.Placed(FENCE, 6, younger.value()), new JobEvent.Placed(FENCE, 6, ID));

        assertThat(table.find(younger).place()).isLessThan(table.find(job).place());
    }

    @Test
    void shouldForgetThatAJobWasOvertakenOnceItLeavesTheQueue() {
        JobId second = new TestJob("sft-0002").submitTo(table);
        JobId overtaker = new TestJob("sft-0003").submitTo(table);
        apply(
                new JobEvent.Launched(FENCE, 6, overtaker.value(), 1, 1),
                new JobEvent.Overtook(FENCE, 6, overtaker.value(), List.of(ID, second.value())),
                new JobEvent.Placed(FENCE, 7, ID));
        assertThat(table.find(overtaker).overtaken()).containsOnly(job, second);

        apply(new JobEvent.Launched(FENCE, 8, ID, 1, 2));
        assertThat(table.find(overtaker).overtaken()).containsOnly(second);

        apply(new JobEvent.Stopped(FENCE, 9, second.value(), 0));
        assertThat(table.find(overtaker).overtaken()).isEmpty();
    }

    @Test
    void shouldStartAnOvertakenJobAfterTheOvertakerWasDeleted() {
        String overtaker = new TestJob("sft-0002").submitTo(table).value();
        apply(
                new JobEvent.Launched(FENCE, 6, overtaker, 1, 1),
                new JobEvent.Overtook(FENCE, 6, overtaker, List.of(ID)),
                new JobEvent.Stopped(FENCE, 7, overtaker, 0),
                new JobEvent.Deleted(FENCE, 8, overtaker, false, List.of()),
                new JobEvent.Launched(FENCE, 9, ID, 1, 2));

        assertThat(table.all()).extracting(Job::state).containsExactly(JobState.STARTING);
    }

    /** A journal with a gap may lack the overtaker's submission. */
    @Test
    void shouldStartAJobThatAnUnknownJobHasOvertaken() {
        apply(new JobEvent.Overtook(FENCE, 6, "sft-0002", List.of(ID)), new JobEvent.Launched(FENCE, 7, ID, 1, 2));

        assertThat(table.all()).extracting(Job::state).containsExactly(JobState.STARTING);
    }

    // ---- usage

    @Test
    void shouldCountWorkerHoursWithoutDowntimeAndBeyondDeletion() {
        apply(
                new JobEvent.SchedulerStarted(FENCE, 0, "n", true, ""),
                new JobEvent.Launched(FENCE, HOUR, ID, 1, 4),
                new JobEvent.Regrouped(FENCE, 3 * HOUR, ID, 2, 1, 0),
                new JobEvent.Alive(FENCE, 4 * HOUR - JobEvent.Alive.INTERVAL_MS),
                new JobEvent.SchedulerStarted(4, 50 * HOUR, "n", true, ""),
                new JobEvent.Stopped(4, 52 * HOUR, ID, 3),
                new JobEvent.Deleted(4, 60 * HOUR, ID, false, List.of()));

        assertThat(hours(0, 99)).isEqualTo(Map.of("ada", 4.0 * 2 + 1 + 2));
        assertThat(hours(2, 51)).isEqualTo(Map.of("ada", 4.0 + 1 + 1));
    }

    @Test
    void shouldCountAShortOutageAndTheTimeOfASchedulerThatWritesNoSignOfLife() {
        apply(
                new JobEvent.SchedulerStarted(FENCE, 0, "n", false, ""),
                new JobEvent.Launched(FENCE, 0, ID, 1, 4),
                new JobEvent.SchedulerStarted(4, 5 * HOUR, "n", true, ""),
                new JobEvent.SchedulerStarted(5, 5 * HOUR + 1000, "n", true, ""));

        assertThat(hours(0, 6)).isEqualTo(Map.of("ada", 4.0 * 6));
    }

    @Test
    void shouldCountTheGrantOfARunUntilItsFirstStepAndThenItsMembers() {
        apply(
                new JobEvent.Launched(FENCE, 0, ID, 1, 1),
                new JobEvent.Widened(FENCE, HOUR, ID, 2),
                new JobEvent.Running(FENCE, 2 * HOUR, ID, 1, 1, 0),
                new JobEvent.Widened(FENCE, 2 * HOUR, ID, 4),
                new JobEvent.Regrouped(FENCE, 3 * HOUR, ID, 2, 3, 0),
                new JobEvent.Regrouped(FENCE, 4 * HOUR, ID, 3, 0, 0),
                new JobEvent.Stopped(FENCE, 5 * HOUR, ID, 9),
                new JobEvent.Regrouped(FENCE, 6 * HOUR, ID, 4, 3, 0));

        assertThat(hours(0, 9)).isEqualTo(Map.of("ada", 1.0 + 2 + 2 + 3 + 3));
    }

    @Test
    void shouldCountTheGrantOfAnEvaluationThroughout() {
        String id = new TestJob("eval-0002").submitTo(table).value();
        apply(
                new JobEvent.Launched(FENCE, 0, id, 1, 3),
                new JobEvent.Running(FENCE, HOUR, id, 1, 0, 9),
                new JobEvent.Narrowed(FENCE, 2 * HOUR, id, 1));

        assertThat(hours(0, 9)).isEqualTo(Map.of("", 3.0 * 2 + 7));
    }

    @Test
    void shouldAttributeAFolderToItsPresentJobOrElseToItsDeletedOne() {
        apply(new JobEvent.Deleted(FENCE, 6, ID, false, List.of()));
        assertThat(table.ownersByFolder()).isEqualTo(Map.of("/d", "ada"));

        new TestJob("sft-0002").dir("/d").owner(new JobOwner("bob", 0, 0)).submitTo(table);
        new TestJob("sft-0003").submitTo(table);
        assertThat(table.ownersByFolder()).isEqualTo(Map.of("/d", "bob", "/sft-0003", ""));
    }
}
