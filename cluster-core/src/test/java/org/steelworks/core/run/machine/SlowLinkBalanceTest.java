package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.RunNotice.Type;
import org.steelworks.core.run.machine.WorkBalance.Rebalance;

/** The choices come from "Slow links" in docs/reference/faulty-devices.md. */
class SlowLinkBalanceTest extends WorkBalanceFixture {
    private static final String[] THREE = {"a/w0", "b/w0", "c/w0"};
    /** The slow machine moves 50 MB in 2 s, and the others 25 MB in 20 ms. */
    private static final Reason RATES = ReasonCode.SLOW_LINK.of("c", 200, 10_000);

    private static Rebalance removal(String machine, String... workers) {
        return new Rebalance(ReasonCode.SLOW_LINK_REMOVED.of(machine), GenerationPlanBuilder.members(workers));
    }

    private Optional<Rebalance> slowDown(String machine, String... workers) {
        slowLink = "";
        begin(workers);
        train(12);
        slowLink = machine;
        return train(12);
    }

    /** The link costs 1.96 s of each step, and the remaining workers would compute six leaves instead of four. */
    @ParameterizedTest
    @CsvSource({"100, true", "700, true", "750, false"})
    void shouldNameASlowLinkAndLeaveItsMachineOutIfThatSavesATenthOfAStep(long leafMillis, boolean leaves) {
        usualLeafMs = leafMillis;

        assertThat(slowDown("c", THREE)).isEqualTo(leaves ? Optional.of(removal("c", "c/w0")) : Optional.empty());

        assertThat(effects.events).containsExactly(event(Type.LINK_SLOW, "c", RATES));
    }

    @Test
    void shouldIgnoreASlowLinkThatComputingHides() {
        usualLeafMs = 1000;
        slowExchangeMs = 100;

        assertThat(slowDown("c", THREE)).isEmpty();

        assertThat(effects.events).isEmpty();
    }

    @Test
    void shouldRestAllWorkersOfTheMachineUntilTheSameTime() {
        balance = balance(16);
        assertThat(slowDown("c", "a/w0", "b/w0", "c/w0", "c/w1")).contains(removal("c", "c/w0", "c/w1"));

        // A slow step takes 2.4 s.
        assertThat(balance.startRest(worker("c/w0"), 1000 * SECOND)).isEqualTo(240 * SECOND);
        assertThat(balance.startRest(worker("c/w1"), 1010 * SECOND)).isEqualTo(230 * SECOND);
        assertThat(balance.linkRestNs(worker("c/w2"), 1200 * SECOND)).isEqualTo(40 * SECOND);
        assertThat(balance.linkRestNs(worker("c/w0"), 1300 * SECOND)).isZero();
        assertThat(balance.startRest(worker("a/w0"), 1000 * SECOND)).isZero();
    }

    @Test
    void shouldKeepTheAlertDuringTheRestAndMeasureAgainAfterIt() {
        slowDown("c", THREE);
        balance.startRest(worker("c/w0"), 0);
        effects.clear();

        begin("a/w0", "b/w0");
        assertThat(effects.events).containsExactly(event(Type.LINK_SLOW, "c", RATES));
        assertThat(train(12)).isEmpty();

        begin(THREE);
        assertThat(train(12)).contains(removal("c", "c/w0"));
        assertThat(balance.startRest(worker("c/w0"), 0)).isEqualTo(480 * SECOND);
    }

    @Test
    void shouldNotRemoveAMachineAgainBeforeTwelveMoreSteps() {
        slowDown("c", THREE);

        assertThat(train(12)).contains(removal("c", "c/w0"));
    }

    @Test
    void shouldEndTheAlertWhenTheLinkRecoversAndShortenTheRestAfter3200SteadySteps() {
        slowDown("c", THREE);
        balance.startRest(worker("c/w0"), 0);
        slowLink = "";
        begin(THREE);

        assertThat(train(12)).isEmpty();

        assertThat(effects.events).endsWith(event(Type.LINK_STEADY, "c", ReasonCode.LINK_STEADY.of()));
        step += 3200;
        slowDown("c", THREE);
        assertThat(balance.startRest(worker("c/w0"), 0)).isEqualTo(240 * SECOND);
    }

    @ParameterizedTest
    @CsvSource({"true, a/w0 b/w0 d/w0", "false, a/w0 b/w0", "false, c/w0"})
    void shouldEndTheAlertOfAMachineThatIsReplacedGoneOrAlone(boolean rests, String workers) {
        slowDown("c", THREE);
        if (rests) {
            balance.startRest(worker("c/w0"), 0);
        }
        effects.clear();

        begin(workers.split(" ", -1));

        assertThat(effects.events).isEmpty();
    }

    @Test
    void shouldKeepTheLargerOfTwoMachinesAndNameBothDuringTheRest() {
        localMachine = "a";

        assertThat(slowDown("b", "a/w0", "b/w0", "b/w1")).contains(removal("a", "a/w0"));

        balance.startRest(worker("a/w0"), 0);
        effects.clear();
        begin("b/w0", "b/w1");
        assertThat(effects.events(Type.LINK_SLOW)).extracting(RunNotice::worker).containsExactly("a", "b");
        assertThat(train(12)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"a, b", "b, a"})
    void shouldKeepTheCoordinatorsOfTwoEqualMachines(String local, String other) {
        localMachine = local;

        assertThat(slowDown("b", "a/w0", "b/w0")).contains(removal(other, other + "/w0"));
    }
}
