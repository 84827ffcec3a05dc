package org.steelworks.core.kryo;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.LoggingTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.bucket.SavedBucket;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.AuditPlan;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.id.RunId;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.testkit.ActorKits;
import org.steelworks.core.testkit.InterruptAfter;
import org.steelworks.core.testkit.SeedExtension;

/** Tests that a run's largest messages, at the maximum bucket count, can be sent between two actor systems. */
@InterruptAfter(120)
@ExtendWith(SeedExtension.class)
class LargeMessageTest {
    private static final RunId RUN = new RunId("largest");
    private static final Member MEMBER = new Member(new WorkerId("node-1", 0), 1_700_000_000_000L);
    private static final int BUCKETS = BucketPlan.MAX_BUCKETS;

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

    /** Returns the remoting configuration of a worker process. */
    private static Config remote() {
        return ConfigFactory.parseMap(Map.of(
                        "pekko.actor.provider", "remote",
                        "pekko.remote.artery.transport", "tcp",
                        "pekko.remote.artery.canonical.hostname", "127.0.0.1",
                        "pekko.remote.artery.canonical.port", 0,
                        "pekko.actor.testkit.typed.filter-leeway", "30 s"))
                .withFallback(ConfigFactory.load());
    }

    @Test
    void shouldDeliverTheCheckpointReportOfTheLargestModel(Random random) {
        List<SavedBucket> buckets = new ArrayList<>();
        for (int bucket = 0; bucket < BUCKETS; bucket++) {
            long first = bucket * (12L << 20);
            buckets.add(new SavedBucket(
                    bucket,
                    List.of(first, first + (4 << 20), first + (8 << 20)),
                    List.of(digest(random), digest(random), digest(random))));
        }
        assertArrives(new WorkerProtocol.Saved(RUN, MEMBER, 3, 9, 9, "part-0.safetensors", 1L << 40, buckets));
    }

    @Test
    void shouldDeliverTheWeightDigestsOfTheLargestModel(Random random) {
        List<Integer> buckets = new ArrayList<>();
        List<Digest128> digests = new ArrayList<>();
        for (int bucket = 0; bucket < BUCKETS; bucket++) {
            buckets.add(bucket);
            digests.add(digest(random));
        }
        assertArrives(new WorkerProtocol.Notified(
                RUN, MEMBER, new StepNotice.Finished(3, 9, null, buckets, digests, ValidationLosses.NONE)));
    }

    @Test
    void shouldDeliverThePlanOfTheLargestModelOnManyWorkers() {
        int workers = 512;
        List<Member> members = new ArrayList<>();
        List<LeafRange> ranges = new ArrayList<>();
        List<Endpoint> endpoints = new ArrayList<>();
        for (int worker = 0; worker < workers; worker++) {
            members.add(new Member(new WorkerId("machine-" + worker, 0), 1_700_000_000_000L + worker));
            ranges.add(new LeafRange(worker, worker + 1));
        }
        List<int[]> holders = new ArrayList<>();
        int[] sources = new int[BUCKETS];
        for (int bucket = 0; bucket < BUCKETS; bucket++) {
            holders.add(new int[] {bucket % workers, (bucket + 1) % workers, (bucket + 2) % workers});
            sources[bucket] = bucket % workers;
        }
        GenerationPlan plan = new GenerationPlan(
                new Generation(3, members, ranges, holders),
                Base.initial(),
                null,
                0,
                sources,
                9,
                false,
                -1,
                0,
                null,
                0,
                null,
                "",
                0,
                AuditPlan.NONE);

        WorkerProtocol.Enter arrived =
                (WorkerProtocol.Enter) sendAndReceive(new WorkerProtocol.Enter(RUN, plan, endpoints, null));

        assertThat(arrived.plan().sources()).isEqualTo(sources);
        assertThat(arrived.plan().generation().members()).isEqualTo(members);
        assertThat(arrived.plan().generation().holders().toArray(int[][]::new))
                .isDeepEqualTo(holders.toArray(int[][]::new));
    }

    @Test
    void shouldLogAnOversizedMessageAtTheSender() {
        TestProbe<WireMessage> probe = receiver.createTestProbe();
        String reason = "x".repeat(KryoSettings.MIN_MESSAGE_LIMIT_BYTES);

        LoggingTestKit.error(WireRefusedException.class).expect(sender.system(), () -> {
            remote(probe.getRef()).tell(new WorkerProtocol.Leave(RUN, reason));
            return null;
        });
        remote(probe.getRef()).tell(new WorkerProtocol.Leave(RUN, "short"));

        probe.expectMessage(new WorkerProtocol.Leave(RUN, "short"));
    }

    private static void assertArrives(WireMessage message) {
        assertThat(sendAndReceive(message)).isEqualTo(message);
    }

    private static WireMessage sendAndReceive(WireMessage message) {
        TestProbe<WireMessage> probe = receiver.createTestProbe();
        remote(probe.getRef()).tell(message);
        return probe.receiveMessage(Duration.ofSeconds(30));
    }

    private static ActorRef<WireMessage> remote(ActorRef<WireMessage> ref) {
        String path = ActorRefResolver.get(receiver.system()).toSerializationFormat(ref);
        return ActorRefResolver.get(sender.system()).resolveActorRef(path);
    }

    private static Digest128 digest(Random random) {
        return new Digest128(random.nextLong(), random.nextLong());
    }
}
