package org.steelworks.core.kryo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.esotericsoftware.kryo.io.Output;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.device.DeviceRecord;
import org.steelworks.core.id.RunId;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.kryo.WireRefusedException.Reason;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.protocol.SlotProtocol;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.testkit.ActorKits;
import org.steelworks.core.testkit.Faults;
import org.steelworks.core.testkit.InterruptAfter;
import org.steelworks.core.testkit.SeedExtension;

@InterruptAfter(60)
@ExtendWith(SeedExtension.class)
@Faults({65, 66})
class KryoSerializerTest {
    private static final int MAX_MESSAGE_BYTES = 64 << 10;
    private static final int MAX_DEPTH = 24;
    private static final int FIRST_ID = 500;

    private static ActorTestKit pekko;
    private static KryoSerializer serializer;

    enum Weather {
        FINE,
        STORM {
            @Override
            boolean wet() {
                return true;
            }
        };

        boolean wet() {
            return false;
        }
    }

    sealed interface Part {}

    record Leaf(WorkerId worker, LeafRange range) implements Part {}

    private record Nothing() implements Part {}

    record Parcel(String text, List<?> list, Map<?, ?> map, Set<?> set, Part part, Weather weather)
            implements WireMessage {}

    record Numbers(int[] ints, long[] longs, double[] doubles, byte[] bytes, boolean[] flags, long count)
            implements WireMessage {}

    record Ask(ActorRef<String> replyTo, Duration timeout, Instant since) implements WireMessage {}

    record Small(int count, LeafRange range, String text) implements WireMessage {}

    record Unregistered(int value) implements WireMessage {}

    private static final KryoVocabulary VOCABULARY = new KryoVocabulary() {
        @Override
        public int firstId() {
            return FIRST_ID;
        }

        @Override
        public List<Class<?>> classes() {
            return List.of(
                    Weather.class, Leaf.class, Nothing.class, Parcel.class, Numbers.class, Ask.class, Small.class);
        }
    };

    @BeforeAll
    static void start() {
        pekko = ActorKits.create();
        KryoRegistry registry = KryoRegistry.of(List.of(new CoreVocabulary(), VOCABULARY));
        serializer = new KryoSerializer(
                registry,
                new KryoSettings(MAX_MESSAGE_BYTES, MAX_MESSAGE_BYTES, MAX_DEPTH),
                () -> new ActorRefSerializer(ActorRefResolver.get(pekko.system())));
    }

    @AfterAll
    static void stop() {
        pekko.shutdownTestKit();
    }

    @Test
    void shouldCarryTheJobsForWhichASlotIsBusy() throws Exception {
        KryoSerializer standard = new KryoSerializer(
                KryoRegistry.standard(),
                new KryoSettings(MAX_MESSAGE_BYTES, MAX_MESSAGE_BYTES, MAX_DEPTH),
                () -> new ActorRefSerializer(ActorRefResolver.get(pekko.system())));
        SlotProtocol.Inspected answer = new SlotProtocol.Inspected(
                pekko.<SlotProtocol.ToSlot>createTestProbe().getRef(),
                new DeviceRecord.Present("a/w0", "", null),
                DeviceKind.ANY_GPU,
                List.of(new SlotProtocol.BusyFor(new RunId("sft-0001"), ReasonCode.GPU_BUSY.of(1, 2, 3, 4))));

        assertThat(standard.fromBinary(standard.toBinary(answer), standard.manifest(answer)))
                .isEqualTo(answer);
    }

    @Test
    void shouldBindEveryWireMessageToThisSerializer() throws Exception {
        var boundSerializer =
                SerializationExtension.get(Adapter.toClassic(pekko.system())).serializerFor(Unregistered.class);

        assertThat(boundSerializer).isInstanceOf(KryoSerializer.class);
        assertThat(boundSerializer.identifier()).isEqualTo(KryoSerializer.IDENTIFIER);
    }

    @Test
    void shouldRoundTripAnyCollectionTypePreservingContentAndOrder() throws Exception {
        List<Object> mixed = new ArrayList<>(Arrays.asList("a", null, 3L, 2.5, Weather.STORM));
        Parcel parcel = new Parcel(
                "größer 鋼",
                List.of(mixed, Collections.unmodifiableList(mixed).subList(1, 3), List.of(), List.of(1, 2)),
                new TreeMap<>(Map.of("z", List.of(1), "b", Map.of(), "m", 4)),
                Collections.synchronizedSet(new java.util.LinkedHashSet<>(List.of(9, 4, 7))),
                new Leaf(new WorkerId("node-1", 3), new LeafRange(16, 40)),
                Weather.FINE);

        Parcel decoded = (Parcel) roundTrip(parcel);

        assertThat(decoded).isEqualTo(parcel);
        assertThat(List.copyOf(decoded.map().keySet())).isEqualTo(List.of("b", "m", "z"));
        assertThat(List.copyOf(decoded.set())).isEqualTo(List.of(9, 4, 7));
        assertThatThrownBy(() -> decoded.list().remove(0)).isInstanceOf(UnsupportedOperationException.class);
    }

    @Test
    void shouldRoundTripArraysAndEmptyRecords() throws Exception {
        Numbers numbers = new Numbers(
                new int[] {1, -2, Integer.MIN_VALUE},
                new long[] {Long.MAX_VALUE, 0},
                new double[] {Double.NaN, -0.0, 1e300},
                new byte[] {1, 2},
                new boolean[] {true, false},
                -5);

        Numbers decoded = (Numbers) roundTrip(numbers);
        assertThat(decoded.ints()).isEqualTo(numbers.ints());
        assertThat(decoded.longs()).isEqualTo(numbers.longs());
        assertThat(decoded.doubles()).isEqualTo(numbers.doubles());
        assertThat(decoded.bytes()).isEqualTo(numbers.bytes());
        assertThat(decoded.flags()).isEqualTo(numbers.flags());
        assertThat(decoded.count()).isEqualTo(-5);
        assertThat(roundTrip(new Parcel(null, null, null, null, new Nothing(), null)))
                .isEqualTo(new Parcel(null, null, null, null, new Nothing(), null));
    }

    @Test
    void shouldResolveActorReferences() throws Exception {
        ActorRef<String> probe = pekko.<String>createTestProbe().getRef();

        Ask decoded = (Ask) roundTrip(new Ask(probe, Duration.ofMillis(7), Instant.ofEpochSecond(5, 6)));

        assertThat(decoded).isEqualTo(new Ask(probe, Duration.ofMillis(7), Instant.ofEpochSecond(5, 6)));
    }

    @Test
    void shouldKeepTheEncodingStable() throws Exception {
        // The bytes are the class id (506 + 2) as a varint, then the components in name order: count (3), a non-null
        // marker (1), the range (16 and 40) and text. The integers are zigzag-encoded. The last byte of the text has
        // its high bit set.
        String bytes = "fc03" + "06" + "01" + "20" + "50" + "61e2";

        assertThat(HexFormat.of().formatHex(serializer.toBinary(new Small(3, new LeafRange(16, 40), "ab"))))
                .isEqualTo(bytes);
        assertThat(serializer.fromBinary(HexFormat.of().parseHex(bytes), "k2"))
                .isEqualTo(new Small(3, new LeafRange(16, 40), "ab"));
    }

    @Test
    void shouldRefuseAnUnregisteredClassWhenWriting() {
        assertThatThrownBy(() -> serializer.toBinary(new Unregistered(1)))
                .isInstanceOf(WireRefusedException.class)
                .hasMessageContaining("UNKNOWN_CLASS")
                .hasMessageContaining(Unregistered.class.getName());
    }

    @Test
    void shouldRejectOversizedOrDeeplyNestedMessagesWhenWriting() {
        List<Object> nested = List.of();
        for (int i = 0; i < MAX_DEPTH + 5; i++) {
            nested = List.of(nested);
        }
        Parcel deep = new Parcel("", nested, null, null, null, null);
        Parcel large = new Parcel("x".repeat(MAX_MESSAGE_BYTES), null, null, null, null, null);

        assertThat(writeRejectionReason(deep)).isEqualTo(Reason.TOO_DEEP);
        assertThat(writeRejectionReason(large)).isEqualTo(Reason.TOO_LARGE);
    }

    @Test
    void shouldRejectAnUnknownManifestAndOversizedInput() {
        byte[] valid = serializer.toBinary(new Numbers(null, null, null, null, null, 0));

        assertThat(readRejectionReason(valid, "k1")).isEqualTo(Reason.UNKNOWN_MANIFEST);
        assertThat(readRejectionReason(new byte[MAX_MESSAGE_BYTES + 1], KryoSerializer.MANIFEST))
                .isEqualTo(Reason.TOO_LARGE);
    }

    @Test
    void shouldRefuseUnknownIdsAndClassesByName() {
        Output unknown = new Output(64);
        unknown.writeVarInt(9_999 + 2, true);
        Output named = new Output(64);
        named.writeVarInt(1, true);
        named.writeVarInt(0, true);
        named.writeString("javax.swing.JFrame");

        assertThat(readRejectionReason(unknown.toBytes())).isEqualTo(Reason.UNKNOWN_CLASS);
        assertThat(readRejectionReason(named.toBytes())).isEqualTo(Reason.UNKNOWN_CLASS);
    }

    @Test
    void shouldRejectAValueThatIsNotAMessage() {
        assertThat(readRejectionReason(serializer.toBinary("just text"))).isEqualTo(Reason.NOT_A_MESSAGE);
        assertThat(readRejectionReason(serializer.toBinary(List.of(1)))).isEqualTo(Reason.NOT_A_MESSAGE);
        assertThat(readRejectionReason(new byte[] {0})).isEqualTo(Reason.NOT_A_MESSAGE);
    }

    @Test
    void shouldRejectTruncatedInputAndTrailingBytes() {
        byte[] valid = serializer.toBinary(
                new Parcel("text 鋼", List.of(1, "b"), Map.of("k", 2.5), Set.of(3L), new Nothing(), Weather.STORM));

        for (int length = 0; length < valid.length; length++) {
            assertThat(readRejectionReason(Arrays.copyOf(valid, length))).isNotNull();
        }
        assertThat(readRejectionReason(Arrays.copyOf(valid, valid.length + 1))).isEqualTo(Reason.MALFORMED);
    }

    @Test
    void shouldRejectInvalidLengthsBeforeAllocating() {
        int declaredLength = 400_000_000;
        for (int id : new int[] {16, 17, 18, 20, 21, 22, 23, 24, 25}) {
            Output forged = new Output(64);
            forged.writeVarInt(id + 2, true);
            forged.writeVarInt(declaredLength, true);
            assertThat(allocatedBy(() -> readRejectionReason(forged.toBytes()))).isLessThan(1L << 20);
            assertThat(readRejectionReason(forged.toBytes())).isEqualTo(Reason.MALFORMED);
        }
        Output text = new Output(64);
        text.writeVarInt(1 + 2, true);
        text.writeVarIntFlag(true, declaredLength, true);
        assertThat(allocatedBy(() -> readRejectionReason(text.toBytes()))).isLessThan(1L << 20);
        assertThat(readRejectionReason(text.toBytes())).isEqualTo(Reason.MALFORMED);
    }

    @Test
    void shouldRefuseDeepInputWithoutExhaustingTheStack() {
        Output nested = new Output(MAX_MESSAGE_BYTES, MAX_MESSAGE_BYTES);
        for (int i = 0; i < 20_000; i++) {
            nested.writeVarInt(16 + 2, true);
            nested.writeVarInt(1, true);
        }
        nested.writeVarInt(0, true);

        assertThat(readRejectionReason(nested.toBytes())).isEqualTo(Reason.TOO_DEEP);
    }

    @Test
    void shouldNotCrashOrOverallocateOnMutatedBytes(Random random) throws Exception {
        byte[][] valid = {
            serializer.toBinary(new Parcel(
                    "text 鋼",
                    List.of(List.of(1, "b"), new int[] {1, 2}, new double[3]),
                    Map.of("k", 2.5, "l", Weather.STORM),
                    Set.of(3L),
                    new Leaf(new WorkerId("node", 1), new LeafRange(1, 2)),
                    Weather.FINE)),
            serializer.toBinary(
                    new Numbers(new int[9], new long[] {1, 2}, new double[4], new byte[] {7}, new boolean[] {true}, 1)),
            serializer.toBinary(new Ask(pekko.<String>createTestProbe().getRef(), Duration.ZERO, Instant.EPOCH)),
        };
        int rejectedCount = 0;
        int rounds = 30_000;
        long allocatedBefore = threadAllocatedBytes();
        for (int i = 0; i < rounds; i++) {
            byte[] mutated = mutate(valid[i % valid.length], random);
            try {
                serializer.fromBinary(mutated, KryoSerializer.MANIFEST);
            } catch (WireRefusedException e) {
                rejectedCount++;
            }
        }

        assertThat(rejectedCount).isGreaterThan(rounds / 2);
        // An exception and its stack trace take a few KiB. Trusting one corrupt length would allocate hundreds of MiB.
        assertThat((threadAllocatedBytes() - allocatedBefore) / rounds).isLessThan(256L << 10);
    }

    private static byte[] mutate(byte[] valid, Random random) {
        byte[] mutated = Arrays.copyOf(valid, random.nextInt(4) == 0 ? random.nextInt(valid.length) : valid.length);
        for (int i = random.nextInt(6); i >= 0 && mutated.length > 0; i--) {
            int index = random.nextInt(mutated.length);
            mutated[index] =
                    random.nextBoolean() ? (byte) random.nextInt() : (byte) (mutated[index] ^ 1 << random.nextInt(8));
        }
        return mutated;
    }

    private static Object roundTrip(Object message) throws Exception {
        return serializer.fromBinary(serializer.toBinary(message), serializer.manifest(message));
    }

    private static Reason writeRejectionReason(Object message) {
        Throwable thrown = catchThrowableOfType(WireRefusedException.class, () -> serializer.toBinary(message));
        return ((WireRefusedException) thrown).reason();
    }

    private static Reason readRejectionReason(byte[] bytes) {
        return readRejectionReason(bytes, KryoSerializer.MANIFEST);
    }

    private static Reason readRejectionReason(byte[] bytes, String manifest) {
        WireRefusedException thrown =
                catchThrowableOfType(WireRefusedException.class, () -> serializer.fromBinary(bytes, manifest));
        return thrown == null ? null : thrown.reason();
    }

    private static long allocatedBy(Runnable work) {
        long before = threadAllocatedBytes();
        work.run();
        return threadAllocatedBytes() - before;
    }

    private static long threadAllocatedBytes() {
        var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
        return threads.getCurrentThreadAllocatedBytes();
    }
}
