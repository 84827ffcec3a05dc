package org.steelworks.core.frame;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Random;
import java.util.zip.CRC32C;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.testkit.InterruptAfter;
import org.steelworks.core.testkit.SeedExtension;

@InterruptAfter(60)
@ExtendWith(SeedExtension.class)
class FrameCodecTest {
    private static final FrameKey KEY =
            FrameKey.gradient(0xF123456789ABCDEFL, 7, 123_456_789_012L, 2, 41, new LeafTree.Node(4, 3));
    private static final int TOTAL_LENGTH = 1000;
    private static final long OFFSET = 640;
    private static final byte[] CHUNK = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13};

    /**
     * The expected frame in hex, encoded by an independent program from the documented layout, with a bitwise CRC32C.
     */
    private static final String GOLDEN =
            "4800010049530400ee008af903000000efcdab89674523f10700000000000000141a99be1c000000"
                    + "e80300000000000080020000000000000d0000000200000029000000" + "0400000003000000ffffffff"
                    + "0102030405060708090a0b0c0d";

    private final FrameDecoder decoder = new FrameDecoder();

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldEncodeTheDocumentedLayout(boolean direct) {
        int offset = 24;
        ByteBuffer bytes = direct ? ByteBuffer.allocateDirect(200) : ByteBuffer.allocate(200);
        UnsafeBuffer buffer = new UnsafeBuffer(bytes, 8, 180);
        buffer.putBytes(offset + FrameEncoder.HEADER_LENGTH, CHUNK);

        new FrameEncoder().encode(buffer, offset, KEY, TOTAL_LENGTH, OFFSET, CHUNK.length);

        byte[] written = new byte[FrameEncoder.HEADER_LENGTH + CHUNK.length];
        buffer.getBytes(offset, written);
        assertThat(HexFormat.of().formatHex(written)).isEqualTo(GOLDEN);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldDecodeTheDocumentedLayout(boolean direct) {
        byte[] golden = HexFormat.of().parseHex(GOLDEN);
        ByteBuffer bytes = direct ? ByteBuffer.allocateDirect(200) : ByteBuffer.allocate(200);
        UnsafeBuffer buffer = new UnsafeBuffer(bytes, 16, 150);
        buffer.putBytes(8, golden);

        assertThat(decoder.decode(buffer, 8, golden.length)).isEqualTo(FrameRejection.NONE);
        assertThat(decoder.key()).isEqualTo(KEY);
        assertThat(decoder.totalLength()).isEqualTo(TOTAL_LENGTH);
        assertThat(decoder.payloadOffset()).isEqualTo(OFFSET);
        assertThat(decoder.chunkLength()).isEqualTo(CHUNK.length);
    }

    @ParameterizedTest
    @EnumSource
    void shouldRoundTripEveryFrameKind(FrameKind kind) {
        FrameKey key = new FrameKey(kind, -1, 0, Long.MAX_VALUE, FrameKey.NONE, 1, 2, 3, 4);
        int length = kind == FrameKind.SHARED ? 0 : 1;
        UnsafeBuffer buffer = new UnsafeBuffer(new byte[FrameEncoder.HEADER_LENGTH + length]);
        new FrameEncoder().encode(buffer, 0, key, length, 0, length);

        assertThat(decoder.decode(buffer, 0, buffer.capacity())).isEqualTo(FrameRejection.NONE);
        assertThat(decoder.key()).isEqualTo(key);
    }

    @Test
    void shouldReportTheRejectionReason() {
        assertThat(decode(new byte[79])).isEqualTo(FrameRejection.SHORT);
        assertThat(decode(new byte[80])).isEqualTo(FrameRejection.FOREIGN);
        assertThat(decode(goldenWithByte(2, 2))).isEqualTo(FrameRejection.FOREIGN);
        assertThat(decode(goldenWithByte(6, 1))).isEqualTo(FrameRejection.VERSION);
        assertThat(decode(goldenWithByte(0, 80))).isEqualTo(FrameRejection.VERSION);
        assertThat(decode(goldenWithByte(8, 0))).isEqualTo(FrameRejection.CHECKSUM);
        assertThat(decode(goldenWithByte(24, 8))).isEqualTo(FrameRejection.CHECKSUM);
        assertThat(decode(goldenWithByte(90, 0))).isEqualTo(FrameRejection.CHECKSUM);
    }

    @Test
    void shouldRejectInvalidLengthsAndKindsDespiteAValidChecksum() {
        assertThat(decodeForged(12, (byte) 0)).isEqualTo(FrameRejection.KIND);
        assertThat(decodeForged(12, (byte) 12)).isEqualTo(FrameRejection.KIND);
        assertThat(decodeForged(12, (byte) 255)).isEqualTo(FrameRejection.KIND);
        assertThat(decodeWithLengths(TOTAL_LENGTH, 988, 13)).isEqualTo(FrameRejection.BOUNDS);
        assertThat(decodeWithLengths(TOTAL_LENGTH, -1, 13)).isEqualTo(FrameRejection.BOUNDS);
        assertThat(decodeWithLengths(TOTAL_LENGTH, 0, 12)).isEqualTo(FrameRejection.BOUNDS);
        assertThat(decodeWithLengths(TOTAL_LENGTH, 0, -13)).isEqualTo(FrameRejection.BOUNDS);
        assertThat(decodeWithLengths(-1, 0, 13)).isEqualTo(FrameRejection.BOUNDS);
        assertThat(decodeWithLengths(Long.MIN_VALUE, 0, 13)).isEqualTo(FrameRejection.BOUNDS);
        assertThat(decodeWithLengths(Long.MAX_VALUE, Long.MAX_VALUE - 13, 13)).isEqualTo(FrameRejection.BOUNDS);
        assertThat(decodeWithLengths(TOTAL_LENGTH, 987, 13)).isEqualTo(FrameRejection.NONE);
    }

    /** A receiver allocates a control message's full length at its first chunk, so that length must be bounded. */
    @Test
    void shouldRejectOversizedControlMessages() {
        FrameKey report = FrameKey.prepared(1, 2, 3, 0);
        FrameKey request = FrameKey.missing(1, 2, 3, 0, 1);
        int entries = 65_534;

        assertThat(decodeWithTotalLength(report, entries * (28 + 17 + 16 + 8 + 8)))
                .isEqualTo(FrameRejection.NONE);
        assertThat(decodeWithTotalLength(report, Integer.MAX_VALUE)).isEqualTo(FrameRejection.BOUNDS);
        assertThat(decodeWithTotalLength(request, entries * 45)).isEqualTo(FrameRejection.NONE);
        assertThat(decodeWithTotalLength(request, Integer.MAX_VALUE)).isEqualTo(FrameRejection.BOUNDS);
        assertThat(decodeWithTotalLength(KEY, Integer.MAX_VALUE)).isEqualTo(FrameRejection.NONE);
    }

    private FrameRejection decodeWithTotalLength(FrameKey key, int total) {
        UnsafeBuffer buffer = new UnsafeBuffer(new byte[FrameEncoder.HEADER_LENGTH + 1]);
        new FrameEncoder().encode(buffer, 0, key, total, 0, 1);
        return decoder.decode(buffer, 0, buffer.capacity());
    }

    @Test
    void shouldDistinguishLocationsFromData() {
        ByteBuffer location = new LocationFrame(4242, 987654321, 7, 4160, 3).encode();
        UnsafeBuffer buffer = new UnsafeBuffer(new byte[FrameEncoder.HEADER_LENGTH + LocationFrame.LENGTH]);
        buffer.putBytes(FrameEncoder.HEADER_LENGTH, location, 0, LocationFrame.LENGTH);
        new FrameEncoder().encodeLocation(buffer, 0, KEY, TOTAL_LENGTH);

        assertThat(decoder.decode(buffer, 0, buffer.capacity())).isEqualTo(FrameRejection.NONE);
        assertThat(decoder.isLocation()).isTrue();
        assertThat(decoder.key()).isEqualTo(KEY);
        assertThat(decoder.totalLength()).isEqualTo(TOTAL_LENGTH);

        byte[] golden = HexFormat.of().parseHex(GOLDEN);
        assertThat(decode(golden)).isEqualTo(FrameRejection.NONE);
        assertThat(decoder.isLocation()).isFalse();
        assertThat(decodeForged(13, (byte) 1))
                .as("a location payload of 13 bytes")
                .isEqualTo(FrameRejection.BOUNDS);
        assertThat(decodeForged(13, (byte) 2)).isEqualTo(FrameRejection.KIND);
        assertThat(decodeForged(13, (byte) 255)).isEqualTo(FrameRejection.KIND);
    }

    @Test
    void shouldAllowAnEmptyChunkOnlyForAnEmptyItem() {
        UnsafeBuffer buffer = new UnsafeBuffer(new byte[FrameEncoder.HEADER_LENGTH]);
        new FrameEncoder().encode(buffer, 0, KEY, 0, 0, 0);
        assertThat(decoder.decode(buffer, 0, buffer.capacity())).isEqualTo(FrameRejection.NONE);

        new FrameEncoder().encode(buffer, 0, KEY, 5, 2, 0);
        assertThat(decoder.decode(buffer, 0, buffer.capacity())).isEqualTo(FrameRejection.BOUNDS);
    }

    @Test
    void shouldRefuseEveryFrameWithAFlippedBit() {
        byte[] golden = HexFormat.of().parseHex(GOLDEN);
        for (int bit = 0; bit < golden.length * 8; bit++) {
            byte[] flipped = golden.clone();
            flipped[bit / 8] ^= (byte) (1 << bit % 8);
            assertThat(decode(flipped)).as("bit %d", bit).isNotEqualTo(FrameRejection.NONE);
        }
    }

    @Test
    void shouldRejectRandomBytesWithoutThrowing(Random random) {
        byte[] golden = HexFormat.of().parseHex(GOLDEN);
        for (int i = 0; i < 50_000; i++) {
            byte[] bytes = new byte[random.nextInt(200)];
            random.nextBytes(bytes);
            int validPrefixLength = random.nextInt(golden.length);
            System.arraycopy(golden, 0, bytes, 0, Math.min(validPrefixLength, bytes.length));
            assertThat(decode(bytes)).isNotEqualTo(FrameRejection.NONE);
        }
    }

    private FrameRejection decode(byte[] bytes) {
        return decoder.decode(new UnsafeBuffer(bytes), 0, bytes.length);
    }

    private static byte[] goldenWithByte(int offset, int value) {
        byte[] golden = HexFormat.of().parseHex(GOLDEN);
        golden[offset] = (byte) value;
        return golden;
    }

    /**
     * Changes a byte and corrects the checksum, as an attacker could, so that only field validation can reject the
     * frame.
     */
    private FrameRejection decodeForged(int offset, byte value) {
        byte[] frame = goldenWithByte(offset, value);
        return decode(withValidChecksum(frame));
    }

    private FrameRejection decodeWithLengths(long total, long offset, int chunk) {
        byte[] frame = HexFormat.of().parseHex(GOLDEN);
        UnsafeBuffer buffer = new UnsafeBuffer(frame);
        buffer.putLong(40, total, ByteOrder.LITTLE_ENDIAN);
        buffer.putLong(48, offset, ByteOrder.LITTLE_ENDIAN);
        buffer.putInt(56, chunk, ByteOrder.LITTLE_ENDIAN);
        return decode(withValidChecksum(frame));
    }

    private static byte[] withValidChecksum(byte[] frame) {
        CRC32C crc = new CRC32C();
        crc.update(frame, 0, 8);
        crc.update(frame, 12, frame.length - 12);
        new UnsafeBuffer(frame).putInt(8, (int) crc.getValue(), ByteOrder.LITTLE_ENDIAN);
        return Arrays.copyOf(frame, frame.length);
    }
}
