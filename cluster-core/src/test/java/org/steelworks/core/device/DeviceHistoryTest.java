package org.steelworks.core.device;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.device.Histories.found;
import static org.steelworks.core.device.Histories.workers;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DeviceHistoryTest {
    private static final long NEWEST = Long.MAX_VALUE;

    /** Workers a and b are audited at step 10. Worker c replaces b after step 15. */
    private static DeviceHistory run() {
        return DeviceHistory.EMPTY
                .onGeneration(1, workers("a", "b"), 0, 0, 0, 100)
                .onCleanAudit(10, 200)
                .onGeneration(2, workers("a", "c"), 15, 1, 15, 300)
                .onEnd(20, 400);
    }

    @Test
    void shouldGiveEachStepItsState() {
        DeviceHistory marked = run().withFindings(found("c", 0, 0));

        assertThat(marked.trustAt(10).state()).isEqualTo(Trust.State.AUDITED);
        assertThat(marked.trustAt(15).state()).isEqualTo(Trust.State.UNCHECKED);
        assertThat(marked.trustAt(16).isRepairable()).isTrue();
        assertThat(marked.trustAt(NEWEST).lastGoodStep()).isEqualTo(15);
        assertThat(marked.trustAt(NEWEST).reason().english()).contains("after 15", "finder");
    }

    @Test
    void shouldDoubtOnlyTheWorkBetweenTheLastCleanAuditAndTheReadmission() {
        assertThat(run().withFindings(found("b", 200, 0)).trustAt(NEWEST).lastGoodStep())
                .isEqualTo(10);
        assertThat(run().withFindings(found("b", 350, 0)).ownDoubt()).isEmpty();
        assertThat(run().withFindings(found("c", 0, 250))).isEqualTo(run());
        assertThat(run().withFindings(found("d", 0, 0))).isEqualTo(run());
    }

    @Test
    void shouldDoubtWorkOfAnUnknownStartIfItsDeviceWasReadmittedMeanwhile() {
        DeviceHistory stored = DeviceHistory.EMPTY.onGeneration(1, workers("a"), 0, 0, 0, 100);
        DeviceHistory recovered =
                stored.onGeneration(2, workers("a", "b"), 5, 1, 5, 2000).backdatedTo(stored);

        assertThat(recovered.withFindings(found("b", 0, 1500)).trustAt(NEWEST).lastGoodStep())
                .isEqualTo(5);
        assertThat(recovered.withFindings(found("b", 0, 50))).isEqualTo(recovered);
    }

    @Test
    void shouldLiftTheMarkWithTheSupersededSteps() {
        DeviceHistory repaired = run().withFindings(found("c", 0, 0))
                .onChapter(12, 500)
                .onGeneration(3, workers("a"), 12, 0, 12, 600)
                .onEnd(20, 700);

        assertThat(repaired.withFindings(found("c", 0, 0)).trustAt(NEWEST).state())
                .isEqualTo(Trust.State.UNCHECKED);
    }

    @Test
    void shouldDoubtRecordedStepsUntilOtherDevicesHaveConfirmedThem() {
        DeviceHistory replaying = DeviceHistory.EMPTY
                .onGeneration(1, workers("a"), 0, 0, 0, 100)
                .onGeneration(2, workers("b"), 0, 0, 8, 200);

        assertThat(replaying
                        .onConfirmed(7)
                        .withFindings(found("a", 0, 0))
                        .trustAt(NEWEST)
                        .isDoubtful())
                .isTrue();
        assertThat(replaying
                        .onConfirmed(8)
                        .withFindings(found("a", 0, 0))
                        .trustAt(NEWEST)
                        .isDoubtful())
                .isFalse();
    }

    @Test
    void shouldPassALaterFindingToAForkOfAForkOnlyIfItConcernsTheirStart() {
        DeviceHistory late = run().asStartOf("parent", 16, 500).asStartOf("fork", 16, 600);
        DeviceHistory early = run().asStartOf("parent", 15, 500);

        assertThat(late.withFindings(found("c", 0, 0)).trustAt(NEWEST))
                .matches(trust -> trust.isDoubtful() && !trust.isRepairable());
        assertThat(early.withFindings(found("c", 0, 0)).trustAt(NEWEST).state()).isEqualTo(Trust.State.UNCHECKED);
    }

    @Test
    void shouldClearAnInheritedDisputeOnceItsWrongPartyIsFound() {
        DeviceHistory parent = run();
        DeviceHistory disputed = parent.plus(Stream.of(
                        Work.undated("a", 11, 20L, Trust.State.DOUBTFUL),
                        Work.undated("c", 16, 20L, Trust.State.DOUBTFUL))
                .map(parent::dated));
        DeviceHistory fork = disputed.asStartOf("parent", 15, 500);

        assertThat(fork.withFindings(found("d", 0, 0)).trustAt(NEWEST).isDoubtful())
                .isTrue();
        assertThat(fork.withFindings(found("a", 0, 0)).trustAt(NEWEST).devices())
                .containsExactly("a");
        assertThat(fork.withFindings(found("c", 450, 0)).trustAt(NEWEST).isDoubtful())
                .isTrue();
        assertThat(fork.withFindings(found("c", 0, 0)).trustAt(NEWEST).isDoubtful())
                .isFalse();
    }

    @Test
    void shouldNotGrowWithStepsOrAudits() {
        DeviceHistory history = DeviceHistory.EMPTY.onGeneration(1, workers("a", "b", "c"), 0, 0, 0, 0);
        for (int audit = 1; audit <= 1000; audit++) {
            history = history.onCleanAudit(audit * 100L, audit)
                    .onGeneration(audit + 1, workers("a", "b", "c"), audit * 100L, audit, audit * 100L, audit);
        }

        assertThat(history.work()).hasSize(6);
        assertThat(history.trustAt(100_000).state()).isEqualTo(Trust.State.AUDITED);
    }
}
