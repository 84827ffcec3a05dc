package org.steelworks.gpu.worker;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.steelworks.core.aeron.Endpoint;

class LinkMonitorTest {
    private static final long TICK_NS = 5_000_000;
    private static final Endpoint LOCAL = new Endpoint("gpu-3", 1, "10.0.0.3:7711", "10.0.0.3:7710");
    private static final Endpoint NEIGHBOUR = new Endpoint("gpu-3", 2, "10.0.0.3:7712");
    private static final Endpoint FEED = new Endpoint("node-1", 9, "10.0.0.1:7710");

    private final LinkMonitor monitor = new LinkMonitor(LOCAL);
    private long nowNs;

    @BeforeEach
    void enter() {
        monitor.enter(FEED, nowNs);
    }

    private void advance(long ns, boolean inboundOpen, boolean feedReachable) {
        for (long end = nowNs + ns; nowNs < end; ) {
            nowNs += TICK_NS;
            monitor.update(inboundOpen, feedReachable, "", nowNs);
        }
    }

    private String timeoutReason() {
        return monitor.checkTimeout().english();
    }

    @Test
    void shouldReportFullSharedMemoryEvenIfTheLinksWorkedBefore() {
        advance(TICK_NS, true, true);
        for (long end = nowNs + LinkMonitor.TIMEOUT_NS; nowNs < end; ) {
            assertThat(timeoutReason()).isEmpty();
            nowNs += TICK_NS;
            monitor.update(true, true, "/dev/shm is full", nowNs);
        }

        assertThat(timeoutReason()).isEqualTo("/dev/shm is full");
    }

    @Test
    void shouldReportABlockedLocalPort() {
        advance(LinkMonitor.TIMEOUT_NS - TICK_NS, false, true);
        assertThat(timeoutReason()).isEmpty();

        advance(TICK_NS, false, true);
        assertThat(timeoutReason()).startsWith("nothing arrives at UDP port 7711 of 10.0.0.3 from 10.0.0.1, though");
        assertThat(timeoutReason())
                .as("not reported again until another timeout elapses")
                .isEmpty();
        advance(LinkMonitor.TIMEOUT_NS, false, true);
        assertThat(timeoutReason()).isNotEmpty();
    }

    @Test
    void shouldReportABlockedRouterPortOnceTheFeedsLinksWork() {
        monitor.setUnansweredRouter("10.0.0.2:7710");
        advance(LinkMonitor.TIMEOUT_NS, false, true);
        assertThat(timeoutReason()).startsWith("nothing arrives at UDP port 7711 of 10.0.0.3 from 10.0.0.1, though");

        advance(LinkMonitor.TIMEOUT_NS, true, true);
        assertThat(timeoutReason()).startsWith("nothing arrives at UDP port 7710 of 10.0.0.3 from 10.0.0.2, though");

        monitor.setUnansweredRouter("");
        advance(LinkMonitor.TIMEOUT_NS, true, true);
        assertThat(timeoutReason()).isEmpty();
    }

    @Test
    void shouldReportABlockedFeedPort() {
        advance(LinkMonitor.TIMEOUT_NS, true, false);

        assertThat(timeoutReason()).startsWith("nothing arrives at UDP port 7710 of 10.0.0.1 from 10.0.0.3, though");
    }

    @Test
    void shouldReportEarlyOnStopAndKeepTheTimerRunning() {
        advance(LinkMonitor.STOP_TIMEOUT_NS - TICK_NS, true, false);
        assertThat(monitor.stop().english()).isEmpty();

        monitor.enter(FEED, nowNs);
        advance(TICK_NS, true, false);
        assertThat(monitor.stop().english()).startsWith("nothing arrives at UDP port 7710");
        assertThat(monitor.stop().english()).as("a duplicate Stop").isEmpty();

        advance(LinkMonitor.TIMEOUT_NS - LinkMonitor.STOP_TIMEOUT_NS, true, false);
        assertThat(timeoutReason()).isNotEmpty();
    }

    @Test
    void shouldNotReportLinksThatWorkedOnce() {
        advance(TICK_NS, true, true);
        advance(10 * LinkMonitor.TIMEOUT_NS, false, false);
        monitor.enter(new Endpoint("node-2", 9, "10.0.0.2:7710"), nowNs);
        advance(10 * LinkMonitor.TIMEOUT_NS, false, false);

        assertThat(timeoutReason()).isEmpty();
    }

    @Test
    void shouldNeedNoNetworkForALocalFeed() {
        LinkMonitor localMonitor = new LinkMonitor(LOCAL);
        localMonitor.enter(NEIGHBOUR, 0);
        for (int i = 1; i < 2000; i++) {
            localMonitor.update(false, false, "", i * TICK_NS);
        }

        assertThat(localMonitor.stop().english()).isEmpty();
    }

    @Test
    void shouldExcludeProcessPausesFromTheTimeout() {
        nowNs += 100 * LinkMonitor.TIMEOUT_NS;
        monitor.update(false, false, "", nowNs);

        assertThat(timeoutReason()).isEmpty();
    }
}
