package org.steelworks.core.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.protocol.SlotProtocol.ToSlot;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.spec.ObjectiveSpec;

class AutomaticExclusionsTest {
    @ParameterizedTest
    @CsvSource({"3, 0, 1", "2, 1, 0", "19, 0, 1", "30, 0, 3", "28, 2, 1"})
    void shouldStopAtATenthOfAllWorkers(int available, int excluded, int expected) {
        AutomaticExclusions exclusions = new AutomaticExclusions(null, true);
        exclusions.onExcluded(refs(slots("excluded", excluded)));

        assertThat(requestAll(exclusions, slots("available", available))).isEqualTo(expected);
    }

    @Test
    void shouldExcludeNobodyIfDisabledOrIfTheRunHasARewardProgram() {
        ObjectiveSpec grpo = new ObjectiveSpec(
                16,
                new ObjectiveSpec.Grpo(
                        2,
                        4,
                        4,
                        1,
                        1,
                        0.2,
                        0,
                        0,
                        true,
                        ObjectiveSpec.Mean.values()[0],
                        "",
                        List.of("reward"),
                        false,
                        true,
                        List.of()));

        assertThat(requestAll(new AutomaticExclusions(grpo, true), slots("available", 3)))
                .isZero();
        assertThat(requestAll(new AutomaticExclusions(null, false), slots("available", 3)))
                .isZero();
    }

    @Test
    void shouldResendOnlyUntilTheSlotHasLeft() {
        AutomaticExclusions exclusions = new AutomaticExclusions(null, true);
        List<TestInbox<ToSlot>> slots = slots("available", 1);
        requestAll(exclusions, slots);
        exclusions.resend(SlotTable.CLAIM_RESEND_NS);
        exclusions.onAvailable(Set.of());
        exclusions.onAvailable(refs(slots));
        exclusions.resend(2 * SlotTable.CLAIM_RESEND_NS);

        assertThat(slots.get(0).getAllReceived()).hasSize(2);
    }

    private static long requestAll(AutomaticExclusions exclusions, List<TestInbox<ToSlot>> slots) {
        exclusions.onAvailable(refs(slots));
        slots.forEach(slot -> exclusions.request(slot.getRef(), new WorkerId("n", 0), Reason.plain("NaN"), false, 0));
        return slots.stream().filter(TestInbox::hasMessages).count();
    }

    private static List<TestInbox<ToSlot>> slots(String name, int count) {
        return IntStream.range(0, count)
                .mapToObj(slot -> TestInbox.<ToSlot>create(name + slot))
                .toList();
    }

    private static Set<ActorRef<ToSlot>> refs(List<TestInbox<ToSlot>> slots) {
        return slots.stream().map(TestInbox::getRef).collect(Collectors.toSet());
    }
}
