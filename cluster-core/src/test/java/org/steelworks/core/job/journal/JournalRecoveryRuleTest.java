package org.steelworks.core.job.journal;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonProcessingException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.device.DeviceEvent;
import org.steelworks.core.device.DeviceRecord;
import org.steelworks.core.device.Dispute;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.Job;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobRecord;
import org.steelworks.core.job.JobTable;
import org.steelworks.core.job.TestJob;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.testkit.SeedExtension;
import org.steelworks.core.witness.Fact;
import org.steelworks.core.witness.JobFolders;
import org.steelworks.core.witness.JournalMark;
import org.steelworks.core.witness.Recovery;
import org.steelworks.core.witness.Recovery.Kind;

@ExtendWith(SeedExtension.class)
@NullUnmarked
class JournalRecoveryRuleTest {
    private static final long FENCE = 3;
    private static final long START_MS = 50_000;
    private static final long NOW_MS = 60_000;
    private static final String FIRST = "sft-0001";
    private static final JobEvent EARLIER_TERM =
            new JobEvent.SchedulerStarted(FENCE - 1, 1000, "address", true, "node");
    private static final JobEvent SUBMITTED = new TestJob(FIRST).submitted(FENCE - 1, 2000);

    /** A journal whose earlier term ended with one job at 2,000 ms. */
    private final JobTable table = table(EARLIER_TERM, SUBMITTED, started(FENCE, START_MS));

    private static JobTable table(JobEvent... events) {
        return table(List.of(events));
    }

    private static JobTable table(List<JobEvent> events) {
        JobTable table = new JobTable();
        events.forEach(table::apply);
        return table;
    }

    private static JobEvent started(long fence, long atMs) {
        return new JobEvent.SchedulerStarted(fence, atMs, "address", true, "node");
    }

    /** The journal before it lost these events of its earlier term. */
    private static JobTable lost(JobEvent... later) {
        return table(Stream.concat(Stream.of(EARLIER_TERM, SUBMITTED), Stream.of(later))
                .toList());
    }

    private static JobEvent priority(long atMs, int priority) {
        return new JobEvent.PriorityChanged(FENCE - 1, atMs, FIRST, priority);
    }

    private static JobEvent deleted(String job, long atMs) {
        return new JobEvent.Deleted(FENCE - 1, atMs, job, false, List.of());
    }

    private static List<JobEvent> decide(JobTable own, long nowMs, Consumer<JournalRecoveryRule> evidence) {
        JournalRecoveryRule rule = new JournalRecoveryRule(own, nowMs);
        evidence.accept(rule);
        return rule.events();
    }

    private List<JobEvent> decide(Consumer<JournalRecoveryRule> evidence) {
        return decide(table, NOW_MS, evidence);
    }

    private static Recovery report(Kind kind, String... names) {
        return new Recovery(NOW_MS, NOW_MS, 0, List.of(new Recovery.Part(kind, List.of(names), false)));
    }

    private static List<JobEvent> recovered(Recovery report, JobRecord... jobs) {
        return List.of(new JobEvent.Recovered(FENCE, NOW_MS, List.of(jobs), null, 0, report));
    }

    private static List<JobEvent> skipsTo(long lastOrder, long restoredMs, Recovery report) {
        return List.of(new JobEvent.Recovered(
                FENCE, NOW_MS, List.of(), JournalMark.EMPTY.withLastOrder(lastOrder), restoredMs, report));
    }

    // ---- whole histories

    @Test
    void shouldRebuildTheLostTableFromAnyEarlierState(Random random) {
        Set<Class<?>> lostTypes = new HashSet<>();
        for (int round = 0; round < 120; round++) {
            JobHistory history = new JobHistory(random, 20 + random.nextInt(160));
            JobTable lost = history.table;
            long nowMs = history.nowMs() + 1000;
            for (int cut :
                    List.of(0, random.nextInt(history.events.size()), history.events.size() - 1 - random.nextInt(8))) {
                JobTable own = table(history.events.subList(0, cut));
                own.apply(started(own.fence() + 1, nowMs));
                Map<Kind, Set<String>> expected = differences(own, lost);
                history.events.stream().skip(cut).forEach(event -> lostTypes.add(event.getClass()));

                for (Consumer<JournalRecoveryRule> batch : batches(history, random)) {
                    decide(own, nowMs, batch).forEach(own::apply);
                }

                String where = "round " + round + ", cut " + cut;
                assertThat(contents(own)).as(where).isEqualTo(contents(lost));
                assertThat(own.mark().includes(lost.mark())).as(where).isTrue();
                assertThat(own.mark().clock())
                        .as(where)
                        .isGreaterThan(lost.mark().clock());
                assertThat(own.fence()).as(where).isEqualTo(lost.fence() + 1);
                assertThat(own.recovery().knownUntilMs()).as(where).isEqualTo(lost.lastEventMs());
                assertThat(namedJobs(own.recovery())).as(where).isEqualTo(expected);
                for (Consumer<JournalRecoveryRule> batch : batches(history, random)) {
                    assertThat(decide(own, nowMs + 1, batch))
                            .as("once more, " + where)
                            .isEmpty();
                }
            }
        }
        assertThat(Stream.of(JobEvent.class.getPermittedSubclasses()).filter(type -> !lostTypes.contains(type)))
                .as("the events that no witness has")
                .containsExactlyInAnyOrder(JobEvent.Recovered.class, JobEvent.Acknowledged.class);
    }

    @Test
    void shouldTakeNothingFromAnOlderCopy(Random random) {
        for (int round = 0; round < 60; round++) {
            JobHistory history = new JobHistory(random, 100);
            JobTable copy = table(history.events.subList(0, 1 + random.nextInt(history.events.size())));

            assertThat(decide(history.table, history.nowMs(), rule -> {
                        copy.records().forEach(record -> rule.addJob(record, false));
                        rule.addDevices(copy.devices().stored());
                        rule.addMark(copy.mark());
                    }))
                    .as("round " + round)
                    .isEmpty();
        }
    }

    /** A witness's facts in the order of fetching, cut into writes. Each has passed through its stored form. */
    private static List<Consumer<JournalRecoveryRule>> batches(JobHistory history, Random random) {
        List<Consumer<JournalRecoveryRule>> facts = new ArrayList<>();
        history.table
                .records()
                .forEach(record -> facts.add(rule -> rule.addJob(stored(record, JobRecord.class), false)));
        Collections.shuffle(facts, random);
        // A deletion ends a dispute without a new version of the devices' fact, so a witness may still have that
        // dispute.
        int changes = history.events.size();
        while (changes > 0 && !(history.events.get(changes - 1) instanceof JobEvent.DevicesChanged)) {
            changes--;
        }
        DeviceRecord.Stored devices =
                table(history.events.subList(0, changes)).devices().stored();
        facts.add(rule -> rule.addDevices(stored(devices, DeviceRecord.Stored.class)));
        facts.add(rule -> rule.addMark(stored(history.table.mark(), JournalMark.class)));
        List<Consumer<JournalRecoveryRule>> batches = new ArrayList<>();
        for (Consumer<JournalRecoveryRule> fact : facts) {
            boolean joins = !batches.isEmpty() && random.nextInt(5) > 0;
            batches.add(joins ? batches.remove(batches.size() - 1).andThen(fact) : fact);
        }
        return batches;
    }

    private static <T> T stored(T value, Class<T> type) {
        try {
            return Fact.of("key", 1, value).read(type);
        } catch (JsonProcessingException e) {
            throw new AssertionError(e);
        }
    }

    /** Everything that the table tells, apart from its term. It asks the table itself as well as its records. */
    private static List<Object> contents(JobTable table) {
        List<Object> all = new ArrayList<>(List.of(
                List.copyOf(table.all()),
                Set.copyOf(table.records()),
                table.versions(),
                table.deletedJobs(),
                table.ownersByFolder(),
                table.devices().stored(),
                table.mark().lastOrder(),
                table.mark().placeCount()));
        for (Job job : table.all()) {
            JobId id = job.id();
            all.add(Arrays.asList(
                    table.trust(id),
                    table.chosenKind(id, null),
                    table.ownKind(id),
                    table.isRepair(id),
                    table.latestGeneration(id),
                    table.unfinishedStarts(id),
                    table.submission("key-" + id)));
        }
        return all;
    }

    private static Map<Kind, Set<String>> differences(JobTable own, JobTable lost) {
        Map<Kind, Set<String>> jobs = new HashMap<>();
        for (JobRecord record : lost.records()) {
            JobRecord before = own.record(record.id());
            if (!Objects.equals(before == null ? null : before.live(), record.live())) {
                jobs.computeIfAbsent(record.live() == null ? Kind.DELETIONS : Kind.JOBS, kind -> new HashSet<>())
                        .add(record.id());
            }
        }
        jobs.values().removeIf(names -> names.size() > 20);
        return jobs;
    }

    private static Map<Kind, Set<String>> namedJobs(Recovery report) {
        return report.parts().stream()
                .filter(part -> part.kind() != Kind.DEVICES && !part.hasMore())
                .collect(Collectors.toMap(Recovery.Part::kind, part -> Set.copyOf(part.names())));
    }

    // ---- jobs

    @Test
    void shouldTakeACopyOfTheSameVersionOnlyIfTheJournalHasAGap() {
        JobRecord own = table.record(FIRST);
        JobRecord changed = lost(priority(3000, 7)).record(FIRST);
        JobRecord same = new JobRecord(FIRST, own.version(), changed.live(), null, null);
        JobRecord older = new JobRecord(FIRST, own.version() - 1, changed.live(), null, null);

        assertThat(decide(rule -> rule.addJob(same, false))).isEmpty();
        assertThat(decide(rule -> rule.addJob(same, true))).isEqualTo(recovered(report(Kind.JOBS, FIRST), same));
        assertThat(decide(rule -> rule.addJob(older, true))).isEmpty();
        assertThat(decide(rule -> rule.addJob(own, true))).isEmpty();
    }

    @Test
    void shouldTakeTheVersionOfAJobThatHasChangedBackWithoutAReport() {
        JobRecord copy = lost(priority(3000, 7), priority(4000, 0)).record(FIRST);

        assertThat(decide(rule -> rule.addJob(copy, false))).isEqualTo(recovered(null, copy));
    }

    @Test
    void shouldReportOnlyTheDeletionOfAJobThatTheJournalHas() {
        JobTable lost = lost(
                new TestJob("sft-0002").submitted(FENCE - 1, 3000), deleted("sft-0002", 4000), deleted(FIRST, 5000));

        assertThat(decide(rule -> rule.addJob(lost.record(FIRST), false)))
                .isEqualTo(recovered(report(Kind.DELETIONS, FIRST), lost.record(FIRST)));
        assertThat(decide(rule -> rule.addJob(lost.record("sft-0002"), false)))
                .isEqualTo(recovered(null, lost.record("sft-0002")));
    }

    @Test
    void shouldKeepADeletedJobDeletedAgainstALaterChange() {
        JobRecord copy = lost(priority(9000, 7)).record(FIRST);

        assertThat(decide(lost(deleted(FIRST, 3000)), NOW_MS, rule -> rule.addJob(copy, true)))
                .isEmpty();
    }

    @Test
    void shouldKeepItsOwnJobIfAnIdWasGivenOutTwice() {
        JobEvent other = new TestJob(FIRST).dir("/other").submitted(FENCE - 1, 3000);
        JobRecord live = table(EARLIER_TERM, other).record(FIRST);
        JobRecord gone = table(EARLIER_TERM, other, deleted(FIRST, 4000)).record(FIRST);

        assertThat(decide(rule -> rule.addJob(live, false)))
                .isEqualTo(recovered(report(Kind.LOST_JOBS, "sft-0001 in /other")));
        assertThat(decide(rule -> rule.addJob(gone, false))).isEmpty();
    }

    @Test
    void shouldNameADamagedJobAndNotReuseItsId() {
        assertThat(decide(rule -> rule.addDamaged("dpo-0002")))
                .isEqualTo(skipsTo(2, 0, report(Kind.LOST_JOBS, "dpo-0002")));
        assertThat(decide(rule -> rule.addDamaged(FIRST))).isEqualTo(recovered(report(Kind.LOST_JOBS, FIRST)));
        assertThat(decide(rule -> List.of("dpo-0009", "dpo-0004").forEach(rule::addDamaged)))
                .isEqualTo(skipsTo(9, 0, report(Kind.LOST_JOBS, "dpo-0009", "dpo-0004")));
    }

    // ---- devices and marks

    private List<JobEvent> recoverDevices(DeviceEvent change) {
        JobTable lost = lost(new JobEvent.DevicesChanged(FENCE - 1, 3000, change));
        return decide(rule -> rule.addDevices(lost.devices().stored()));
    }

    @Test
    void shouldReportRecoveredDevicesButNotAudits() {
        DeviceEvent audit = new DeviceEvent.Audited(Map.of("GPU-0", 5L));
        DeviceEvent dispute = new DeviceEvent.Disputed(new Dispute(FIRST, List.of("GPU-0"), Reason.NONE, 5));

        assertThat(recoverDevices(audit)).containsExactly(new JobEvent.DevicesChanged(FENCE, NOW_MS, audit));
        assertThat(recoverDevices(dispute))
                .containsExactly(
                        recovered(report(Kind.DEVICES, "GPU-0")).get(0),
                        new JobEvent.DevicesChanged(FENCE, NOW_MS, dispute));
    }

    @Test
    void shouldBeginANewTermOnlyIfTheLostJournalUsedThePresentFence() {
        JournalMark earlier = lost(priority(3000, 7)).mark();
        JournalMark same = lost(started(FENCE, 4000)).mark();
        JournalMark higher = lost(started(FENCE + 5, 5000)).mark();

        assertThat(decide(rule -> rule.addMark(earlier))).containsExactly(adopts(earlier, 3000));
        assertThat(decide(rule -> rule.addMark(same))).containsExactly(adopts(same, 4000), started(FENCE + 1, NOW_MS));
        assertThat(decide(rule -> rule.addMark(higher)))
                .containsExactly(adopts(higher, 5000), started(FENCE + 6, NOW_MS));
        assertThat(decide(rule -> rule.addMark(lost().mark()))).isEmpty();
    }

    private static JobEvent adopts(JournalMark mark, long knownUntilMs) {
        return new JobEvent.Recovered(
                FENCE, NOW_MS, List.of(), mark, 0, new Recovery(NOW_MS, NOW_MS, knownUntilMs, List.of()));
    }

    @Test
    void shouldCombineSeveralMarksAndSkippedIds() {
        JournalMark higher = lost(started(FENCE + 5, 5000)).mark();
        JournalMark lower = lost(started(FENCE, 4000)).mark();

        decide(rule -> {
                    rule.addDamaged("sft-0007");
                    rule.addMark(higher);
                    rule.addMark(lower);
                    rule.addDamaged("sft-0008");
                })
                .forEach(table::apply);

        assertThat(List.of(higher, lower)).allMatch(table.mark()::includes);
        assertThat(table.fence()).isEqualTo(FENCE + 6);
        assertThat(table.mark().lastOrder()).isEqualTo(8);
        assertThat(table.recovery().knownUntilMs()).isEqualTo(5000);
    }

    // ---- backups

    @Test
    void shouldSkipAnIdForEachSecondSinceTheBackupOnce() {
        Recovery report = report(Kind.BACKUP, "1970-01-01T00:00:10Z");
        List<JobEvent> events = decide(rule -> rule.addRestore(45_999, 10_000, false, false));

        assertThat(events).isEqualTo(skipsTo(1 + 1000 + 35, 45_999, report));
        assertThat(decide(rule -> rule.addRestore(5000, 10_000, false, false)))
                .as("the clock has gone back")
                .isEqualTo(skipsTo(1 + 1000, 5000, report));

        events.forEach(table::apply);
        assertThat(decide(rule -> rule.addRestore(45_999, 10_000, false, false)))
                .isEmpty();
        assertThat(decide(rule -> rule.addRestore(46_000, 10_000, false, false)))
                .as("the same backup again")
                .isEqualTo(skipsTo(1036 + 1000 + 36, 46_000, report));
    }

    @ParameterizedTest
    @CsvSource({
        // The journal's last event is at 2000. A witness had one at 3000 if the database went back.
        "1999, false, false, false, BACKUP_RESTORED",
        "1999, true,  false, false, NODE_RESTORED",
        "2000, true,  false, false, BACKUP_RESTORED",
        "9000, true,  true,  false, NODE_RESTORED",
        "1999, true,  false, true,  BACKUP_RESTORED",
        "2999, true,  true,  true,  RECOVERED",
        "3000, true,  true,  true,  BACKUP_RESTORED"
    })
    void shouldTellWhetherAnythingOutlivedTheBackup(
            long backupMs, boolean shared, boolean hasOtherWitness, boolean wentBack, Recovery.Outcome outcome) {
        if (wentBack) {
            decide(rule -> rule.addMark(lost(priority(3000, 0)).mark())).forEach(table::apply);
        }

        decide(rule -> rule.addRestore(40_000, backupMs, shared, hasOtherWitness))
                .forEach(table::apply);

        assertThat(table.recovery().outcome()).isEqualTo(outcome);
    }

    // ---- folders and revocations

    @Test
    void shouldNameOnlyTheFoldersThatThisClusterMadeAfterItsLastJob() {
        List<String> names = List.of(FIRST, "dpo-0002", "notes-0003", "sft-3", "sft-0005", "sft-0006", "sft-20250131");

        assertThat(decide(rule -> rule.addFolders(new JobFolders(names, 5, 0))))
                .isEqualTo(skipsTo(1005, 0, report(Kind.UNKNOWN_FOLDERS, "dpo-0002", "sft-0005")));
        assertThat(decide(rule -> rule.addFolders(new JobFolders(List.of("dpo-0002"), 9, 0))))
                .isEqualTo(skipsTo(1009, 0, report(Kind.UNKNOWN_FOLDERS, "dpo-0002")));
        assertThat(decide(rule -> rule.addFolders(new JobFolders(names, 1, 0)))).isEmpty();
        assertThat(decide(rule -> rule.addFolders(new JobFolders(names, 0, 0)))).isEmpty();
        assertThat(decide(rule -> rule.addFolders(new JobFolders(List.of(FIRST), 5, 0))))
                .isEmpty();
    }

    @Test
    void shouldCountTheFoldersOfAnotherClusterOnlyInAJournalWithoutAPast() {
        JobFolders folders = new JobFolders(List.of("sft-0005", "sft-20250131"), 0, 5);

        assertThat(decide(rule -> rule.addFolders(folders))).isEmpty();
        assertThat(decide(table(started(FENCE, START_MS)), NOW_MS, rule -> rule.addFolders(folders)))
                .isEqualTo(skipsTo(1005, 0, report(Kind.UNKNOWN_FOLDERS, "sft-0005")));
    }

    @Test
    void shouldOutbidAFoldersFenceAndReportOnlyAJobThatRanBefore() {
        JobId job = new JobId(FIRST);

        assertThat(decide(rule -> rule.addFolderFence(job, FENCE, true))).isEmpty();
        assertThat(decide(rule -> rule.addFolderFence(job, FENCE + 1, true)))
                .containsExactly(recovered(report(Kind.LATER_FOLDERS, FIRST)).get(0), started(FENCE + 2, NOW_MS));
        assertThat(decide(rule -> List.of(9L, 5L).forEach(fence -> rule.addFolderFence(job, fence, false))))
                .containsExactly(started(10, NOW_MS));
    }

    @Test
    void shouldAddASignToTheIncidentOfTheLastTenMinutes() {
        assertThat(decide(rule -> rule.addRevocations(List.of()))).isEmpty();
        List<JobEvent> first = decide(rule -> rule.addRevocations(List.of("ada")));
        assertThat(first).isEqualTo(recovered(report(Kind.REVOCATIONS, "ada")));
        first.forEach(table::apply);
        long soonMs = NOW_MS + 599_999;
        long lateMs = NOW_MS + 600_000;

        assertThat(decide(table, soonMs, rule -> rule.addRevocations(List.of("ada"))))
                .isEmpty();
        assertThat(decide(table, soonMs, rule -> rule.addRevocations(List.of("bob"))))
                .containsExactly(reports(new Recovery(
                        NOW_MS,
                        soonMs,
                        0,
                        report(Kind.REVOCATIONS, "ada", "bob").parts())));
        assertThat(decide(table, lateMs, rule -> rule.addRevocations(List.of("ada"))))
                .containsExactly(reports(new Recovery(
                        lateMs, lateMs, 0, report(Kind.REVOCATIONS, "ada").parts())));
    }

    private static JobEvent reports(Recovery report) {
        return new JobEvent.Recovered(FENCE, report.updatedMs(), List.of(), null, 0, report);
    }

    @Test
    void shouldNameTwentyAndSayIfThereAreMore() {
        List<String> names = IntStream.range(0, 21).mapToObj(i -> "token-" + i).toList();

        for (int count : List.of(20, 21)) {
            Recovery.Part part = new Recovery.Part(Kind.REVOCATIONS, names.subList(0, 20), count == 21);
            assertThat(decide(rule -> rule.addRevocations(names.subList(0, count))))
                    .containsExactly(reports(new Recovery(NOW_MS, NOW_MS, 0, List.of(part))));
        }
    }
}
