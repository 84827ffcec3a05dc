package org.steelworks.core.device;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.device.DeviceRecord.Present;
import org.steelworks.core.reason.Reason;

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
        DeviceHistory other = DeviceHistory.EMPTY.onGeneration(1, Map.of("a/w0", "a/w0"), 0, 0, 0, 50);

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
}
