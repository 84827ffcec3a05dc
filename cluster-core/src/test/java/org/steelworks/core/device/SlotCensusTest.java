package org.steelworks.core.device;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.steelworks.core.device.DeviceRecord.Present;

/** A slot's address is its worker's name here. */
class SlotCensusTest {
    private static final DeviceKind A100 = DeviceKind.ofGpu("A100", 108);
    private static final DeviceKind H100 = DeviceKind.ofGpu("H100", 132);

    private final List<String> inspected = new ArrayList<>();
    private final List<Map<DeviceKind, Integer>> counts = new ArrayList<>();
    private final SlotCensus<String> census = new SlotCensus<>(inspected::add, counts::add);

    private void answer(String slot, DeviceKind kind) {
        census.onInspected(slot, new Present(slot, "GPU-" + slot, null), kind);
    }

    /** Gives the cluster two counted slots in service. */
    private void twoSlots() {
        census.onSlots(Set.of("a/w0", "a/w1"));
        census.onInService(Set.of("a/w0", "a/w1"));
        answer("a/w0", A100);
        answer("a/w1", H100);
        inspected.clear();
        counts.clear();
    }

    private List<String> inspectedAt(long nowMs) {
        inspected.clear();
        census.onTick(nowMs);
        return inspected;
    }

    @Test
    void shouldAskOnlyNewSlotsInTheirOrder() {
        twoSlots();

        census.onSlots(Set.of("a/w0", "a/w1", "d/w0", "b/w0", "e/w0", "c/w0"));

        assertThat(inspected).containsExactly("b/w0", "c/w0", "d/w0", "e/w0");
        assertThat(counts).isEmpty();
    }

    @Test
    void shouldCountSlotsThatAppearTogetherOnce() {
        census.onSlots(Set.of("a/w0", "a/w1", "b/w3"));
        census.onInService(Set.of("a/w0", "a/w1", "b/w3"));
        answer("a/w0", A100);
        answer("a/w1", H100);
        answer("b/w3", A100);

        assertThat(counts).containsExactly(Map.of(A100, 2, H100, 1));
        assertThat(census.slotsOf(A100)).isEqualTo(Map.of("a/w0", 0, "b/w3", 3));
        assertThat(census.kindOf("a/w1")).isEqualTo(H100);
    }

    @Test
    void shouldWaitForASilentSlotOnlyUntilTheNextTick() {
        census.onSlots(Set.of("a/w0", "a/w1"));
        census.onInService(Set.of("a/w0", "a/w1"));
        answer("a/w0", A100);

        census.onTick(1);

        assertThat(counts).containsExactly(Map.of(A100, 1));
        assertThat(census.kindOf("a/w1")).isNull();
    }

    @Test
    void shouldKeepASlotOutOfServiceInItsPoolWithoutCountingIt() {
        twoSlots();

        census.onInService(Set.of("a/w0"));

        assertThat(counts).containsExactly(Map.of(A100, 1, H100, 0));
        assertThat(census.slotsOf(H100)).isEqualTo(Map.of("a/w1", 1));
    }

    @Test
    void shouldCountAgainOnlyWhenASlotsKindChanges() {
        twoSlots();

        answer("a/w1", H100);
        answer("a/w1", A100);

        assertThat(counts).containsExactly(Map.of(A100, 2));
        assertThat(census.slotsOf(H100)).isEmpty();
    }

    @Test
    void shouldReportChangedSlotsEvenIfTheCountsStay() {
        twoSlots();
        census.onSlots(Set.of("a/w0", "a/w1", "b/w0"));

        answer("b/w0", A100);

        assertThat(counts).containsExactly(Map.of(A100, 1, H100, 1));
        assertThat(census.slotsOf(A100)).containsOnlyKeys("a/w0", "b/w0");
    }

    @Test
    void shouldForgetASlotThatHasLeftAndIgnoreItsLateAnswer() {
        twoSlots();
        census.onInService(Set.of("a/w0"));

        census.onSlots(Set.of("a/w0"));
        answer("a/w1", H100);

        assertThat(counts).endsWith(Map.of(A100, 1));
        assertThat(census.devices()).extracting(Present::worker).containsExactly("a/w0");
        assertThat(census.kindOf("a/w1")).isNull();
        assertThat(List.of(census.gpuOf("a/w0"), census.gpuOf("a/w1"))).containsExactly("GPU-a/w0", "");
    }

    @Test
    void shouldCountASlotThatReturnsWithTheSameKind() {
        twoSlots();
        census.onSlots(Set.of("a/w0"));
        census.onTick(1);
        census.onSlots(Set.of("a/w0", "a/w1"));

        answer("a/w1", H100);

        assertThat(counts).containsExactly(Map.of(A100, 1), Map.of(A100, 1, H100, 1));
    }

    @Test
    void shouldKnowASlotsNewCardOfTheSameKind() {
        twoSlots();

        census.onInspected("a/w0", new Present("a/w0", "GPU-new", null), A100);

        assertThat(census.gpuOf("a/w0")).isEqualTo("GPU-new");
    }

    @Test
    void shouldAskAllSlotsEveryFiveSecondsAndSilentOnesInServiceAtEachTick() {
        census.onSlots(Set.of("a/w0", "a/w1", "a/w2"));
        census.onInService(Set.of("a/w0", "a/w1"));
        answer("a/w0", A100);

        assertThat(inspectedAt(20_000)).containsExactly("a/w0", "a/w1", "a/w2");
        assertThat(inspectedAt(24_999)).containsExactly("a/w1");
        assertThat(inspectedAt(25_000)).hasSize(3);
        assertThat(inspectedAt(10_000)).as("after the clock was set back").hasSize(3);
    }
}
