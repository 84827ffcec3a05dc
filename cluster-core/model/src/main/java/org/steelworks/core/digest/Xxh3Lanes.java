package org.steelworks.core.digest;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HexFormat;
import org.agrona.UnsafeApi;

/**
 * The eight XXH3 accumulators for inputs over 240 bytes, with the default secret and no seed (see doc/xxhash_spec.md in
 * xxHash). A block has 16 stripes and is followed by a scramble. The last 64 bytes form a final stripe.
 *
 * <p>The loops use local variables, which the JIT keeps in registers, and reads by address, which compile to single
 * instructions. A loop has only four lanes, because the JIT's code for eight is slower. Not thread-safe.
 */
final class Xxh3Lanes {
    static final int STRIPE = 64;
    static final int BLOCK = 16 * STRIPE;

    private static final boolean SWAP_BYTES = ByteOrder.nativeOrder() != ByteOrder.LITTLE_ENDIAN;
    private static final long PRIME32_1 = 0x9E3779B1L;
    private static final long PRIME32_2 = 0x85EBCA77L;
    private static final long PRIME32_3 = 0xC2B2AE3DL;
    private static final long PRIME64_1 = 0x9E3779B185EBCA87L;
    private static final long PRIME64_2 = 0xC2B2AE3D27D4EB4FL;
    private static final long PRIME64_3 = 0x165667B19E3779F9L;
    private static final long PRIME64_4 = 0x85EBCA77C2B2AE63L;
    private static final long PRIME64_5 = 0x27D4EB2F165667C5L;
    private static final long AVALANCHE = 0x165667919E3779F9L;
    private static final long[] INITIAL_LANES = {
        PRIME32_3, PRIME64_1, PRIME64_2, PRIME64_3, PRIME64_4, PRIME32_2, PRIME64_5, PRIME32_1
    };
    private static final ByteBuffer SECRET = ByteBuffer.wrap(
                    HexFormat.of()
                            .parseHex(
                                    "b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671fcb79e64eccc0e578825ad07dccff7221"
                                            + "b8084674f743248ee03590e6813a264c3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8a8"
                                            + "fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364eac5ac8334d3ebc3c581a0fffa1363eb17"
                                            + "0ddd51b7f0da49d316552629d4689e2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e"))
            .order(ByteOrder.LITTLE_ENDIAN);
    private static final int SCRAMBLE_OFFSET = SECRET.capacity() - STRIPE;
    private static final int LAST_STRIPE_OFFSET = SCRAMBLE_OFFSET - 7;
    private static final int MERGE_LOW_OFFSET = 11;
    private static final int MERGE_HIGH_OFFSET = SCRAMBLE_OFFSET - 11;
    /** The secret as longs. Each stripe of a block advances by eight bytes in the secret. */
    private static final long[] SECRET_WORDS = words();

    private final long[] lanes = INITIAL_LANES.clone();

    private static long[] words() {
        long[] words = new long[SECRET.capacity() / Long.BYTES];
        for (int i = 0; i < words.length; i++) {
            words[i] = SECRET.getLong(i * Long.BYTES);
        }
        return words;
    }

    /**
     * Accumulates whole blocks. The caller must check the bounds.
     *
     * @param base the array that {@code address} is relative to, or null for off-heap memory
     * @param address the address of the first byte
     */
    void accumulateBlocks(Object base, long address, int count) {
        long from = address;
        for (int block = 0; block < count; block++, from += BLOCK) {
            if (base == null) {
                accumulateFourLanes(from, 0);
                accumulateFourLanes(from, 4);
            } else {
                accumulateStripes(base, from, BLOCK / STRIPE);
            }
            for (int i = 0; i < lanes.length; i++) {
                lanes[i] = scramble(lanes[i], i);
            }
        }
    }

    private static long scramble(long lane, int laneIndex) {
        return (lane ^ lane >>> 47 ^ SECRET_WORDS[SCRAMBLE_OFFSET / Long.BYTES + laneIndex]) * PRIME32_1;
    }

    /** Accumulates the first {@code count} stripes of a block. Addressing is as in {@link #accumulateBlocks}. */
    void accumulateStripes(Object base, long address, int count) {
        accumulateFourLanes(base, address, count, 0);
        accumulateFourLanes(base, address, count, 4);
    }

    private void accumulateFourLanes(Object base, long address, int count, int first) {
        long b0 = lanes[first];
        long b1 = lanes[first + 1];
        long b2 = lanes[first + 2];
        long b3 = lanes[first + 3];
        long from = address + (long) first * Long.BYTES;
        for (int s = 0; s < count; s++, from += STRIPE) {
            long d0 = read(base, from);
            b1 += d0;
            b0 += multiplyHalves(d0 ^ SECRET_WORDS[s + first]);
            long d1 = read(base, from + 8);
            b0 += d1;
            b1 += multiplyHalves(d1 ^ SECRET_WORDS[s + first + 1]);
            long d2 = read(base, from + 16);
            b3 += d2;
            b2 += multiplyHalves(d2 ^ SECRET_WORDS[s + first + 2]);
            long d3 = read(base, from + 24);
            b2 += d3;
            b3 += multiplyHalves(d3 ^ SECRET_WORDS[s + first + 3]);
        }
        lanes[first] = b0;
        lanes[first + 1] = b1;
        lanes[first + 2] = b2;
        lanes[first + 3] = b3;
    }

    /**
     * Accumulates four lanes of one off-heap block. This hot path duplicates the loop, because an absolute address and a
     * constant count let the JIT omit checks.
     */
    private void accumulateFourLanes(long address, int first) {
        long b0 = lanes[first];
        long b1 = lanes[first + 1];
        long b2 = lanes[first + 2];
        long b3 = lanes[first + 3];
        long from = address + (long) first * Long.BYTES;
        for (int s = 0; s < BLOCK / STRIPE; s++, from += STRIPE) {
            long d0 = read(from);
            b1 += d0;
            b0 += multiplyHalves(d0 ^ SECRET_WORDS[s + first]);
            long d1 = read(from + 8);
            b0 += d1;
            b1 += multiplyHalves(d1 ^ SECRET_WORDS[s + first + 1]);
            long d2 = read(from + 16);
            b3 += d2;
            b2 += multiplyHalves(d2 ^ SECRET_WORDS[s + first + 2]);
            long d3 = read(from + 24);
            b2 += d3;
            b3 += multiplyHalves(d3 ^ SECRET_WORDS[s + first + 3]);
        }
        lanes[first] = b0;
        lanes[first + 1] = b1;
        lanes[first + 2] = b2;
        lanes[first + 3] = b3;
    }

    private static long read(Object base, long address) {
        return littleEndian(UnsafeApi.getLong(base, address));
    }

    private static long read(long address) {
        return littleEndian(UnsafeApi.getLong(address));
    }

    private static long littleEndian(long value) {
        return SWAP_BYTES ? Long.reverseBytes(value) : value;
    }

    private static long multiplyHalves(long keyed) {
        return (keyed & 0xFFFF_FFFFL) * (keyed >>> 32);
    }

    /**
     * Accumulates the input's last 64 bytes, which may overlap earlier stripes, and returns the digest. Do not use the
     * object afterwards.
     */
    Digest128 finish(Object base, long address, long length) {
        for (int i = 0; i < lanes.length; i++) {
            long data = read(base, address + (long) i * Long.BYTES);
            lanes[i ^ 1] += data;
            lanes[i] += multiplyHalves(data ^ SECRET.getLong(LAST_STRIPE_OFFSET + i * Long.BYTES));
        }
        long low = mergeLanes(lanes, MERGE_LOW_OFFSET, length * PRIME64_1);
        long high = mergeLanes(lanes, MERGE_HIGH_OFFSET, ~(length * PRIME64_2));
        return new Digest128(high, low);
    }

    private static long mergeLanes(long[] lanes, int secretOffset, long start) {
        long sum = start;
        for (int i = 0; i < lanes.length; i += 2) {
            long left = lanes[i] ^ SECRET.getLong(secretOffset + i * Long.BYTES);
            long right = lanes[i + 1] ^ SECRET.getLong(secretOffset + (i + 1) * Long.BYTES);
            // XOR the high and low halves of the unsigned 128-bit product.
            long upper = Math.multiplyHigh(left, right) + (left >> 63 & right) + (right >> 63 & left);
            sum += left * right ^ upper;
        }
        sum ^= sum >>> 37;
        sum *= AVALANCHE;
        return sum ^ sum >>> 32;
    }
}
