package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.device.DeviceHistory;
import org.steelworks.core.device.Finding;
import org.steelworks.core.device.Participant;
import org.steelworks.core.device.Trust;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.AuditRecord.Span;

class AuditRecordTest {
    private static final AuditRecord.Rollback ROLLBACK = new AuditRecord.Rollback(12, "a verdict");

    private long lastCleanStep;
    private List<Span> unchecked = List.of();
    private List<Span> unverified = List.of();
    private List<Span> disputed = List.of();
    private AuditRecord.Rollback rollback;

    /** Returns a record as an earlier release has stored it, without the devices. */
    private AuditRecord record() {
        return new AuditRecord(
                lastCleanStep,
                unchecked,
                unverified,
                disputed,
                List.of(new Span("s/w0", 2, 3L)),
                List.of("f/w0"),
                rollback,
                7,
                true,
                null);
    }

    private static List<Trust.State> states(AuditRecord record, long... steps) {
        return LongStream.of(steps)
                .mapToObj(step -> record.trustAt(step).state())
                .toList();
    }

    /** The worker {@code g/w0} has computed the steps after 20, and another job has found it faulty. */
    private static DeviceHistory withFinding() {
        return DeviceHistory.EMPTY
                .onGeneration(1, List.of(new Participant.OwnGpu("g/w0", "GPU-1")), 20, 0, 20, 1000)
                .withFindings(List.of(new Finding("GPU-1", "g/w0", "job-2", Reason.plain("wrong"), true, 2000, 0, 0)));
    }

    @Test
    void shouldTreatARunOfAnEarlierReleaseAsUncheckedWithoutACleanAudit() {
        assertThat(record().devices()).isEqualTo(DeviceHistory.EMPTY);
        assertThat(record().trustAt(1)).isEqualTo(Trust.UNKNOWN);
    }

    @Test
    void shouldDeriveTheAuditedStepsOfAnEarlierRelease() {
        lastCleanStep = 16;
        assertThat(states(record(), 1, 16, 17, Long.MAX_VALUE))
                .containsExactly(Trust.State.AUDITED, Trust.State.AUDITED, Trust.State.UNCHECKED, Trust.State.AUDITED);

        unchecked = List.of(new Span("a/w0", 17, null));
        assertThat(states(record(), 16, Long.MAX_VALUE)).containsExactly(Trust.State.AUDITED, Trust.State.UNCHECKED);

        unverified = List.of(new Span("b/w0", 9, 11L));
        assertThat(states(record(), 8, 9, 16))
                .containsExactly(Trust.State.AUDITED, Trust.State.UNCHECKED, Trust.State.UNCHECKED);
    }

    @Test
    void shouldReplaceOnlyTheDevices() {
        lastCleanStep = 16;
        unchecked = List.of(new Span("a/w0", 17, null));
        unverified = List.of(new Span("b/w0", 9, 11L));
        disputed = List.of(new Span("c/w0", 5, 8L));
        rollback = ROLLBACK;

        AuditRecord changed = record().withDevices(withFinding());

        assertThat(changed.devices()).isEqualTo(withFinding());
        assertThat(changed).usingRecursiveComparison().ignoringFields("devices").isEqualTo(record());
    }

    @Test
    void shouldDoubtEveryStepFromTheStartOfADispute() {
        lastCleanStep = 24;
        disputed = List.of(new Span("a/w0", 9, 16L), new Span("b/w0", 12, 16L));

        assertThat(states(record(), 8, 9)).containsExactly(Trust.State.AUDITED, Trust.State.DOUBTFUL);
        assertThat(record().trustAt(24))
                .isEqualTo(new Trust(
                        Trust.State.DOUBTFUL, ReasonCode.AUDIT_DISPUTED.of("a/w0, b/w0", 8), 8, false, List.of()));
    }

    @Test
    void shouldDoubtTheStepsThatAPendingRollbackWillSupersede() {
        lastCleanStep = 16;
        rollback = ROLLBACK;

        assertThat(record().trustAt(12).state()).isEqualTo(Trust.State.AUDITED);
        assertThat(record().trustAt(13))
                .isEqualTo(new Trust(
                        Trust.State.DOUBTFUL,
                        ReasonCode.TRUST_ROLLBACK_PENDING.of(12, "a verdict"),
                        12,
                        false,
                        List.of()));
    }

    @Test
    void shouldNameTheWrongDeviceRatherThanThePendingRollback() {
        rollback = ROLLBACK;

        Trust trust = record().withDevices(withFinding()).trustAt(21);

        assertThat(trust).isEqualTo(withFinding().trustAt(21));
        assertThat(trust.devices()).containsExactly("GPU-1");
    }

    @Test
    void shouldKeepAnInheritedDoubtDuringARollback() {
        disputed = List.of(new Span("a/w0", 9, 16L));
        DeviceHistory inherited = record().asStartOf("parent", 10, 1000).devices();
        disputed = List.of();
        rollback = ROLLBACK;

        assertThat(record().withDevices(inherited).trustAt(13).inherited()).isTrue();
    }

    @Test
    void shouldPassOnlyTheStateOfItsStartToANewRun() {
        lastCleanStep = 16;
        disputed = List.of(new Span("a/w0", 9, 16L));

        AuditRecord fork = record().asStartOf("parent", 9, 1000);

        assertThat(fork.withDevices(DeviceHistory.EMPTY)).isEqualTo(AuditRecord.EMPTY);
        assertThat(fork.trustAt(1).reason())
                .isEqualTo(ReasonCode.TRUST_START_DOUBTFUL.of(9, "parent", ReasonCode.AUDIT_DISPUTED.of("a/w0", 8)));
        assertThat(record().asStartOf("parent", 8, 1000).trustAt(1).isDoubtful())
                .isFalse();
    }

    @Test
    void shouldDoubtANewRunThatStartsFromAStepAwaitingItsRollback() {
        lastCleanStep = 16;
        rollback = ROLLBACK;

        assertThat(record().asStartOf("parent", 12, 1000).trustAt(1).isDoubtful())
                .isFalse();
        assertThat(record().asStartOf("parent", 13, 1000).trustAt(1).reason())
                .isEqualTo(ReasonCode.TRUST_START_DOUBTFUL.of(13, "parent", ReasonCode.AUDIT_DISPUTED.of("f/w0", 12)));
    }

    @Test
    void shouldKeepCheckpointsForLaterAuditsOnlyUntilTheRunHasFinished() {
        unchecked = List.of(new Span("a/w0", 31, null), new Span("b/w0", 25, null));
        unverified = List.of(new Span("c/w0", 5, 6L));

        assertThat(record().rollbackSteps(false)).containsExactlyInAnyOrder(24L, 4L);
        assertThat(record().rollbackSteps(true)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKeepCheckpointsBeforeADisputeAFindingAndAPendingRollback(boolean finished) {
        disputed = List.of(new Span("a/w0", 11, 16L), new Span("b/w0", 9, 16L));
        rollback = ROLLBACK;

        assertThat(record().withDevices(withFinding()).rollbackSteps(finished)).containsExactlyInAnyOrder(8L, 20L, 12L);
    }

    @Test
    void shouldResumeAStoredRollbackWithoutSuspects() {
        assertThat(ROLLBACK.toPending()).isEqualTo(new PendingRollback(12, Reason.plain("a verdict"), List.of()));
    }

    @Test
    void shouldRejectDamagedEntries() {
        assertThatThrownBy(() -> new Span(null, 1, null)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> new Span("a/w0", 0, null)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> new AuditRecord.Rollback(0, null)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> new AuditRecord.Rollback(-1, "a verdict"))
                .isInstanceOf(IllegalArgumentException.class);
        assertThat(new AuditRecord.Rollback(0, "a verdict").lastGoodStep()).isZero();
    }
}
