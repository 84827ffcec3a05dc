package org.steelworks.core.device;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.device.Histories.WRONG;
import static org.steelworks.core.device.Histories.finding;
import static org.steelworks.core.device.Histories.fork;
import static org.steelworks.core.device.Histories.found;
import static org.steelworks.core.device.Histories.history;
import static org.steelworks.core.device.Histories.work;
import static org.steelworks.core.device.Histories.workers;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.device.Histories.WorkBuilder;

/** How a finding takes the label {@code audited} from the work before the device's last clean audit. */
class RevocationTest {
    private static final long NEWEST = Long.MAX_VALUE;

    private static WorkBuilder audited(String worker, long from, long to) {
        return work(worker).steps(from, to).during(100, 200).audited();
    }

    @Test
    void shouldNameTheStepsAndTheCardUnderItsEarlierWorkerWithoutADoubt() {
        DeviceHistory history = history(
                        audited("a", 1, 30), audited("b", 11, 20).on("GPU-1"))
                .withFindings(List.of(finding("GPU-1", "elsewhere", 200, 0)));

        Trust trust = history.trustAt(NEWEST);
        assertThat(trust.state()).isEqualTo(Trust.State.UNCHECKED);
        assertThat(trust.reason().english())
                .isEqualTo("b (GPU-1) took part in steps 11 to 20, and job finder has since found it faulty");
        assertThat(trust.devices()).containsExactly("GPU-1");
        assertThat(history.trustAt(10).state()).isEqualTo(Trust.State.AUDITED);
        assertThat(history.trustAt(11).revokedSteps()).contains(new Trust.Steps(11, 11));
        assertThat(history.ownDoubt()).isEmpty();
        assertThat(history.stepsBeforeDepartures()).isEmpty();
    }

    @Test
    void shouldNeitherDoubtRevokedWorkLaterNorVouchForItAgain() {
        DeviceHistory revoked = history(
                        audited("a", 1, 10), work("a").steps(11, 12).during(200, 250))
                .withFindings(found("a", 300, 0));

        DeviceHistory later = revoked.withFindings(found("a", 0, 0))
                .onGeneration(2, workers("a"), 12, 0, 12, 3000)
                .onCleanAudit(20, 4000);

        assertThat(later.trustAt(20).revokedSteps()).contains(new Trust.Steps(1, 12));
        assertThat(later.ownDoubt()).isEmpty();
    }

    @Test
    void shouldRevokeOnlyTheWorkBeforeAReadmission() {
        WorkBuilder after = audited("a", 11, 20).during(2000, 2100);

        assertThat(history(audited("a", 1, 10), after).withFindings(found("a", 200, 2000)))
                .isEqualTo(history(audited("a", 1, 10).revokedBy("finder"), after));
    }

    @Test
    void shouldIgnoreOtherDevicesAndAFindingWithoutProof() {
        DeviceHistory history = history(audited("a", 1, 10), audited("b", 1, 10).on("GPU-2"));
        Finding unproven = new Finding("a", "a", "finder", WRONG, false, 1000, 0, 0);

        assertThat(history.withFindings(List.of(unproven, finding("GPU-1", "b", 0, 0))))
                .isEqualTo(history);
    }

    @Test
    void shouldRevokeTheAuditsOfAllWorkersOnTheCard() {
        Finding shared = new Finding("a", "a", "finder", WRONG, true, 1000, 0, 0, "GPU-1");
        WorkBuilder training = work("b").from(11).sharing("GPU-1");
        WorkBuilder otherCard = audited("d", 1, 10).sharing("GPU-2");
        DeviceHistory history = history(
                audited("b", 1, 10).sharing("GPU-1"), audited("c", 1, 10).on("GPU-1"), training, otherCard);
        DeviceHistory expected = history(
                audited("b", 1, 10).sharing("GPU-1").revokedBy("finder"),
                audited("c", 1, 10).on("GPU-1").revokedBy("finder"),
                training,
                otherCard);

        assertThat(history.withFindings(List.of(shared))).isEqualTo(expected);
        assertThat(history(audited("b", 1, 10).sharing("GPU-1"))
                        .withFindings(List.of(finding("GPU-1", "alone", 0, 0)))
                        .trustAt(10)
                        .isRevoked())
                .isTrue();
        assertThat(expected.withFindings(found("b", 0, 0)).trustAt(11).isDoubtful())
                .isTrue();
    }

    @Test
    void shouldNotGrowWithTheAuditsOfAWorkerThatStaysOnTheCard() {
        List<Finding> shared = List.of(new Finding("a", "a", "finder", WRONG, true, 50, 0, 0, "GPU-1"));
        DeviceHistory history = history(work("b").sharing("GPU-1"));
        for (int step = 1; step <= 50; step++) {
            history = history.onCleanAudit(step, 100 + step).withFindings(shared);
        }

        assertThat(history.work()).hasSize(3);
        assertThat(history.trustAt(50).revokedSteps()).contains(new Trust.Steps(1, 50));
    }

    @Test
    void shouldRevokeAuditedWorkWhoseDeviceIsNotKnown() {
        for (WorkBuilder unknown : List.of(
                audited("b", 1, 10).onUnknownDevice(), audited("", 1, 10).undated())) {
            assertThat(history(unknown)
                            .withFindings(found("a", 200, 0))
                            .trustAt(10)
                            .reason()
                            .english())
                    .isEqualTo(
                            "no record names all devices of steps 1 to 10, and job finder has since found a device faulty");
        }
    }

    @Test
    void shouldReachRunsThatStartFromTheWorkBeforeOrAfterTheFinding() {
        DeviceHistory parent = history(audited("a", 1, 10));
        DeviceHistory.Start teacher =
                Objects.requireNonNull(parent.asStartOf("teacher", 10, 300).start());
        List<Finding> findings = found("a", 200, 0);

        assertThat(List.of(
                        fork(parent, audited("b", 11, 20)).withFindings(findings),
                        fork(parent.withFindings(findings), audited("b", 11, 20)),
                        history(audited("b", 1, 20)).withAnotherStart(teacher).withFindings(findings)))
                .map(history -> history.trustAt(20))
                .allSatisfy(trust -> {
                    assertThat(trust.isRevoked()).isTrue();
                    assertThat(trust.revokedSteps()).isEmpty();
                    assertThat(trust.reason().english())
                            .contains("starts from step 10", "a took part in steps 1 to 10");
                });
    }

    @Test
    void shouldNotLetARevocationExplainADisputeBeforeTheCleanAudit() {
        DeviceHistory revoked = history(audited("a", 1, 30)).withFindings(found("a", 200, 0));
        Work dispute = revoked.dated(Work.undated("a", 11, 20L, Trust.State.DOUBTFUL));

        DeviceHistory fork = revoked.plus(Stream.of(dispute)).asStartOf("parent", 30, 300);

        assertThat(fork.withFindings(found("a", 200, 0)).trustAt(31).isDoubtful())
                .isTrue();
    }

    @Test
    void shouldKeepAFindingThatAReadmissionHasOvertaken() {
        DeviceRecord record = new DeviceRecord();
        record.apply(new DeviceEvent.Readmitted("a", 2000));
        record.onFinding(finding("a", "a", 0, 0), true, List.of()).forEach(record::apply);

        assertThat(record.report().exclusions()).isEmpty();
        assertThat(record.onFinding(finding("a", "a", 0, 0), true, List.of())).isEmpty();
        assertThat(history(audited("a", 1, 10)).withFindings(record.report().findings()))
                .isEqualTo(history(audited("a", 1, 10).revokedBy("finder")));
    }
}
