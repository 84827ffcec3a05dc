package org.steelworks.core.run.balance;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.function.IntBinaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.generation.LeafEffort;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.progress.InflowMeter;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.testkit.Faults;

/** Every machine sends 25 MB to each other one in a step, and computes for 200 ms. */
@Faults(40)
class LinkRuleTest {
    private static final long MS = 1_000_000;
    private static final long BYTES = 25_000_000;

    private final LinkRule rule = new LinkRule();
    private int machines = 3;
    private long lastLeafMs = 200;
    private long exchangeMs = 2000;

    /** Makes three reports, and returns the slow machines. The function gives the milliseconds from sender to receiver. */
    private Set<String> report(IntBinaryOperator flowMs) {
        IntStream.range(0, 3).forEach(round -> reportOnce(flowMs));
        return rule.verdicts().slowdowns().keySet();
    }

    private List<String> reportOnce(IntBinaryOperator flowMs) {
        List<Member> members = IntStream.range(0, machines)
                .mapToObj(i -> new Member(new WorkerId("m" + i, 0), 1))
                .toList();
        List<StepNotice.Computed> reports = IntStream.range(0, machines)
                .mapToObj(to -> new StepNotice.Computed(
                        1,
                        4,
                        1,
                        (lastLeafMs + exchangeMs) * MS,
                        0,
                        new LeafEffort((to == machines - 1 ? lastLeafMs : 200) * MS, 1, 0, 0, 0, 0),
                        IntStream.range(0, machines)
                                .filter(from -> from != to)
                                .mapToObj(from -> new InflowMeter.Inflow(from, BYTES, flowMs.applyAsInt(from, to) * MS))
                                .toList()))
                .toList();
        return rule.onReports(members, reports, exchangeMs * MS);
    }

    private int lastIsSlow(int from, int to) {
        return Math.max(from, to) == machines - 1 ? 2000 : 20;
    }

    @Test
    void shouldNameTheMachineWithBothRatesUntilItRecovers() {
        assertThat(report(this::lastIsSlow)).containsExactly("m2");
        // 50 MB in 2 s, and 25 MB in 20 ms
        assertThat(rule.reason("m2").english())
                .isEqualTo("the link of m2 carries 200 Mbit/s, and those of the other machines 10000 Mbit/s");
        assertThat(report((from, to) -> 20)).isEmpty();
    }

    @Test
    void shouldNameALinkThatIsSlowInOneDirection() {
        assertThat(report((from, to) -> from == 1 ? 2000 : 20)).containsExactly("m1");
        assertThat(report((from, to) -> to == 0 ? 2000 : 20)).containsExactly("m0");
    }

    @Test
    void shouldNameOneOfManyMachinesThatShareTheirLinksAmongAllPeers() {
        machines = 64;
        assertThat(report((from, to) -> Math.max(from, to) == 63 ? 2000 : 200)).containsExactly("m63");
    }

    @Test
    void shouldIgnoreEquallySlowLinks() {
        report((from, to) -> 20);
        assertThat(report((from, to) -> 2000)).isEmpty();
    }

    @Test
    void shouldIgnoreALinkThatComputingHides() {
        exchangeMs = 20;
        assertThat(report((from, to) -> to == 2 ? 200 : 2)).isEmpty();
    }

    @Test
    void shouldIgnoreShortSlowdowns() {
        for (int round = 0; round < 30; round++) {
            assertThat(reportOnce(round % 3 == 2 ? (from, to) -> 20 : this::lastIsSlow))
                    .isEmpty();
        }
    }

    @Test
    void shouldNotBlameTheLinkOfAMachineWhoseCpuIsStarved() {
        lastLeafMs = 2000;
        assertThat(report((from, to) -> Math.max(from, to) == 2 ? 2000 : 100)).isEmpty();
        assertThat(report(this::lastIsSlow)).as("a link that is slower still").containsExactly("m2");
    }

    @Test
    void shouldNameBothOfTwoMachinesOnlyIfTheyHaveBeenFaster() {
        machines = 2;
        assertThat(report(this::lastIsSlow)).isEmpty();
        report((from, to) -> 20);
        assertThat(report(this::lastIsSlow)).containsExactly("m0", "m1");
        assertThat(rule.reason("m0").english()).startsWith("m0 and m1 exchange 100 Mbit/s, after 10000 Mbit/s");
    }

    @Test
    void shouldDoubleTheRestsUntilALinkHasBeenSteadyForLong() {
        RestSchedule rests = new RestSchedule();
        for (long seconds : new long[] {100, 200, 400, 800, 1600, 3200, 3200}) {
            rests.onVerdict("m", false, 0);
            rests.onVerdict("m", true, 3199);
            assertThat(rests.nextNs("m", 1000 * MS)).isEqualTo(seconds * 1000 * MS);
        }
        rests.onVerdict("m", false, 0);
        rests.onVerdict("m", true, 3200);
        assertThat(rests.nextNs("m", 1000 * MS)).isEqualTo(100_000 * MS);
    }

    @Test
    void shouldMeasureOverlappingItemsOnceAndNoPauses() {
        InflowMeter meter = new InflowMeter();
        meter.onStarted("a", 0);
        meter.onStarted("b", 5);
        meter.onArrived("a", 1, 100, 10);
        meter.onArrived("b", 1, 100, 15);
        meter.onStarted("c", 1000);
        meter.onArrived("c", 1, 100, 1005);
        meter.onArrived("from this machine", 0, 100, 1005);

        assertThat(meter.take()).containsExactly(new InflowMeter.Inflow(1, 300, 20));
        assertThat(meter.take()).isEmpty();
    }
}
