package org.steelworks.core.device;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.device.DeviceRecord.Present;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

class DeviceRecordTest {
    private static final Reason WRONG = Reason.plain("wrong results");
    private static final String CARD = "GPU-1234";
    private static final List<Present> FOUR = IntStream.range(0, 4)
            .mapToObj(slot -> new Present("a/w" + slot, "", null))
            .toList();

    private final DeviceRecord record = new DeviceRecord();

    private static Finding finding(String device, String worker, long atMs) {
        return new Finding(device, worker, "job", WRONG, true, atMs, 0, 0);
    }

    private List<DeviceEvent> apply(List<DeviceEvent> events) {
        events.forEach(record::apply);
        return events;
    }

    @Test
    void shouldBoundAFindingByTheLastCleanAuditAndIgnoreItsRepetition() {
        record.apply(new DeviceEvent.Audited(Map.of("a/w0", 40L)));
        apply(record.onFinding(finding("a/w0", "a/w0", 100), true, FOUR));

        assertThat(record.report().findings())
                .singleElement()
                .extracting(Finding::cleanMs)
                .isEqualTo(40L);
        assertThat(record.report().excludes("a/w0")).isTrue();
        assertThat(record.onFinding(finding("a/w0", "a/w0", 100), true, FOUR)).isEmpty();
    }

    @Test
    void shouldExcludeAtMostATenthOfTheWorkersAndOnlyIfTheSettingsAllowIt() {
        apply(record.onFinding(finding("a/w0", "a/w0", 100), false, FOUR));
        apply(record.onFinding(finding("a/w1", "a/w1", 101), true, FOUR));
        apply(record.onFinding(finding("a/w2", "a/w2", 102), true, FOUR));

        assertThat(record.report().exclusions()).extracting(Exclusion::device).containsExactly("a/w1");
        assertThat(record.report().findings())
                .filteredOn(record.report()::tolerates)
                .extracting(Finding::device)
                .containsExactly("a/w0", "a/w2");
    }

    @Test
    void shouldNeitherExcludeNorDoubtOnAFindingThatARewardProgramMayHaveCaused() {
        apply(record.onFinding(new Finding("a/w0", "a/w0", "job", WRONG, false, 100, 0, 0), true, FOUR));
        DeviceHistory other = DeviceHistory.EMPTY.onGeneration(1, Histories.workers("a/w0"), 0, 0, 0, 50);

        assertThat(record.report().exclusions()).isEmpty();
        assertThat(other.withFindings(record.report().findings())).isEqualTo(other);
    }

    @Test
    void shouldFollowAnExcludedCardAndSpareItsSuccessor() {
        apply(record.onFinding(finding(CARD, "a/w0", 100), true, FOUR));
        Exclusion mark = record.report().exclusions().get(0);

        assertThat(record.onPresent(new Present("a/w0", "GPU-new", mark))).isEmpty();
        assertThat(record.report().exclusionOf("a/w0", "GPU-new")).isEmpty();
        apply(record.onPresent(new Present("b/w3", CARD, null)));
        assertThat(record.report().exclusionOf("b/w3", CARD).orElseThrow().worker())
                .isEqualTo("b/w3");
    }

    @Test
    void shouldNotRenewWhatAnOperatorHasLifted() {
        apply(record.onFinding(finding("a/w0", "a/w0", 100), true, FOUR));
        Exclusion mark = record.report().exclusions().get(0);
        apply(record.onReadmission("a/w0", "", 200));

        assertThat(record.report().findings()).noneMatch(Finding::isOpen);
        assertThat(record.onFinding(finding("a/w0", "a/w0", 100), true, FOUR)).isEmpty();
        assertThat(record.onPresent(new Present("a/w0", "", mark))).isEmpty();
        apply(record.onFinding(finding("a/w0", "a/w0", 300), true, FOUR));
        assertThat(record.report().findings())
                .filteredOn(Finding::isOpen)
                .extracting(Finding::cleanMs)
                .containsExactly(200L);
    }

    @Test
    void shouldAdoptTheExclusionOfAnEarlierReleaseOnce() {
        Present released = new Present("a/w0", CARD, new Exclusion(WRONG, true, 7));

        assertThat(apply(record.onPresent(released))).hasSize(1);
        assertThat(record.onPresent(released)).isEmpty();
        assertThat(record.report().exclusionOf("other/w0", CARD)).isPresent();
    }

    private static List<Present> cluster(int workers) {
        return IntStream.range(0, workers)
                .mapToObj(slot -> new Present("a/w" + slot, "GPU-" + slot, null))
                .toList();
    }

    private static Finding unproven(String device, String worker, long atMs) {
        return new Finding(device, worker, "job", WRONG, false, atMs, 0, 0);
    }

    private void exclude(String device, String worker, boolean automatic, long sinceMs) {
        record.apply(new DeviceEvent.Excluded(new Exclusion(WRONG, automatic, sinceMs, device, worker)));
    }

    @Test
    void shouldBoundAFindingByTheLatestCleanAuditOfItsOwnCard() {
        record.apply(new DeviceEvent.Audited(Map.of(CARD, 40L, "a/w0", 70L)));
        record.apply(new DeviceEvent.Audited(Map.of(CARD, 60L)));
        record.apply(new DeviceEvent.Audited(Map.of(CARD, 50L)));

        assertThat(record.onFinding(finding(CARD, "a/w0", 100), true, FOUR))
                .containsExactly(
                        new DeviceEvent.Found(new Finding(CARD, "a/w0", "job", WRONG, true, 100, 60, 0)),
                        new DeviceEvent.Excluded(
                                new Exclusion(ReasonCode.NAMED.of("job", WRONG), true, 100, CARD, "a/w0")));
    }

    @Test
    void shouldKeepAFindingThatALaterCleanAuditOvertook() {
        record.apply(new DeviceEvent.Audited(Map.of(CARD, 150L)));
        DeviceHistory other =
                Histories.history(Histories.work("a/w0").on(CARD).steps(1, 5).during(90, 120));

        apply(record.onFinding(finding(CARD, "a/w0", 100), true, FOUR));

        assertThat(record.report().excludes(CARD)).isTrue();
        assertThat(other.withFindings(record.report().findings()).ownDoubt()).isPresent();
    }

    @Test
    void shouldAddASecondFindingAboutADeviceOnlyIfItBringsTheProof() {
        apply(record.onFinding(unproven(CARD, "a/w0", 100), false, FOUR));
        apply(record.onFinding(unproven(CARD, "a/w0", 101), false, FOUR));
        apply(record.onFinding(finding(CARD, "a/w0", 102), false, FOUR));
        apply(record.onFinding(finding(CARD, "b/w0", 103), false, FOUR));
        apply(record.onFinding(finding("GPU-new", "a/w0", 104), false, FOUR));
        apply(record.onFinding(unproven("GPU-new", "a/w0", 105), false, FOUR));

        assertThat(record.report().findings())
                .containsExactly(
                        unproven(CARD, "a/w0", 100), finding(CARD, "a/w0", 102), finding("GPU-new", "a/w0", 104));
    }

    @Test
    void shouldExcludeASecondDeviceOnlyFromTwentyWorkers() {
        exclude("GPU-0", "a/w0", true, 1);

        assertThat(record.onFinding(finding("GPU-1", "a/w1", 100), true, cluster(19)))
                .noneMatch(DeviceEvent.Excluded.class::isInstance);
        apply(record.onFinding(finding("GPU-1", "a/w1", 100), true, cluster(20)));
        apply(record.onFinding(finding("GPU-2", "a/w2", 100), true, cluster(29)));

        assertThat(record.report().exclusions()).extracting(Exclusion::device).containsExactly("GPU-0", "GPU-1");
    }

    @Test
    void shouldCountNeitherAnOperatorsExclusionNorAnAbsentDeviceTowardsTheLimit() {
        exclude("GPU-0", "a/w0", false, 1);
        exclude("GPU-gone", "a/w2", true, 2);

        apply(record.onFinding(finding("GPU-1", "a/w1", 100), true, cluster(4)));

        assertThat(record.report().excludes("GPU-1")).isTrue();
    }

    @Test
    void shouldKeepAnOperatorsExclusionOfADeviceThatIsFoundFaulty() {
        exclude(CARD, "a/w0", false, 1);

        assertThat(record.onFinding(finding(CARD, "a/w0", 100), true, FOUR))
                .containsExactly(new DeviceEvent.Found(finding(CARD, "a/w0", 100)));
    }

    @Test
    void shouldLiftOnlyTheOpenFindingsAndTheExclusionOfTheReadmittedDevice() {
        record.apply(new DeviceEvent.Audited(Map.of(CARD, 40L)));
        apply(record.onFinding(finding(CARD, "a/w0", 100), true, FOUR));
        apply(record.onFinding(finding("GPU-other", "a/w0", 110), true, FOUR));
        record.apply(new DeviceEvent.Readmitted(CARD, 200));
        assertThat(record.onFinding(finding(CARD, "a/w0", 200), true, FOUR)).isEmpty();
        apply(record.onFinding(finding(CARD, "a/w0", 201), true, FOUR));
        record.apply(new DeviceEvent.Readmitted(CARD, 400));

        assertThat(record.report().findings())
                .containsExactly(
                        new Finding(CARD, "a/w0", "job", WRONG, true, 100, 40, 200),
                        finding("GPU-other", "a/w0", 110),
                        new Finding(CARD, "a/w0", "job", WRONG, true, 201, 200, 400));
        assertThat(record.report().exclusions()).extracting(Exclusion::device).containsExactly("GPU-other");
    }

    @Test
    void shouldReadmitEachDeviceThatAWorkerHasOrHadOnce() {
        exclude("GPU-had", "a/w0", true, 1);
        exclude(CARD, "b/w0", true, 2);
        exclude("GPU-moved", "c/w0", true, 3);
        record.apply(new DeviceEvent.Found(finding(CARD, "b/w0", 100)));
        record.apply(new DeviceEvent.Found(finding("GPU-moved", "a/w0", 100)));
        record.apply(new DeviceEvent.Found(finding("GPU-tolerated", "a/w0", 100)));
        record.apply(new DeviceEvent.Found(finding("GPU-elsewhere", "d/w0", 100)));
        record.apply(new DeviceEvent.Found(new Finding("GPU-lifted", "a/w0", "job", WRONG, true, 100, 0, 150)));

        assertThat(record.onReadmission("a/w0", CARD, 200))
                .containsExactly(
                        new DeviceEvent.Readmitted("GPU-had", 200),
                        new DeviceEvent.Readmitted(CARD, 200),
                        new DeviceEvent.Readmitted("GPU-tolerated", 200));
        assertThat(record.onReadmission("e/w0", "GPU-elsewhere", 200))
                .containsExactly(new DeviceEvent.Readmitted("GPU-elsewhere", 200));
        assertThat(record.onReadmission("e/w0", "", 200)).isEmpty();
    }

    @Test
    void shouldAdoptAnOperatorsExclusionForTheWorkersDevice() {
        Exclusion drained = new Exclusion(WRONG, false, 7);

        assertThat(record.onPresent(new Present("a/w0", CARD, drained)))
                .containsExactly(new DeviceEvent.Excluded(new Exclusion(WRONG, false, 7, CARD, "a/w0")));
        assertThat(record.onPresent(new Present("a/w0", "", drained)))
                .containsExactly(new DeviceEvent.Excluded(new Exclusion(WRONG, false, 7, "a/w0", "a/w0")));
    }

    @Test
    void shouldReplaceAnAutomaticExclusionWithAnOperatorsLaterOne() {
        exclude("a/w0", "a/w0", true, 5);

        apply(record.onPresent(new Present("a/w0", CARD, new Exclusion(WRONG, false, 7))));

        assertThat(record.report().exclusions()).containsExactly(new Exclusion(WRONG, false, 7, "a/w0", "a/w0"));
    }

    @Test
    void shouldIgnoreALateReportOfALiftedExclusionButAdoptANewOne() {
        Present drained = new Present("a/w0", CARD, new Exclusion(WRONG, false, 7));
        apply(record.onPresent(drained));
        apply(record.onReadmission("a/w0", CARD, 200));

        assertThat(record.onPresent(drained)).isEmpty();
        assertThat(record.onPresent(new Present("a/w0", CARD, new Exclusion(WRONG, false, 300))))
                .hasSize(1);
    }

    @Test
    void shouldAdoptTheExclusionOfAnotherJournalOnlyIfItKnowsNone() {
        Exclusion ofCard = new Exclusion(WRONG, true, 7, CARD, "old/w0");
        Exclusion ofCpu = new Exclusion(WRONG, true, 8, "a/w1", "a/w1");
        apply(record.onPresent(new Present("a/w0", CARD, ofCard)));
        apply(record.onPresent(new Present("a/w1", "", ofCpu)));

        assertThat(record.report().exclusions()).containsExactly(new Exclusion(WRONG, true, 7, CARD, "a/w0"), ofCpu);
        assertThat(record.onPresent(new Present("a/w0", CARD, new Exclusion(WRONG, false, 9, CARD, "a/w0"))))
                .isEmpty();
    }

    private static Dispute dispute(String job) {
        return new Dispute(job, List.of(CARD), WRONG, 100);
    }

    @Test
    void shouldRecordADisputeAgainOnlyIfItsReasonOrDevicesChange() {
        apply(record.onDispute(dispute("job")));

        assertThat(record.onDispute(new Dispute("job", List.of(CARD), WRONG, 200)))
                .isEmpty();
        for (Dispute changed : List.of(
                dispute("other"),
                new Dispute("job", List.of(), WRONG, 100),
                new Dispute("job", List.of(CARD), Reason.plain("other"), 100))) {
            assertThat(record.onDispute(changed)).containsExactly(new DeviceEvent.Disputed(changed));
        }
    }

    @Test
    void shouldListTheLatestDisputeOfEachJobUntilTheJobIsDeleted() {
        Dispute latest = new Dispute("first", List.of(), WRONG, 200);
        List.of(dispute("first"), dispute("second"), dispute("third"), latest)
                .forEach(dispute -> apply(record.onDispute(dispute)));

        record.forgetJob("second");

        assertThat(record.report().disputes()).containsExactly(dispute("third"), latest);
    }

    @Test
    void shouldReportOnlyTheNewest200Disputes() {
        IntStream.rangeClosed(1, 202).forEach(job -> apply(record.onDispute(dispute("job-" + job))));

        assertThat(record.report().disputes()).hasSize(200).startsWith(dispute("job-3"));
    }
}
