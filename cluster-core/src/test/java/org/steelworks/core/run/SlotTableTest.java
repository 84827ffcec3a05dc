package org.steelworks.core.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.protocol.SlotProtocol.ToSlot;
import org.steelworks.core.reason.Reason;

class SlotTableTest {
    private static final long S = 1_000_000_000L;
    private static final Endpoint ENDPOINT = new Endpoint("machine-1", 1, "10.0.0.1:40100");

    private static ActorTestKit kit;
    private static ActorRef<ToSlot> a;
    private static ActorRef<ToSlot> b;
    private static ActorRef<ToSlot> c;

    private final SlotTable slots = new SlotTable();

    @BeforeAll
    static void start() {
        kit = ActorTestKit.create();
        a = kit.createTestProbe("a", ToSlot.class).ref();
        b = kit.createTestProbe("b", ToSlot.class).ref();
        c = kit.createTestProbe("c", ToSlot.class).ref();
    }

    @AfterAll
    static void stop() {
        kit.shutdownTestKit();
    }

    @BeforeEach
    void list() {
        assertThat(slots.listed(Set.of(a, b, c))).isEmpty();
    }

    private static WorkerId worker(int slot) {
        return new WorkerId("node-1", slot);
    }

    private static Member member(int slot) {
        return new Member(worker(slot), 7);
    }

    private void serves(ActorRef<ToSlot> ref, int slot, long nowNs) {
        assertThat(slots.claimed(ref, worker(slot), nowNs)).isTrue();
        slots.lives(ref, member(slot), ENDPOINT, 1e9);
    }

    @Test
    void shouldClaimNoMoreThanGrantedAndAskAgainUntilItIsAnswered() {
        assertThat(slots.toClaim(2, 0)).containsExactly(a, b);
        assertThat(slots.toClaim(2, 4 * S / 10)).isEmpty();
        assertThat(slots.toClaim(2, 5 * S / 10)).as("half a second later").containsExactly(a, b);
        serves(a, 0, S);
        assertThat(slots.toClaim(2, 2 * S)).containsExactly(b);
        assertThat(slots.toClaim(2, 5 * S)).as("b said nothing for 5 s").containsExactly(c);
        serves(c, 2, 6 * S);
        assertThat(slots.toClaim(2, 11 * S)).isEmpty();
        assertThat(slots.toClaim(3, 11 * S)).as("b has rested").containsExactly(b);
    }

    @Test
    void shouldLetASpareGoRatherThanAWorkerWhoseStateIsNeeded() {
        slots.toClaim(3, 0);
        serves(a, 0, 0);
        serves(b, 1, 0);
        serves(c, 2, 0);
        assertThat(slots.surplus(2, Set.of(worker(0), worker(2)), S)).containsExactly(b);

        slots.exited(member(2), S);

        assertThat(slots.surplus(2, Set.of(), 60 * S)).containsExactly(c);
        assertThat(slots.surplus(2, Set.of(worker(0), worker(2)), 60 * S)).isEmpty();
    }

    @Test
    void shouldTakeASpareForASlotWhoseProcessStaysAway() {
        slots.toClaim(1, 0);
        serves(a, 0, S);
        slots.exited(member(0), 20 * S);

        assertThat(slots.toClaim(1, 29 * S)).isEmpty();
        assertThat(slots.toClaim(1, 30 * S)).containsExactly(b);
        serves(b, 1, 31 * S);
        assertThat(slots.surplus(1, Set.of(), 31 * S))
                .as("let go once the spare is there")
                .containsExactly(a);
    }

    @Test
    void shouldLetTheEmptyAndThenTheLastSlotsGo() {
        slots.toClaim(3, 0);
        serves(c, 2, S);
        serves(a, 0, S);
        assertThat(slots.claimed(b, worker(1), S)).isTrue();

        assertThat(slots.surplus(3, Set.of(), 2 * S)).isEmpty();
        assertThat(slots.surplus(2, Set.of(), 2 * S)).containsExactly(b);
        assertThat(slots.surplus(1, Set.of(), 2 * S)).containsExactly(c, b);
    }

    @Test
    void shouldNameTheMembersOfSlotsThatAreGone() {
        slots.toClaim(3, 0);
        serves(b, 1, S);
        serves(a, 0, S);

        assertThat(slots.listed(Set.of(c))).containsExactly(member(0), member(1));
        assertThat(slots.claimed(a, worker(0), 2 * S)).as("not listed any more").isFalse();
        assertThat(slots.slotOf(member(0))).isNull();
    }

    @Test
    void shouldSayWhatTheRunWaitsFor() {
        slots.toClaim(3, 0);
        serves(a, 0, S);
        slots.claimed(b, worker(1), S);
        slots.refused(b, Reason.plain("another libtorch"), S);

        assertThat(slots.allRefused().english()).isEmpty();
        assertThat(slots.waitingFor(2))
                .hasToString(
                        "the run waits for workers: 1 of the cluster's 3 slots are ready, it needs 2; the worker was refused: "
                                + worker(1) + ": another libtorch");
        slots.listed(Set.of(b));
        assertThat(slots.allRefused()).hasToString(worker(1) + ": another libtorch");
        assertThat(slots.toClaim(1, 100 * S)).as("never asked again").isEmpty();
        assertThat(List.of(slots.heldCount(), slots.claims().size())).containsExactly(0, 0);
    }

    @Test
    void shouldAskLessAndLessOftenWhereTheNetworkDoesNotLetAWorkerTakePart() {
        slots.listed(Set.of(a));
        slots.toClaim(1, 0);
        serves(a, 0, 0);

        slots.keptOut(a, Reason.plain("a firewall"), S);
        assertThat(slots.waitingFor(1).english()).endsWith("refused: " + worker(0) + ": a firewall");
        assertThat(slots.allRefused().english()).as("it may be mended").isEmpty();
        assertThat(slots.toClaim(1, 60 * S)).isEmpty();
        assertThat(slots.toClaim(1, 61 * S)).containsExactly(a);

        serves(a, 0, 61 * S);
        slots.keptOut(a, Reason.plain("a firewall"), 62 * S);
        assertThat(slots.toClaim(1, 181 * S)).isEmpty();
        assertThat(slots.toClaim(1, 182 * S)).containsExactly(a);
    }
}
