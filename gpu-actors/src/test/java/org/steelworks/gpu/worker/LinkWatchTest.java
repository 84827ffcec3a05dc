package org.steelworks.gpu.worker;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.steelworks.core.aeron.Endpoint;

class LinkWatchTest {
    private static final long TICK_NS = 5_000_000;
    private static final Endpoint OWN = new Endpoint("gpu-3", 1, "10.0.0.3:7711");
    private static final Endpoint NEIGHBOUR = new Endpoint("gpu-3", 2, "10.0.0.3:7712");
    private static final Endpoint FEED = new Endpoint("node-1", 9, "10.0.0.1:7710");

    private final LinkWatch links = new LinkWatch(OWN);
    private long nowNs;

    @BeforeEach
    void enter() {
        links.enter(FEED, nowNs);
    }

    private void pass(long ns, boolean arrives, boolean feedReads) {
        for (long end = nowNs + ns; nowNs < end; ) {
            nowNs += TICK_NS;
            links.look(arrives, feedReads, "", nowNs);
        }
    }

    private String refusal() {
        return links.refusal().english();
    }

    @Test
    void shouldNameFullSharedMemoryEvenIfTheLinksWorkedBefore() {
        pass(TICK_NS, true, true);
        for (long end = nowNs + LinkWatch.WITHIN_NS; nowNs < end; ) {
            assertThat(refusal()).isEmpty();
            nowNs += TICK_NS;
            links.look(true, true, "/dev/shm is full", nowNs);
        }

        assertThat(refusal()).isEqualTo("/dev/shm is full");
    }

    @Test
    void shouldNameThePortThatNothingArrivesAt() {
        pass(LinkWatch.WITHIN_NS - TICK_NS, false, true);
        assertThat(refusal()).isEmpty();

        pass(TICK_NS, false, true);
        assertThat(refusal()).startsWith("nothing arrives at UDP port 7711 of 10.0.0.3 from 10.0.0.1, though");
        assertThat(refusal()).as("said again after the same time").isEmpty();
        pass(LinkWatch.WITHIN_NS, false, true);
        assertThat(refusal()).isNotEmpty();
    }

    @Test
    void shouldNameThePortOfTheFeedWhereThatIsNotReached() {
        pass(LinkWatch.WITHIN_NS, true, false);

        assertThat(refusal()).startsWith("nothing arrives at UDP port 7710 of 10.0.0.1 from 10.0.0.3, though");
    }

    @Test
    void shouldSaySoonerWhenAGenerationEndsAndGoOnWaiting() {
        pass(LinkWatch.WITHIN_AT_STOP_NS - TICK_NS, true, false);
        assertThat(links.stop().english()).isEmpty();

        links.enter(FEED, nowNs);
        pass(TICK_NS, true, false);
        assertThat(links.stop().english()).startsWith("nothing arrives at UDP port 7710");
        assertThat(links.stop().english()).as("a Stop that is sent again").isEmpty();

        pass(LinkWatch.WITHIN_NS - LinkWatch.WITHIN_AT_STOP_NS, true, false);
        assertThat(refusal()).isNotEmpty();
    }

    @Test
    void shouldLeaveLinksThatWorkedOnceToOverdueSteps() {
        pass(TICK_NS, true, true);
        pass(10 * LinkWatch.WITHIN_NS, false, false);
        links.enter(new Endpoint("node-2", 9, "10.0.0.2:7710"), nowNs);
        pass(10 * LinkWatch.WITHIN_NS, false, false);

        assertThat(refusal()).isEmpty();
    }

    @Test
    void shouldNeedNoNetworkWhereItsOwnMachineFeedsIt() {
        LinkWatch alone = new LinkWatch(OWN);
        alone.enter(NEIGHBOUR, 0);
        for (int i = 1; i < 2000; i++) {
            alone.look(false, false, "", i * TICK_NS);
        }

        assertThat(alone.stop().english()).isEmpty();
    }

    @Test
    void shouldNotCountItsOwnPauses() {
        nowNs += 100 * LinkWatch.WITHIN_NS;
        links.look(false, false, "", nowNs);

        assertThat(refusal()).isEmpty();
    }
}
