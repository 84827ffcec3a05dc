package org.steelworks.data.feed;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.steelworks.core.id.RunId;
import org.steelworks.core.kryo.WireMessage;
import org.steelworks.core.ledger.DataLedger;
import org.steelworks.core.ledger.Segment;
import org.steelworks.core.ledger.ShardEntry;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.core.testkit.ActorKits;
import org.steelworks.core.testkit.InterruptAfter;
import org.steelworks.core.testkit.SeedExtension;
import org.steelworks.data.growth.ListedShard;
import org.steelworks.data.plan.FeedPlan;
import org.steelworks.data.shard.ListingRule;
import org.steelworks.data.shard.ShardListing;

/** Tests that the feed messages of a run with 100,000 shards can be sent between two actor systems. */
@InterruptAfter(120)
@ExtendWith(SeedExtension.class)
class LargeShardListingTest {
    private static final RunId RUN = new RunId("run-1");
    private static final int SHARDS = 100_000;

    private static ActorTestKit sender;
    private static ActorTestKit receiver;

    @BeforeAll
    static void start() {
        sender = ActorKits.create("sender", remote());
        receiver = ActorKits.create("receiver", remote());
    }

    @AfterAll
    static void stop() {
        sender.shutdownTestKit();
        receiver.shutdownTestKit();
    }

    private static Config remote() {
        return ConfigFactory.parseMap(Map.of(
                        "pekko.actor.provider", "remote",
                        "pekko.remote.artery.transport", "tcp",
                        "pekko.remote.artery.canonical.hostname", "127.0.0.1",
                        "pekko.remote.artery.canonical.port", 0))
                .withFallback(ConfigFactory.load());
    }

    @Test
    void shouldDeliverTheLargestShardListing(Random random) {
        List<ListedShard> shards = new ArrayList<>();
        byte[] hash = new byte[32];
        String folder = "a-folder-with-a-long-name/".repeat(3);
        for (int i = 0; i < SHARDS; i++) {
            random.nextBytes(hash);
            String name = folder + "shard-" + (1_000_000 + i) + ".bin";
            shards.add(
                    new ListedShard(name, new ShardEntry(HexFormat.of().formatHex(hash), 1 + random.nextInt(100_000))));
        }
        assertThat(ListingRule.sizeError(List.of(shards))).isEmpty();
        ShardRequest request = new ShardRequest(
                RUN,
                List.of(new DataSpec.ShardSource("/shards", 1)),
                List.of(),
                List.of(shards),
                "/run/data.json",
                2048,
                3,
                false,
                DataSpec.Order.PERMUTED,
                1,
                new FeedPlan(8, 2, 2),
                151_936,
                null);
        DataLedger ledger = DataLedger.empty(List.of(1L))
                .with(
                        0,
                        new Segment(
                                0, 0, 0, shards.stream().map(ListedShard::entry).toList()));

        assertArrives(new FeedHost.Feed(request, 7, null));
        assertArrives(new ShardSupervisor.Opened(
                RUN, "data-1", new ShardListing(List.of(shards), List.of(), null, List.of()), null, null, List.of()));
        assertArrives(new ShardSupervisor.Serve(4, List.of(), List.of(), ledger));
    }

    private static void assertArrives(WireMessage message) {
        TestProbe<WireMessage> probe = receiver.createTestProbe();
        String path = ActorRefResolver.get(receiver.system()).toSerializationFormat(probe.getRef());
        ActorRef<WireMessage> remote = ActorRefResolver.get(sender.system()).resolveActorRef(path);
        remote.tell(message);
        assertThat(probe.receiveMessage(Duration.ofSeconds(30)).equals(message)).isTrue();
    }
}
