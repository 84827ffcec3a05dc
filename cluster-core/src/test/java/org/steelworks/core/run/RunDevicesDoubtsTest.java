package org.steelworks.core.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.device.Histories.WRONG;
import static org.steelworks.core.device.Histories.finding;
import static org.steelworks.core.device.Histories.history;
import static org.steelworks.core.device.Histories.work;
import static org.steelworks.core.run.RunDevicesFixture.A;
import static org.steelworks.core.run.RunDevicesFixture.B;
import static org.steelworks.core.run.RunDevicesFixture.C;
import static org.steelworks.core.run.RunDevicesFixture.audits;
import static org.steelworks.core.run.RunDevicesFixture.fromCheckpoint;
import static org.steelworks.core.run.RunDevicesFixture.fromMembers;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.device.DeviceReport;
import org.steelworks.core.device.Exclusion;
import org.steelworks.core.device.Finding;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.AuditRecord;
import org.steelworks.core.run.machine.PendingRollback;
import org.steelworks.core.spec.TrainSpec;

/** What a run does with the cluster's record of devices. */
class RunDevicesDoubtsTest {
    private RunDevicesFixture run;

    @BeforeEach
    void createFixture(@TempDir Path folder) {
        run = new RunDevicesFixture(folder);
    }

    private static final Finding OF_B = finding("b/w0", "b/w0", 0, 0);
    private static final Exclusion B_EXCLUDED = new Exclusion(WRONG, true, 1000, "b/w0", "b/w0");
    private static final PendingRollback BEFORE_B =
            new PendingRollback(5, ReasonCode.TRUST_DEVICE_WRONG.of(5, "b/w0", "finder"), List.of());

    private static DeviceReport tolerating(Finding... findings) {
        return new DeviceReport(List.of(findings), List.of(), List.of());
    }

    private static DeviceReport excluding(Exclusion exclusion, Finding... findings) {
        return new DeviceReport(List.of(findings), List.of(exclusion), List.of());
    }

    /** Starts a run that B joins after step 5, and that has passed step 9 to its ledger. */
    private RunDevices startWithB() {
        RunDevices devices = run.start();
        devices.onGeneration(fromCheckpoint(1, 0, A));
        devices.onGeneration(fromMembers(2, 5, 1, A, B));
        devices.onSubmitted(9);
        assertThat(devices.takeDoubt()).isEmpty();
        return devices;
    }

    @Test
    void shouldRaiseOneDoubtAboutTheStepsOfADeviceThatAnotherJobFoundFaulty() {
        RunDevices devices = startWithB();

        devices.onReport(excluding(B_EXCLUDED, OF_B));

        assertThat(run.storedHistory().wrongWorkers()).containsExactly("b/w0");
        assertThat(devices.takeDoubt()).contains(new RunDevices.Doubt(BEFORE_B, List.of("b/w0"), 9, List.of()));
        assertThat(devices.takeDoubt()).isEmpty();
    }

    @Test
    void shouldRefuseOnlyTheToleratedDeviceThatSpoiledItsSteps() {
        run.device = TrainSpec.Device.CUDA;
        RunDevices devices = run.start();
        devices.onClaimed(B, "GPU-2", "");
        devices.onGeneration(fromCheckpoint(1, 5, B));

        devices.onReport(tolerating(finding("GPU-3", "c/w0", 0, 0), finding("GPU-2", "b/w0", 0, 0)));

        assertThat(devices.takeDoubt().orElseThrow().refused()).containsExactly(B);
    }

    @Test
    void shouldOnlyMarkTheStepsOfAToleratedDeviceThatJoinsLater() {
        RunDevices devices = run.start();
        devices.onReport(tolerating(OF_B));
        assertThat(devices.takeDoubt()).isEmpty();

        devices.onGeneration(fromCheckpoint(1, 5, A, B));

        assertThat(run.storedHistory().wrongWorkers()).containsExactly("b/w0");
        assertThat(devices.takeDoubt()).isEmpty();
    }

    @Test
    void shouldDoubtReturningStateFromADeviceThatWasExcludedMeanwhile() {
        RunDevices devices = run.start();
        devices.onGeneration(fromCheckpoint(1, 5, A, B));
        devices.onGeneration(fromCheckpoint(2, 5, C));
        devices.onReport(excluding(B_EXCLUDED, OF_B, finding("d/w0", "d/w0", 0, 0)));
        assertThat(devices.takeDoubt()).isEmpty();

        devices.onGeneration(fromMembers(3, 8, 1, A));

        assertThat(devices.takeDoubt().orElseThrow().rollback()).isEqualTo(BEFORE_B);
    }

    @Test
    void shouldKeepADoubtDueThroughANewGeneration() {
        RunDevices devices = startWithB();
        devices.onReport(tolerating(OF_B));

        devices.onGeneration(fromMembers(3, 9, 2, A, B));

        assertThat(devices.takeDoubt()).isPresent();
    }

    @Test
    void shouldRaiseADoubtAgainOnlyIfANewChapterStillHasDoubtfulSteps() {
        RunDevices devices = startWithB();
        devices.onReport(excluding(B_EXCLUDED, OF_B));
        assertThat(devices.takeDoubt()).isPresent();

        devices.onChapter(6);
        assertThat(devices.takeDoubt()).contains(new RunDevices.Doubt(BEFORE_B, List.of("b/w0"), 6, List.of()));
        devices.onChapter(5);
        assertThat(devices.takeDoubt()).isEmpty();
    }

    @Test
    void shouldRaiseTheDoubtInItsFolderUnlessItReplays() {
        run.ledgerStep = 9;
        run.disk.audits = AuditRecord.EMPTY.withDevices(
                history(work("b/w0").steps(6, 9).during(10, 20).foundBy("finder")));

        assertThat(run.start().takeDoubt()).contains(new RunDevices.Doubt(BEFORE_B, List.of("b/w0"), 9, List.of()));
        run.purpose = RunAssignment.Purpose.REPLAY;
        assertThat(run.start().takeDoubt()).isEmpty();
    }

    @Test
    void shouldComputeDisputedStepsAgainOnlyAtTheStartOfARepair() {
        run.disk.audits = audits(List.of(A, B), List.of());
        assertThat(run.start().takeDoubt()).isEmpty();

        run.purpose = RunAssignment.Purpose.REPAIR;
        RunDevices repair = run.start();
        assertThat(repair.takeDoubt().orElseThrow().rollback())
                .isEqualTo(new PendingRollback(5, ReasonCode.AUDIT_DISPUTED.of("a/w0, b/w0", 5), List.of()));
        repair.onReport(DeviceReport.EMPTY);
        assertThat(repair.takeDoubt()).isEmpty();
    }

    @Test
    void shouldNotRepairADoubtAboutItsStart() {
        run.purpose = RunAssignment.Purpose.REPAIR;
        run.disk.audits = audits(List.of(A, B), List.of()).asStartOf("parent", 9, 50);

        assertThat(run.start().takeDoubt()).isEmpty();
    }

    @Test
    void shouldRefuseOnlyWorkersWhoseDeviceWasExcludedAutomatically() {
        RunDevices devices = run.start();
        devices.onClaimed(A, "GPU-1", "");
        Reason ofCard = Reason.plain("the card is wrong");
        List<Exclusion> exclusions = List.of(
                new Exclusion(ofCard, true, 1, "GPU-1", "elsewhere/w0"),
                B_EXCLUDED,
                new Exclusion(WRONG, false, 1, "c/w0", "c/w0"));

        devices.onReport(new DeviceReport(List.of(), exclusions, List.of()));

        assertThat(devices.exclusionOf(A)).contains(ReasonCode.DEVICE_EXCLUDED.of(ofCard));
        assertThat(devices.exclusionOf(B)).contains(ReasonCode.DEVICE_EXCLUDED.of(WRONG));
        assertThat(devices.exclusionOf(C)).isEmpty();
    }

    /** Starts a run that has found B faulty at time 1000, and refuses it. */
    private RunDevices startRefusingB() {
        run.disk.audits = audits(List.of(), List.of(B));
        run.nowMs = 1000;
        RunDevices devices = run.start();
        devices.onFinding(B, WRONG);
        return devices;
    }

    @Test
    void shouldRefuseAFaultyWorkerUntilTheClusterExcludesOrReadmitsIt() {
        RunDevices devices = startRefusingB();

        assertThat(devices.onReport(DeviceReport.EMPTY)).isEmpty();
        assertThat(devices.onReport(tolerating(OF_B))).isEmpty();
        assertThat(devices.onReport(excluding(B_EXCLUDED, OF_B))).containsExactly(B);
        assertThat(devices.onReport(tolerating(finding("b/w0", "b/w0", 0, 1000))))
                .containsExactly(B);
    }

    @Test
    void shouldRefuseAFaultyWorkerUntilTheClusterHasItsOwnFinding() {
        RunDevices devices = startRefusingB();

        assertThat(devices.onReport(excluding(B_EXCLUDED))).isEmpty();
        assertThat(devices.onReport(tolerating(finding("b/w0", "b/w0", 0, 999))))
                .isEmpty();
        assertThat(devices.onReport(excluding(B_EXCLUDED, finding("GPU-old", "b/w0", 0, 0))))
                .isEmpty();
    }

    @Test
    void shouldSettleAWorkerWhateverIsKnownAboutOthers() {
        RunDevices devices = startRefusingB();
        devices.onFinding(A, WRONG);

        assertThat(devices.onReport(excluding(B_EXCLUDED, OF_B, finding("c/w0", "c/w0", 0, 0))))
                .containsExactly(B);
    }

    @Test
    void shouldRefuseAWorkerThatOnlyItsFolderBlamesUntilItIsExcluded() {
        run.disk.audits = audits(List.of(), List.of(B));
        RunDevices devices = run.start();

        assertThat(devices.onReport(DeviceReport.EMPTY)).isEmpty();
        assertThat(devices.onReport(excluding(B_EXCLUDED))).containsExactly(B);
        assertThat(run.updates(RunUpdate.Found.class)).isEmpty();
    }
}
