package org.steelworks.data.clean.dedup;

import java.nio.ByteBuffer;
import java.security.DigestException;
import java.security.MessageDigest;
import org.apache.commons.codec.digest.DigestUtils;
import org.steelworks.data.clean.Deduplicator;
import org.steelworks.data.clean.MatchCriterion;

/**
 * Drops documents whose SimHash (Charikar 2002) is near that of an earlier one. Each bit is a majority vote over the
 * first eight bytes of the shingles' MD5 digests. A text shorter than a shingle hashes to 0.
 *
 * @param tokenization {@code space}, {@code punctuation} or {@code character}
 * @param window the number of tokens per shingle, at least 1
 * @param includeLastShingle whether to include the last shingle, as Data-Juicer has since April 2025
 * @param near the Hamming distance criterion
 */
public record SimHashDeduplicator(
        String tokenization,
        int window,
        boolean includeLastShingle,
        TextNormalizer normalizer,
        MatchCriterion.WithinHammingDistance near)
        implements Deduplicator {
    public static final String NAME = "document_simhash_deduplicator";

    public SimHashDeduplicator {
        Shingles.Tokenization.of(tokenization);
        if (window < 1) {
            throw new IllegalArgumentException(
                    "window_size " + window + " is below 1: a shingle has at least one token");
        }
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public int signatureLongs(long firstLong) {
        return 1;
    }

    @Override
    public long[] signature(String text) {
        Counter counter = new Counter();
        Shingles shingles = Shingles.of(normalizer.normalize(text), Shingles.Tokenization.of(tokenization));
        if (includeLastShingle) {
            shingles.forEach(window, counter);
        } else {
            shingles.forEachButLast(window, counter);
        }
        return new long[] {counter.hash()};
    }

    @Override
    public MatchCriterion similarity() {
        return near;
    }

    /** Counts how often each hash bit is set. */
    private static final class Counter implements Shingles.Sink {
        private final MessageDigest md5 = DigestUtils.getMd5Digest();
        private final ByteBuffer digest = ByteBuffer.allocate(md5.getDigestLength());
        /** Bit-sliced counters: element k holds binary digit k of all 64 counts. */
        private final long[] digits = new long[Integer.SIZE];

        private int shingles;

        @Override
        public void accept(byte[] utf8, int from, int to) {
            md5.update(utf8, from, to - from);
            try {
                md5.digest(digest.array(), 0, digest.capacity());
            } catch (DigestException e) {
                throw new IllegalStateException(e);
            }
            long carry = digest.getLong(0);
            for (int k = 0; carry != 0; k++) {
                long sum = digits[k] ^ carry;
                carry &= digits[k];
                digits[k] = sum;
            }
            shingles++;
        }

        long hash() {
            long hash = 0;
            for (int bit = 0; bit < Long.SIZE; bit++) {
                long onesCount = 0;
                for (int k = 0; k < digits.length; k++) {
                    onesCount |= (digits[k] >>> bit & 1) << k;
                }
                hash |= (2 * onesCount > shingles ? 1L : 0L) << bit;
            }
            return hash;
        }
    }
}
