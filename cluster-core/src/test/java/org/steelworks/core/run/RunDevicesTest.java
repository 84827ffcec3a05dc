package org.steelworks.core.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.device.Histories.WRONG;
import static org.steelworks.core.device.Histories.finding;
import static org.steelworks.core.device.Histories.history;
import static org.steelworks.core.device.Histories.work;
import static org.steelworks.core.run.RunDevicesFixture.A;
import static org.steelworks.core.run.RunDevicesFixture.B;
import static org.steelworks.core.run.RunDevicesFixture.C;
import static org.steelworks.core.run.RunDevicesFixture.FENCE;
import static org.steelworks.core.run.RunDevicesFixture.JOB;
import static org.steelworks.core.run.RunDevicesFixture.audits;
import static org.steelworks.core.run.RunDevicesFixture.fromCheckpoint;
import static org.steelworks.core.run.RunDevicesFixture.fromMembers;
import static org.steelworks.core.run.RunDevicesFixture.members;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.device.DeviceReport;
import org.steelworks.core.device.Dispute;
import org.steelworks.core.device.Finding;
import org.steelworks.core.device.Trust;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.AuditRecord;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;

/** What a run stores and reports about its own devices. */
class RunDevicesTest {
    private RunDevicesFixture run;

    @BeforeEach
    void createFixture(@TempDir Path folder) {
        run = new RunDevicesFixture(folder);
    }

    /** Starts a run on GPUs, in which A has its own card, B shares one, and C has not said which it has. */
    private RunDevices startOnGpus() {
        run.device = TrainSpec.Device.CUDA;
        RunDevices devices = run.start();
        devices.onClaimed(A, "GPU-1", "");
        devices.onClaimed(B, "", "");
        return devices;
    }

    @Test
    void shouldIdentifyADeviceByItsCardOrElseByItsWorker() {
        startOnGpus().onGeneration(fromCheckpoint(1, 0, A, B, C));

        assertThat(run.storedHistory())
                .isEqualTo(history(
                        work("a/w0").on("GPU-1"), work("b/w0"), work("c/w0").onUnknownDevice()));
    }

    @Test
    void shouldNameAllDevicesOfACpuRunByTheirWorkers() {
        RunDevices devices = run.start();
        devices.onClaimed(A, "GPU-1", "");

        devices.onGeneration(fromCheckpoint(1, 0, A, B));

        assertThat(run.storedHistory()).isEqualTo(history(work("a/w0"), work("b/w0")));
    }

    @Test
    void shouldNoticeAWorkersNewCard() {
        RunDevices devices = startOnGpus();
        devices.onGeneration(fromCheckpoint(1, 0, A));
        run.nowMs = 200;

        devices.onClaimed(A, "GPU-2", "");
        devices.onGeneration(fromMembers(2, 5, 1, A));

        assertThat(run.storedHistory())
                .isEqualTo(history(
                        work("a/w0").on("GPU-1").steps(1, 5).during(100, 200),
                        work("a/w0").on("GPU-2").from(6).since(200).generation(2)));
    }

    @Test
    void shouldReportACleanAuditOfEachMembersDevice() {
        RunDevices devices = startOnGpus();
        devices.onGeneration(fromCheckpoint(1, 0, A, B, C));
        run.nowMs = 200;

        devices.onCleanAudit(members(A, B, C), 5);

        assertThat(run.updates(RunUpdate.Audited.class))
                .containsExactly(new RunUpdate.Audited(Map.of("GPU-1", 200L, "b/w0", 200L, "c/w0", 200L)));
        assertThat(run.storedHistory().work())
                .contains(work("a/w0")
                        .on("GPU-1")
                        .steps(1, 5)
                        .during(100, 200)
                        .audited()
                        .build());
    }

    @Test
    void shouldReportTheStateOfTheNewestStepOnlyWhenItChanges() {
        RunDevices devices = run.start();
        devices.onGeneration(fromCheckpoint(1, 0, A, B));
        devices.onGeneration(fromMembers(2, 3, 1, A, B));
        devices.onCleanAudit(members(A, B), 20);
        devices.onEnd(20);

        assertThat(run.updates(RunUpdate.Assessed.class))
                .extracting(assessed -> assessed.trust().reason())
                .containsExactly(
                        ReasonCode.TRUST_UNCHECKED.of(0),
                        ReasonCode.TRUST_UNCHECKED.of(20),
                        ReasonCode.TRUST_AUDITED.of());
    }

    @Test
    void shouldNotWriteAnUnchangedRecordAgain() {
        RunDevices devices = run.start();
        devices.onGeneration(fromCheckpoint(1, 0, A));
        run.disk.audits = AuditRecord.EMPTY;

        devices.onReport(DeviceReport.EMPTY);

        assertThat(run.disk.audits).isEqualTo(AuditRecord.EMPTY);
    }

    @Test
    void shouldStoreWhatAuditsEstablishTogetherWithItsHistory() {
        RunDevices devices = run.start();
        devices.onGeneration(fromCheckpoint(1, 0, A));
        AuditRecord audits = audits(List.of(A), List.of(B));

        devices.onAudits(audits);

        assertThat(run.disk.audits).isEqualTo(audits.withDevices(history(work("a/w0"))));
        assertThat(devices.record()).isEqualTo(run.disk.audits);
    }

    @Test
    void shouldNameDevicesOnlyInTheDisputeOfAnAudit() {
        RunDevices devices = startOnGpus();
        devices.onAudits(audits(List.of(A, C), List.of()));
        Reason differed = ReasonCode.AUDIT_DISPUTED.of("a/w0, c/w0", 5);
        Reason replay = Reason.plain("the replay differs");

        devices.onDispute(differed);
        devices.onDispute(replay);

        assertThat(run.updates(RunUpdate.Disputed.class))
                .extracting(RunUpdate.Disputed::dispute)
                .containsExactly(
                        new Dispute(JOB, List.of("GPU-1", "c/w0"), differed, 100),
                        new Dispute(JOB, List.of(), replay, 100));
    }

    @Test
    void shouldReportAndJournalAFinding() {
        Finding finding = new Finding("GPU-1", "a/w0", JOB, WRONG, true, 100, 0, 0);

        startOnGpus().onFinding(A, WRONG);

        assertThat(run.updates).containsExactly(new RunUpdate.Found(finding, true));
        assertThat(run.journal)
                .extracting(RunDriver.JournalWrite::event)
                .containsExactly(new RunEvent.DeviceFound(FENCE, finding));
    }

    @Test
    void shouldStoreAVerdictOnlyAfterAllFindingsAreInTheJournal() {
        RunDevices devices = run.start();
        AuditRecord verdict = audits(List.of(), List.of(A, B));
        devices.onFinding(A, WRONG);
        devices.onFinding(B, WRONG);
        devices.onAudits(verdict);

        run.journal.get(0).onDurable().run();
        assertThat(run.disk.audits).isEqualTo(AuditRecord.EMPTY);
        run.journal.get(1).onDurable().run();
        assertThat(run.disk.audits).isEqualTo(verdict);
    }

    private boolean isProven(ObjectiveSpec.Method method, Reason reason) {
        run.objective = new ObjectiveSpec(64, method);
        run.updates.clear();
        run.start().onFinding(A, reason);
        return run.updates(RunUpdate.Found.class).get(0).finding().proven();
    }

    private static ObjectiveSpec.Grpo grpo(String... command) {
        return new ObjectiveSpec.Grpo(
                2, 32, 32, 1, 1, 0.2, 0, 0, true, ObjectiveSpec.Mean.TOKEN, "gsm8k", List.of(command), false, false);
    }

    @Test
    void shouldProveAFaultInARunWithARewardProgramOnlyByAnAudit() {
        Reason overflow = Reason.plain("overflow");

        assertThat(isProven(grpo("reward.py"), overflow)).isFalse();
        assertThat(isProven(grpo("reward.py"), ReasonCode.AUDIT_FAULTY.of(A, 10, 5)))
                .isTrue();
        assertThat(isProven(grpo(), overflow)).isTrue();
        assertThat(isProven(new ObjectiveSpec.Sft(), overflow)).isTrue();
    }

    @Test
    void shouldConfirmTheLedgerOnlyThroughStepsThatTheCurrentWorkersComputed() {
        RunDevices devices = run.start();
        devices.onGeneration(fromCheckpoint(1, 0, A));
        devices.onSubmitted(8);
        run.nowMs = 200;
        devices.onGeneration(fromCheckpoint(2, 5, B));

        devices.onRecorded(8);
        devices.onSubmitted(7);
        devices.onRecorded(8);
        devices.onSubmitted(8);
        devices.onRecorded(7);
        assertThat(run.storedHistory().work())
                .startsWith(
                        work("a/w0").steps(1, 5).recordedTo(8).during(100, 200).build());

        devices.onRecorded(8);
        assertThat(run.storedHistory().work())
                .startsWith(work("a/w0").steps(1, 5).during(100, 200).build());
    }

    @Test
    void shouldCountAnAbandonedGenerationOnlyIfTheMembersStateComesFromIt() {
        RunDevices devices = run.start();
        devices.onGeneration(fromCheckpoint(1, 0, A));
        devices.onGeneration(fromMembers(2, 3, 1, B));

        devices.onGeneration(fromCheckpoint(3, 5, B));
        assertThat(run.storedHistory().work())
                .startsWith(work("a/w0").steps(1, 3).during(100, 100).build());

        devices.onGeneration(fromMembers(4, 7, 1, B));
        assertThat(run.storedHistory().work())
                .startsWith(work("a/w0").steps(1, 7).during(100, 100).build());
    }

    @Test
    void shouldEndTheWorkWithTheLastStepThatMayReachTheLedger() {
        RunDevices devices = run.start();
        devices.onGeneration(fromCheckpoint(1, 0, A));
        devices.onSubmitted(9);
        devices.onSubmitted(6);
        run.nowMs = 200;

        devices.onEnd(7);

        assertThat(run.storedHistory())
                .isEqualTo(history(work("a/w0").steps(1, 9).during(100, 200)));
    }

    @Test
    void shouldForgetTheLedgersStepsAfterAChapter() {
        RunDevices devices = run.start();
        devices.onGeneration(fromCheckpoint(1, 0, A));
        devices.onSubmitted(9);
        run.nowMs = 200;

        devices.onChapter(4);
        assertThat(run.storedHistory())
                .isEqualTo(history(work("a/w0").steps(1, 4).during(100, 200)));

        devices.onGeneration(fromCheckpoint(2, 4, B));
        devices.onEnd(6);
        assertThat(run.storedHistory().work())
                .endsWith(
                        work("b/w0").steps(5, 6).during(200, 200).generation(2).build());
    }

    @Test
    void shouldNeitherStoreNorAssessAReplay() {
        run.purpose = RunAssignment.Purpose.REPLAY;

        run.start().onGeneration(fromCheckpoint(1, 0, A));

        assertThat(run.disk.audits).isEqualTo(AuditRecord.EMPTY);
        assertThat(run.updates).isEmpty();
    }

    @Test
    void shouldRevokeItsOwnAuditsBeforeTheClusterHasTheFindingAndAfterARestart() {
        RunDevices devices = run.start();
        devices.onGeneration(fromCheckpoint(1, 0, A, B));
        devices.onCleanAudit(members(A, B), 10);
        AuditRecord audited = run.disk.audits;

        devices.onFinding(A, WRONG);
        run.journal.get(0).onDurable().run();
        assertThat(run.disk.audits.trustAt(10).revokedSteps()).contains(new Trust.Steps(1, 10));

        run.disk.audits = audited;
        assertThat(run.start(run.journal.get(0).event()).record().trustAt(10).isRevoked())
                .isTrue();
    }

    @Test
    void shouldLetNoAuditVouchForAnotherWorkerOnAFaultyCard() {
        run.device = TrainSpec.Device.CUDA;
        RunDevices finder = run.start();
        finder.onClaimed(A, "", "GPU-1");
        finder.onFinding(A, WRONG);
        Finding finding = run.updates(RunUpdate.Found.class).get(0).finding();

        RunDevices other = run.start();
        other.onClaimed(B, "", "GPU-1");
        other.onClaimed(C, "", "GPU-2");
        other.onReport(new DeviceReport(List.of(finding), List.of(), List.of()));
        other.onGeneration(fromCheckpoint(1, 0, B, C));
        other.onCleanAudit(members(B, C), 10);

        assertThat(run.disk.audits.trustAt(10).reason().english())
                .startsWith("b/w0 (GPU-1) took part in steps 1 to 10");
        assertThat(other.takeDoubt()).isEmpty();
    }
}
