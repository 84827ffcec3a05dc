package org.steelworks.core.digest;

import com.dynatrace.hash4j.hashing.HashValue128;
import com.dynatrace.hash4j.hashing.Hashing;
import java.nio.ByteBuffer;
import org.agrona.BufferUtil;
import org.agrona.UnsafeApi;

/**
 * An incremental 128-bit XXH3 hash. The result does not depend on how the input is split. {@link Xxh3Lanes} hashes long
 * inputs in place, faster than hash4j does. Not thread-safe.
 */
public final class DigestStream {
    /** XXH3 uses different algorithms for inputs up to this many bytes. */
    private static final int MAX_SHORT_INPUT = 240;

    private static final long ARRAY_BASE = UnsafeApi.arrayBaseOffset(byte[].class);

    private final Xxh3Lanes lanes = new Xxh3Lanes();
    /** Input that has not been hashed yet, from index 0. For a long input, this is between one byte and one block. */
    private final byte[] pending = new byte[Xxh3Lanes.BLOCK];
    /** The most recently hashed stripe. */
    private final byte[] previousStripe = new byte[Xxh3Lanes.STRIPE];

    private int filled;
    private long length;
    private Digest128 result;

    /** Adds the buffer's remaining bytes, without changing its position. */
    public DigestStream put(ByteBuffer bytes) {
        if (result != null) {
            throw new IllegalStateException("the digest was already computed");
        }
        int offset = bytes.position();
        int end = bytes.limit();
        length += end - offset;
        if (filled > 0 || end - offset <= pending.length) {
            int count = Math.min(pending.length - filled, end - offset);
            bytes.get(offset, pending, filled, count);
            filled += count;
            offset += count;
            if (offset == end) {
                return this;
            }
            lanes.accumulateBlocks(pending, ARRAY_BASE, 1);
            System.arraycopy(pending, pending.length - previousStripe.length, previousStripe, 0, previousStripe.length);
        }
        // Hold back at least one byte, because XXH3 treats the final block differently.
        int blocks = (end - offset - 1) / Xxh3Lanes.BLOCK;
        if (blocks > 0) {
            Object base = bytes.isDirect() ? null : BufferUtil.array(bytes);
            long address = bytes.isDirect() ? BufferUtil.address(bytes) : ARRAY_BASE + BufferUtil.arrayOffset(bytes);
            lanes.accumulateBlocks(base, address + offset, blocks);
            bytes.get(offset + blocks * Xxh3Lanes.BLOCK - previousStripe.length, previousStripe);
            offset += blocks * Xxh3Lanes.BLOCK;
        }
        filled = end - offset;
        bytes.get(offset, pending, 0, filled);
        return this;
    }

    /** Finishes the hash. No input may be added afterwards. */
    public Digest128 digest() {
        if (result == null) {
            result = finish();
        }
        return result;
    }

    private Digest128 finish() {
        if (length <= MAX_SHORT_INPUT) {
            HashValue128 value = Hashing.xxh3_128().hashBytesTo128Bits(pending, 0, filled);
            return new Digest128(value.getMostSignificantBits(), value.getLeastSignificantBits());
        }
        lanes.accumulateStripes(pending, ARRAY_BASE, (filled - 1) / Xxh3Lanes.STRIPE);
        byte[] last = new byte[Xxh3Lanes.STRIPE];
        int fromPending = Math.min(filled, last.length);
        System.arraycopy(previousStripe, fromPending, last, 0, last.length - fromPending);
        System.arraycopy(pending, filled - fromPending, last, last.length - fromPending, fromPending);
        return lanes.finish(last, ARRAY_BASE, length);
    }
}
