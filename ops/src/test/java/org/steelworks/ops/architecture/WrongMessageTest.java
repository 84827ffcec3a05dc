package org.steelworks.ops.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.Serializer;
import org.apache.pekko.serialization.Serializers;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.steelworks.core.bucket.SavedBucket;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.AuditPlan;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.JobId;
import org.steelworks.core.id.RunId;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.testkit.ActorKits;
import org.steelworks.core.testkit.Faults;
import org.steelworks.core.testkit.Fuzzed;
import org.steelworks.core.testkit.MalformedInputs;
import org.steelworks.core.testkit.SeedExtension;
import org.steelworks.ops.jobs.eval.EvalProtocol;
import org.steelworks.ops.node.process.WorkerControl;
import org.steelworks.ops.transfer.copy.CopyProtocol;

/**
 * Checks that deserializing a corrupt message returns a message or throws an exception. Pekko logs an exception and
 * continues, whereas an {@link Error} would terminate the node.
 */
@ExtendWith(SeedExtension.class)
@Faults({65, 66})
class WrongMessageTest implements Fuzzed {
    private static final long MAX_MEMORY = 16L << 20;
    private static final RunId RUN = new RunId("run-1");
    private static final JobId JOB = new JobId("pretrain-0001");
    private static final Member MEMBER = new Member(new WorkerId("node-1", 0), 1_700_000_000_000L);

    @Test
    void shouldDeserializeOrCleanlyRejectMutatedMessages(Random random) throws Exception {
        ActorTestKit kit = ActorKits.create();
        try {
            for (MalformedInputs inputs : inputs(kit)) {
                inputs.run(500, random);
            }
        } finally {
            kit.shutdownTestKit();
        }
    }

    @Override
    public List<MalformedInputs> readers(Path folder) throws Exception {
        return inputs(ActorKits.create());
    }

    private static List<MalformedInputs> inputs(ActorTestKit kit) {
        Serialization serialization = SerializationExtension.get(Adapter.toClassic(kit.system()));
        List<MalformedInputs> all = new ArrayList<>();
        for (Object message : messages(kit)) {
            Serializer serializer = serialization.findSerializerFor(message);
            String manifest = Serializers.manifestFor(serializer, message);
            byte[] sample = serialization.serialize(message).get();
            assertThat(deserialize(serialization, sample, serializer, manifest)).hasSameClassAs(message);
            all.add(new MalformedInputs(
                    List.of(sample),
                    Exception.class,
                    MAX_MEMORY,
                    input -> deserialize(serialization, input, serializer, manifest)));
        }
        return all;
    }

    private static Object deserialize(
            Serialization serialization, byte[] bytes, Serializer serializer, String manifest) {
        return serialization
                .deserialize(bytes, serializer.identifier(), manifest)
                .get();
    }

    private static List<Object> messages(ActorTestKit kit) {
        ActorRef<JobAnswer> jobs = kit.<JobAnswer>createTestProbe().getRef();
        GenerationPlan plan = new GenerationPlan(
                new Generation(3, List.of(MEMBER), List.of(new LeafRange(0, 4)), List.of(new int[] {0}, new int[] {0})),
                Base.initial(),
                null,
                0,
                new int[] {0, 0},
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
        SavedBucket bucket = new SavedBucket(
                1, List.of(88L, 4088L, 8088L), List.of(new Digest128(1, 2), new Digest128(3, 4), new Digest128(5, 6)));
        return List.of(
                new WorkerProtocol.Enter(RUN, plan, List.of(), null),
                new WorkerProtocol.Saved(RUN, MEMBER, 3, 9, 9, "part-0.safetensors", 1L << 40, List.of(bucket)),
                new JobScheduler.AddData(JOB, List.of("/more", "/most"), "shards", jobs),
                new JobScheduler.MixData(JOB, Map.of("shards", 0.5, "more", 2.0), jobs),
                new JobAnswer.DataMixed(JOB, List.of(0.5, 2.0)),
                new CopyProtocol.Listed(List.of("step-00000010/manifest.json"), ""),
                new EvalProtocol.Order(
                        "p-1",
                        "kind: eval\n",
                        "cmmlu",
                        3,
                        64,
                        kit.<EvalProtocol.Report>createTestProbe().getRef(),
                        true,
                        false,
                        List.of(0, 1)),
                new WorkerControl.Drain(
                        "node-1",
                        true,
                        kit.<WorkerControl.Answer>createTestProbe().getRef()));
    }
}
