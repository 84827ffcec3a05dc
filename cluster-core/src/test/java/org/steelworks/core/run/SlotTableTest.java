package org.steelworks.core.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.protocol.SlotProtocol.ToSlot;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.testkit.ActorKits;

class SlotTableTest {
    private static final long SECOND = 1_000_000_000L;
    private static final Endpoint ENDPOINT = new Endpoint("machine-1", 1, "10.0.0.1:40100");

    private static ActorTestKit kit;
    private static ActorRef<ToSlot> a;
    private static ActorRef<ToSlot> b;
    private static ActorRef<ToSlot> c;

    private final SlotTable slots = new SlotTable();

    @BeforeAll
    static void start() {
        kit = ActorKits.create();
        a = kit.createTestProbe("a", ToSlot.class).ref();
        b = kit.createTestProbe("b", ToSlot.class).ref();
        c = kit.createTestProbe("c", ToSlot.class).ref();
    }

    @AfterAll
    static void stop() {
        kit.shutdownTestKit();
    }

    @BeforeEach
    void registerSlots() {
        assertThat(slots.updateSlots(Set.of(a, b, c))).isEmpty();
    }

    private static WorkerId worker(int slot) {
        return new WorkerId("node-1", slot);
    }

    private static Member member(int slot) {
        return new Member(worker(slot), 7);
    }

    private void occupy(ActorRef<ToSlot> ref, int slot, long nowNs) {
        assertThat(slots.markClaimed(ref, worker(slot), nowNs)).isTrue();
        slots.setMember(ref, member(slot), ENDPOINT, 1e9);
    }

    @Test
    void shouldClaimOnlyTheGrantedCountAndRetryUnansweredClaims() {
        assertThat(slots.toClaim(2, 0)).containsExactly(a, b);
        assertThat(slots.toClaim(2, 4 * SECOND / 10)).isEmpty();
        assertThat(slots.toClaim(2, 5 * SECOND / 10)).as("half a second later").containsExactly(a, b);
        occupy(a, 0, SECOND);
        assertThat(slots.toClaim(2, 2 * SECOND)).containsExactly(b);
        assertThat(slots.toClaim(2, 5 * SECOND))
                .as("the claim on b timed out after 5 s")
                .containsExactly(c);
        occupy(c, 2, 6 * SECOND);
        assertThat(slots.toClaim(2, 11 * SECOND)).isEmpty();
        assertThat(slots.toClaim(3, 11 * SECOND))
                .as("the backoff for b has expired")
                .containsExactly(b);
    }

    @Test
    void shouldReleaseASpareRatherThanAWorkerWhoseStateIsNeeded() {
        slots.toClaim(3, 0);
        occupy(a, 0, 0);
        occupy(b, 1, 0);
        occupy(c, 2, 0);
        assertThat(slots.surplus(2, Set.of(worker(0), worker(2)), SECOND)).containsExactly(b);

        slots.exited(member(2), SECOND);

        assertThat(slots.surplus(2, Set.of(), 60 * SECOND)).containsExactly(c);
        assertThat(slots.surplus(2, Set.of(worker(0), worker(2)), 60 * SECOND)).isEmpty();
    }

    @Test
    void shouldClaimASpareAsSoonAsAProcessHasExited() {
        slots.toClaim(1, 0);
        occupy(a, 0, SECOND);
        slots.exited(member(0), 20 * SECOND);

        assertThat(slots.toClaim(1, 20 * SECOND)).containsExactly(b);
        assertThat(slots.surplus(1, Set.of(), 20 * SECOND))
                .as("kept while another run may hold the spare")
                .isEmpty();
        occupy(b, 1, 20 * SECOND);
        assertThat(slots.surplus(1, Set.of(), 20 * SECOND)).containsExactly(a);
    }

    @Test
    void shouldKeepTheSlotOfARestartingWorkerIfThereIsNoSpare() {
        slots.toClaim(3, 0);
        occupy(a, 0, 0);
        occupy(b, 1, 0);
        occupy(c, 2, 0);
        slots.exited(member(0), SECOND);

        assertThat(slots.toClaim(3, SECOND)).isEmpty();
        assertThat(slots.surplus(3, Set.of(), SECOND)).isEmpty();
    }

    @Test
    void shouldClaimASpareWhenAnExpelledWorkerDoesNotReturn() {
        slots.toClaim(1, 0);
        occupy(a, 0, SECOND);
        slots.expelled(member(0), 20 * SECOND);

        assertThat(slots.toClaim(1, 29 * SECOND)).isEmpty();
        assertThat(slots.toClaim(1, 30 * SECOND)).containsExactly(b);
        occupy(b, 1, 31 * SECOND);
        assertThat(slots.surplus(1, Set.of(), 31 * SECOND))
                .as("released once the spare has registered")
                .containsExactly(a);
    }

    @Test
    void shouldReleaseEmptySlotsFirstAndThenInReverseOrder() {
        slots.toClaim(3, 0);
        occupy(c, 2, SECOND);
        occupy(a, 0, SECOND);
        assertThat(slots.markClaimed(b, worker(1), SECOND)).isTrue();

        assertThat(slots.surplus(3, Set.of(), 2 * SECOND)).isEmpty();
        assertThat(slots.surplus(2, Set.of(), 2 * SECOND)).containsExactly(b);
        assertThat(slots.surplus(1, Set.of(), 2 * SECOND)).containsExactly(c, b);
    }

    @Test
    void shouldReturnTheMembersOfRemovedSlots() {
        slots.toClaim(3, 0);
        occupy(b, 1, SECOND);
        occupy(a, 0, SECOND);

        assertThat(slots.updateSlots(Set.of(c))).containsExactly(member(0), member(1));
        assertThat(slots.markClaimed(a, worker(0), 2 * SECOND))
                .as("not listed any more")
                .isFalse();
        assertThat(slots.slotOf(member(0))).isNull();
    }

    @Test
    void shouldReportWhatTheRunWaitsFor() {
        slots.toClaim(3, 0);
        occupy(a, 0, SECOND);
        slots.markClaimed(b, worker(1), SECOND);
        slots.markRefused(b, Reason.plain("another libtorch"), SECOND);

        assertThat(slots.refusalsIfAllRefused().english()).isEmpty();
        assertThat(slots.waitReason(2))
                .hasToString(
                        "the run waits for workers: 1 of the cluster's 3 slots are ready, it needs 2; the worker was refused: "
                                + worker(1) + ": another libtorch");
        slots.updateSlots(Set.of(b));
        assertThat(slots.refusalsIfAllRefused()).hasToString(worker(1) + ": another libtorch");
        assertThat(slots.toClaim(1, 100 * SECOND))
                .as("a refused slot is never claimed again")
                .isEmpty();
        assertThat(List.of(slots.heldCount(), slots.claims().size())).containsExactly(0, 0);
    }

    @Test
    void shouldBackOffExponentiallyFromAnUnreachableWorker() {
        slots.updateSlots(Set.of(a));
        slots.toClaim(1, 0);
        occupy(a, 0, 0);

        slots.keptOut(a, Reason.plain("a firewall"), SECOND);
        assertThat(slots.waitReason(1).english()).endsWith("refused: " + worker(0) + ": a firewall");
        assertThat(slots.refusalsIfAllRefused().english())
                .as("an unreachable worker is not refused permanently")
                .isEmpty();
        assertThat(slots.toClaim(1, 60 * SECOND)).isEmpty();
        assertThat(slots.toClaim(1, 61 * SECOND)).containsExactly(a);

        occupy(a, 0, 61 * SECOND);
        slots.keptOut(a, Reason.plain("a firewall"), 62 * SECOND);
        assertThat(slots.toClaim(1, 181 * SECOND)).isEmpty();
        assertThat(slots.toClaim(1, 182 * SECOND)).containsExactly(a);
    }

    @Test
    void shouldHoldOnlyTheGrantedDeviceKinds() {
        slots.confine(pools(0, 1), 0);
        assertThat(slots.toClaim(3, 0)).as("the kind of c is unknown").containsExactly(b);
        occupy(b, 0, 0);
        slots.confine(pools(1, 0), 0);
        assertThat(slots.surplus(1, Set.of(), 0)).containsExactly(b);
        slots.confine(pools(0, 1), 1);
        assertThat(slots.toClaim(3, 0)).as("a spare").containsExactly(a);
    }

    private static List<RunCommand.Pool> pools(int withoutGpu, int withGpu) {
        return List.of(
                new RunCommand.Pool(DeviceKind.ANY, Map.of(a, 0), withoutGpu),
                new RunCommand.Pool(DeviceKind.ANY_GPU, Map.of(b, 1), withGpu));
    }

    @Test
    void shouldTryEverySlotBeforeABusyOneAgain() {
        for (int attempt = 0; attempt < 4; attempt++) {
            ActorRef<ToSlot> expected = List.of(a, b, c, a).get(attempt);
            assertThat(slots.toClaim(1, attempt * 9L * SECOND)).containsExactly(expected);
            slots.markBusy(expected, attempt * 9L * SECOND);
        }
    }

    @Test
    void shouldFillAndKeepWholeMachines() {
        ActorTestKit other = ActorKits.create("zz", kit.system().settings().config());
        try {
            ActorRef<ToSlot> x = other.createTestProbe("x", ToSlot.class).ref();
            ActorRef<ToSlot> y = other.createTestProbe("y", ToSlot.class).ref();
            slots.updateSlots(Set.of(a, b, x, y));
            occupy(x, 5, 0);
            assertThat(slots.toClaim(2, 0)).containsExactly(y);
            occupy(y, 6, 0);
            occupy(a, 0, 0);

            assertThat(slots.surplus(2, Set.of(), 0)).containsExactly(a);
        } finally {
            other.shutdownTestKit();
        }
    }
}
