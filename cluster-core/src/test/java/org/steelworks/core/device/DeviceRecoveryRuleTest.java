package org.steelworks.core.device;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.testkit.SeedExtension;

@ExtendWith(SeedExtension.class)
class DeviceRecoveryRuleTest {
    private static final String GPU = "GPU-0";
    private static final String OTHER = "GPU-1";

    private static DeviceRecord record(List<DeviceEvent> events) {
        DeviceRecord record = new DeviceRecord();
        events.forEach(record::apply);
        return record;
    }

    private static List<DeviceEvent> missing(List<DeviceEvent> own, List<DeviceEvent> copy) {
        return new DeviceRecoveryRule(record(own).stored(), record(copy).stored()).events(job -> true);
    }

    private static DeviceEvent found(String device, long foundMs, long cleanMs, long liftedMs) {
        return new DeviceEvent.Found(
                new Finding(device, "w-" + device, "sft-0001", Reason.NONE, true, foundMs, cleanMs, liftedMs));
    }

    private static DeviceEvent found(String device, long foundMs) {
        return found(device, foundMs, 0, 0);
    }

    private static DeviceEvent excluded(String device, long sinceMs) {
        return new DeviceEvent.Excluded(new Exclusion(Reason.NONE, true, sinceMs, device, "x-" + device));
    }

    private static DeviceEvent readmitted(String device, long atMs) {
        return new DeviceEvent.Readmitted(device, atMs);
    }

    private static DeviceEvent disputed(String job, long sinceMs) {
        return new DeviceEvent.Disputed(new Dispute(job, List.of(GPU, OTHER), Reason.NONE, sinceMs));
    }

    private static DeviceEvent audited(String device, long atMs) {
        return new DeviceEvent.Audited(Map.of(device, atMs));
    }

    @Test
    void shouldRebuildTheLostRecordFromAnyEarlierState(Random random) {
        for (int round = 0; round < 60; round++) {
            DeviceRecord lost = new DeviceRecord();
            List<DeviceEvent> history = new ArrayList<>();
            for (int time = 1; time <= (round == 0 ? 400 : 60); time++) {
                for (DeviceEvent event : RandomDeviceEvents.next(
                        lost, List.of("sft-0001", "sft-0002", "sft-0003"), 10L * time, random)) {
                    lost.apply(event);
                    history.add(event);
                }
            }
            for (int cut = 0; cut <= history.size(); cut++) {
                List<DeviceEvent> kept = history.subList(0, cut);
                DeviceRecord recovered = record(kept);

                new DeviceRecoveryRule(recovered.stored(), lost.stored())
                        .events(job -> true)
                        .forEach(recovered::apply);

                assertThat(recovered.stored())
                        .as("round %d, cut %d", round, cut)
                        .isEqualTo(lost.stored());
                assertThat(missing(history, kept))
                        .as("an older copy, round %d, cut %d", round, cut)
                        .isEmpty();
            }
        }
    }

    @Test
    void shouldAddOnlyLaterAuditsInRounds() {
        List<DeviceEvent> copy =
                List.of(audited(GPU, 4), audited(GPU, 5), audited(GPU, 6), audited(GPU, 7), audited(OTHER, 0));

        assertThat(missing(List.of(audited(GPU, 1), audited(GPU, 5)), copy))
                .containsExactly(new DeviceEvent.Audited(Map.of(GPU, 6L, OTHER, 0L)), audited(GPU, 7));
    }

    @Test
    void shouldNotLetAReadmissionLiftWhatCameAfterIt() {
        List<DeviceEvent> copy = List.of(readmitted(GPU, 10));

        assertThat(missing(List.of(found(GPU, 11)), copy)).isEmpty();
        assertThat(missing(List.of(excluded(GPU, 11)), copy)).isEmpty();
        assertThat(missing(List.of(readmitted(GPU, 11)), copy)).isEmpty();
        assertThat(missing(List.of(found(GPU, 10), excluded(GPU, 10)), copy)).isEqualTo(copy);
        assertThat(missing(List.of(found(OTHER, 11), excluded(OTHER, 11), readmitted(OTHER, 12)), copy))
                .isEqualTo(copy);
        assertThat(missing(List.of(readmitted(GPU, 9)), copy)).isEqualTo(copy);
    }

    @Test
    void shouldLiftAFindingAtTheFirstReadmissionAfterIt() {
        List<DeviceEvent> copy = List.of(found(GPU, 5), readmitted(GPU, 10), readmitted(GPU, 20));

        assertThat(missing(List.of(found(GPU, 5)), copy)).containsExactly(readmitted(GPU, 10), readmitted(GPU, 20));
        assertThat(missing(List.of(found(GPU, 5), found(GPU, 15)), copy)).containsExactly(readmitted(GPU, 20));
        assertThat(missing(copy.subList(0, 2), copy)).containsExactly(readmitted(GPU, 20));
        assertThat(missing(copy.subList(0, 1), copy.subList(0, 2))).containsExactly(readmitted(GPU, 10));
    }

    @Test
    void shouldLiftAFindingThatTheJournalsOwnReadmissionCovers() {
        List<DeviceEvent> own = List.of(readmitted(GPU, 10));

        assertThat(missing(own, List.of(found(GPU, 10, 3, 0)))).containsExactly(found(GPU, 10, 3, 10));
        assertThat(missing(own, List.of(found(GPU, 11, 3, 0)))).containsExactly(found(GPU, 11, 3, 0));
        assertThat(missing(own, List.of(found(GPU, 5, 3, 7)))).containsExactly(found(GPU, 5, 3, 7));
        assertThat(missing(own, List.of(found(OTHER, 5)))).containsExactly(found(OTHER, 5));
    }

    @Test
    void shouldRecognizeAFindingWhoseAuditOrReadmissionDiffers() {
        assertThat(missing(List.of(found(GPU, 5, 1, 9)), List.of(found(GPU, 5, 2, 0))))
                .isEmpty();
        assertThat(missing(List.of(found(GPU, 5)), List.of(found(GPU, 6)))).containsExactly(found(GPU, 6));
    }

    @Test
    void shouldAddOnlyAnExclusionThatIsNeitherReplacedNorLifted() {
        List<DeviceEvent> copy = List.of(excluded(GPU, 10));

        assertThat(missing(List.of(excluded(GPU, 9)), copy)).isEqualTo(copy);
        assertThat(missing(List.of(excluded(GPU, 10)), copy)).isEmpty();
        assertThat(missing(List.of(excluded(GPU, 11)), copy)).isEmpty();
        assertThat(missing(List.of(excluded(OTHER, 11), readmitted(OTHER, 12)), copy))
                .isEqualTo(copy);
        assertThat(missing(List.of(readmitted(GPU, 9)), copy)).isEqualTo(copy);
        assertThat(missing(List.of(readmitted(GPU, 10)), copy)).isEmpty();
        assertThat(missing(List.of(excluded(GPU, 10), readmitted(GPU, 8)), copy))
                .as("the clock of the worker's node is ahead")
                .isEmpty();
    }

    @Test
    void shouldAddOnlyALaterDisputeOfAJobThatExists() {
        List<DeviceEvent> copy = List.of(disputed("sft-0001", 10));

        assertThat(missing(List.of(disputed("sft-0001", 9), disputed("sft-0002", 11)), copy))
                .isEqualTo(copy);
        assertThat(missing(copy, copy)).isEmpty();
        assertThat(missing(List.of(disputed("sft-0001", 11)), copy)).isEmpty();
        assertThat(new DeviceRecoveryRule(
                                record(List.of()).stored(), record(copy).stored())
                        .events("sft-0002"::equals))
                .isEmpty();
    }

    @Test
    void shouldNameTheDevicesOfAllEventsExceptAudits() {
        List<DeviceEvent> events =
                List.of(audited("a", 1), found("b", 2), excluded("c", 3), disputed("sft-0001", 4), readmitted("d", 5));

        assertThat(DeviceRecoveryRule.devices(events)).containsExactly("w-b", "x-c", GPU, OTHER, "d");
    }
}
