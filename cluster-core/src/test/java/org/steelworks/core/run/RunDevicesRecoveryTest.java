package org.steelworks.core.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.device.Histories.finding;
import static org.steelworks.core.device.Histories.history;
import static org.steelworks.core.device.Histories.work;
import static org.steelworks.core.run.RunDevicesFixture.A;
import static org.steelworks.core.run.RunDevicesFixture.B;
import static org.steelworks.core.run.RunDevicesFixture.C;
import static org.steelworks.core.run.RunDevicesFixture.FENCE;
import static org.steelworks.core.run.RunDevicesFixture.fromCheckpoint;
import static org.steelworks.core.run.RunDevicesFixture.fromMembers;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.device.DeviceHistory;
import org.steelworks.core.device.DeviceReport;
import org.steelworks.core.device.Finding;
import org.steelworks.core.device.Work;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.run.machine.AuditRecord;
import org.steelworks.core.spec.TrainSpec;

/** How a new coordinator completes the folder's history from its journal. */
class RunDevicesRecoveryTest {
    private RunDevicesFixture run;

    @BeforeEach
    void createFixture(@TempDir Path folder) {
        run = new RunDevicesFixture(folder);
    }

    private static RunEvent formed(GenerationPlan plan) {
        return new RunEvent.GenerationFormed(FENCE, plan, null);
    }

    private void givenFolder(long ledgerStep, long supersededGeneration, DeviceHistory history) {
        run.nowMs = 900;
        run.ledgerStep = ledgerStep;
        run.disk.audits = new AuditRecord(
                0, List.of(), List.of(), List.of(), List.of(), List.of(), null, supersededGeneration, false, history);
    }

    @Test
    void shouldStartANewRunWithoutWork() {
        assertThat(run.start().record()).isEqualTo(AuditRecord.EMPTY);
        assertThat(run.updates).isEmpty();
    }

    @Test
    void shouldKeepAHistoryThatHasTheNewestGeneration() {
        DeviceHistory complete = history(work("a/w0").on("GPU-1").generation(2));
        givenFolder(9, 0, complete);

        RunDevices devices = run.start(formed(fromCheckpoint(1, 0, B)), formed(fromMembers(2, 0, 1, A)));

        assertThat(devices.record().devices()).isEqualTo(complete);
    }

    @Test
    void shouldAddEveryGenerationThatTheFolderMissed() {
        givenFolder(9, 0, history(work("a/w0")));

        run.start(
                formed(fromCheckpoint(1, 0, A)),
                formed(fromMembers(2, 3, 1, B)),
                formed(fromMembers(3, 6, 2, A)),
                formed(fromMembers(4, 9, 3, C)));

        // Nothing says who recorded the ledger's steps, so each member that left counts until a step is confirmed.
        assertThat(run.storedHistory())
                .isEqualTo(history(
                        work("a/w0").steps(1, 3).recordedTo(9).during(100, 900),
                        work("b/w0").steps(4, 6).recordedTo(9).during(100, 900).generation(2),
                        work("a/w0").steps(7, 9).during(100, 900).generation(3),
                        work("c/w0").from(10).since(100).generation(4)));
    }

    @Test
    void shouldDoubtUnconfirmedLedgerStepsOfAGenerationThatTheFolderMissed() {
        givenFolder(9, 0, history(work("a/w0")));
        RunDevices devices = run.start(
                formed(fromCheckpoint(1, 0, A)), formed(fromMembers(2, 5, 1, A, B)), formed(fromCheckpoint(3, 5, A)));

        devices.onReport(new DeviceReport(List.of(finding("b/w0", "b/w0", 0, 0)), List.of(), List.of()));

        assertThat(devices.takeDoubt().map(doubt -> doubt.rollback().lastGoodStep()))
                .contains(5L);
    }

    @Test
    void shouldNotAddAGenerationThatTheFolderHas() {
        givenFolder(6, 0, history(work("a/w0").from(4).generation(2)));

        run.start(formed(fromCheckpoint(1, 0, C)), formed(fromMembers(2, 3, 1, A)), formed(fromMembers(3, 6, 2, B)));

        assertThat(run.storedHistory())
                .isEqualTo(history(
                        work("a/w0").steps(4, 6).during(100, 900).generation(2),
                        work("b/w0").from(7).since(100).generation(3)));
    }

    @Test
    void shouldNotKnowTheCardsOfARecoveredGeneration() {
        run.device = TrainSpec.Device.CUDA;

        run.start(formed(fromCheckpoint(1, 0, A)));

        assertThat(run.storedHistory())
                .isEqualTo(history(work("a/w0").onUnknownDevice().since(0)));
    }

    @Test
    void shouldNotAddSupersededGenerations() {
        givenFolder(0, 2, DeviceHistory.EMPTY);
        RunEvent superseded = formed(fromCheckpoint(2, 0, B));

        assertThat(run.start(superseded).record().devices()).isEqualTo(DeviceHistory.EMPTY);
        assertThat(run.start(superseded, formed(fromCheckpoint(3, 0, A)))
                        .record()
                        .devices())
                .isEqualTo(history(work("a/w0").since(0).generation(3)));
    }

    @Test
    void shouldNotReopenTheWorkOfARunThatHasEnded() {
        RunDevices devices = run.start(formed(fromCheckpoint(1, 0, A)), new RunEvent.Ended(FENCE, 0, false, ""));

        assertThat(devices.record().devices()).isEqualTo(DeviceHistory.EMPTY);
    }

    @Test
    void shouldCountTheStepsOfAnEarlierReleaseAsUncheckedWorkOfUnknownWorkers() {
        givenFolder(9, 0, DeviceHistory.EMPTY);

        assertThat(run.start().record().devices())
                .isEqualTo(history(work("").steps(1, 9).undated()));
    }

    @Test
    void shouldAddOnlyTheNewestGenerationToTheStepsOfAnEarlierRelease() {
        givenFolder(9, 0, DeviceHistory.EMPTY);

        run.start(formed(fromCheckpoint(1, 0, A)), formed(fromMembers(2, 9, 1, B)));

        assertThat(run.storedHistory())
                .isEqualTo(history(
                        work("").steps(1, 9).undated(),
                        work("b/w0").from(10).since(0).generation(2)));
    }

    @Test
    void shouldNotMistakeTheGenerationsOfAnotherClusterForItsOwn() {
        givenFolder(9, 0, history(work("a/w0").steps(1, 9).during(100, 200).generation(5)));
        Work copied = work("a/w0").steps(1, 9).during(100, 200).generation(0).build();

        assertThat(run.start().record().devices().work()).containsExactly(copied);
        assertThat(run.start(formed(fromCheckpoint(1, 9, B))).record().devices().work())
                .containsExactly(copied, work("b/w0").from(10).build());
    }

    @Test
    void shouldRepeatItsJournalledFindingsToTheScheduler() {
        run.excludesFaulty = false;
        Finding finding = finding("b/w0", "b/w0", 0, 0);

        run.start(new RunEvent.DeviceFound(FENCE, finding));

        assertThat(run.updates).containsExactly(new RunUpdate.Found(finding, false));
        assertThat(run.journal).isEmpty();
    }
}
