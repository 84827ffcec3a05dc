package org.steelworks.core.aeron;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.aeron.TestPeer.GENERATION;
import static org.steelworks.core.aeron.TestPeer.RUN;

import io.aeron.Aeron;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.aeron.DataPlaneCounters.Counter;
import org.steelworks.core.aeron.SendListener.Outcome;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.testkit.InterruptAfter;

@InterruptAfter(60)
class PeerLinkTest {
    private static final int ITEMS = 20;
    private static final int ITEM_BYTES = 100_000;

    /** A stream ends after 2^31 terms. These channel parameters start it in its last term. */
    private static final String LAST_TERM = "|init-term-id=0|term-id=" + Integer.MAX_VALUE + "|term-offset=0";

    @TempDir
    private Path folder;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRollOverToANewStreamAtTheMaximumPosition(boolean udp) {
        AeronSettings settings = TestPeer.settings(folder, "force-udp = " + udp);
        DataPlaneCounters counters = new DataPlaneCounters();
        List<Outcome> outcomes = new ArrayList<>();
        try (MediaDriverOwner driver = MediaDriverOwner.start(settings, "node-1", 1);
                TestPeer receiver = TestPeer.open("b", 2, settings, driver.driverFolder(), LinkFaults.NONE);
                Aeron client = Aeron.connect(new Aeron.Context()
                        .aeronDirectoryName(driver.driverFolder().toString()))) {
            Endpoint local = new Endpoint("machine-1", 1, "127.0.0.1:0");
            StreamPlan.Route route = StreamPlan.route(local, receiver.plane().endpoint(), settings);
            PeerLink link = new PeerLink(
                    receiver.name(),
                    new StreamPlan.Route(route.channel() + LAST_TERM, route.stream(), route.shared(), ""),
                    new SenderContext(client, settings, LinkFaults.NONE, counters, null, null),
                    System.nanoTime());
            for (int i = 0; i < ITEMS; i++) {
                receiver.expect(key(i), ITEM_BYTES);
                await("the stream", link::connected, link, receiver);
                assertThat(link.send(item(i, outcomes), 16, System.nanoTime())).isEqualTo(SendResult.SENT);
            }
            await("the last item", () -> receiver.hasReceived(key(ITEMS - 1)), link, receiver);

            for (int i = 0; i < ITEMS; i++) {
                assertThat(receiver.received(key(i))).isEqualTo(TestPeer.randomBytes(ITEM_BYTES, i));
            }
            link.close(true, System.nanoTime());
        }
        assertThat(outcomes).hasSize(ITEMS).containsOnly(Outcome.LOGGED);
        // Sending 2 MB through 512 KiB terms reopens the stream about four times.
        assertThat(counters.get(Counter.REOPENED)).isBetween(3L, 5L);
    }

    @Test
    void shouldNotQueueTheSameItemTwice() {
        AeronSettings settings = TestPeer.settings(folder, "force-udp = true");
        List<Outcome> outcomes = new ArrayList<>();
        try (MediaDriverOwner driver = MediaDriverOwner.start(settings, "node-1", 1);
                TestPeer receiver = TestPeer.open("b", 2, settings, driver.driverFolder(), LinkFaults.NONE);
                Aeron client = Aeron.connect(new Aeron.Context()
                        .aeronDirectoryName(driver.driverFolder().toString()))) {
            Endpoint local = new Endpoint("machine-1", 1, "127.0.0.1:0");
            PeerLink link = new PeerLink(
                    receiver.name(),
                    StreamPlan.route(local, receiver.plane().endpoint(), settings),
                    new SenderContext(client, settings, LinkFaults.NONE, new DataPlaneCounters(), null, null),
                    System.nanoTime());
            receiver.expect(key(1), ITEM_BYTES);
            await("the stream", link::connected, link, receiver);

            // A burst of 0 keeps the item queued.
            assertThat(link.send(item(1, outcomes), 0, System.nanoTime())).isEqualTo(SendResult.SENT);
            assertThat(link.send(item(1, outcomes), 0, System.nanoTime())).isEqualTo(SendResult.SENT);
            assertThat(link.queued()).isOne();
            assertThat(outcomes).containsExactly(Outcome.DROPPED);

            await("the item", () -> receiver.hasReceived(key(1)), link, receiver);
            assertThat(outcomes).containsExactly(Outcome.DROPPED, Outcome.LOGGED);
            link.close(true, System.nanoTime());
        }
    }

    private static PendingSend item(int number, List<Outcome> outcomes) {
        ByteBuffer payload = TestPeer.randomBytes(ITEM_BYTES, number);
        return new PendingSend(key(number), payload, 0, ITEM_BYTES, (key, outcome) -> outcomes.add(outcome));
    }

    private static FrameKey key(int bucket) {
        return FrameKey.reduced(RUN, GENERATION, 9, 0, bucket);
    }

    private static void await(String what, BooleanSupplier condition, PeerLink link, TestPeer receiver) {
        TestPeer.await(
                what,
                () -> {
                    link.doWork(16, System.nanoTime());
                    return condition.getAsBoolean();
                },
                receiver);
    }
}
