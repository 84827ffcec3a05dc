package org.steelworks.data.clean.dedup;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Arrays;
import org.steelworks.data.clean.Deduplicator;
import org.steelworks.data.clean.MatchCriterion;
import org.steelworks.data.clean.WordSplitter;

/**
 * Drops documents that share a band of MinHash values (Broder 1997) with an earlier one. A text shorter than a shingle
 * is treated as one shingle, whereas Data-Juicer fails on it.
 *
 * @param tokenization {@code space}, {@code punctuation}, {@code character}, or {@link #SENTENCEPIECE}
 * @param tokenizer the tokenizer for {@link #SENTENCEPIECE}, otherwise null
 * @param window the number of tokens per shingle, at least 1
 */
public record MinHashDeduplicator(
        String tokenization, WordSplitter tokenizer, int window, TextNormalizer normalizer, MinHashBands bands)
        implements Deduplicator {
    public static final String NAME = "document_minhash_deduplicator";

    /** Tokens are the pieces of a SentencePiece model. */
    public static final String SENTENCEPIECE = "sentencepiece";

    public MinHashDeduplicator {
        if (tokenization.equals(SENTENCEPIECE) != (tokenizer != null)) {
            throw new IllegalArgumentException(
                    "tokenization " + SENTENCEPIECE + " and a model belong together; name both or" + " neither");
        }
        if (tokenizer == null) {
            Shingles.Tokenization.of(tokenization);
        }
        if (window < 1) {
            throw new IllegalArgumentException(
                    "window_size " + window + " is below 1: a shingle has at least one token");
        }
    }

    /** Creates a deduplicator that needs no tokenizer model. */
    public MinHashDeduplicator(String tokenization, int window, TextNormalizer normalizer, MinHashBands bands) {
        this(tokenization, null, window, normalizer, bands);
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public int signatureLongs(long firstLong) {
        return 2 * bands.bandCount();
    }

    @Override
    public long[] signature(String text) {
        String normalized = normalizer.normalize(text);
        MinHashAccumulator accumulator = new MinHashAccumulator(bands);
        Shingles shingles = tokenizer == null
                ? Shingles.of(normalized, Shingles.Tokenization.of(tokenization))
                : Shingles.of(normalized, tokenizer);
        shingles.forEach(window, accumulator);
        if (accumulator.shingles == 0) {
            shingles.emitWholeText(accumulator);
        }
        return accumulator.signature();
    }

    @Override
    public MatchCriterion similarity() {
        return new MatchCriterion.AnyPairEqual();
    }

    /** Tracks the minimum hash under each permutation. */
    private static final class MinHashAccumulator implements Shingles.Sink {
        private final MessageDigest sha1 = Digests.sha1();
        private final MinHashBands bands;
        private final long[] minHashes;
        private int shingles;

        MinHashAccumulator(MinHashBands bands) {
            this.bands = bands;
            minHashes = new long[bands.permutations()];
            Arrays.fill(minHashes, Long.MAX_VALUE);
        }

        @Override
        public void accept(byte[] utf8, int from, int to) {
            sha1.update(utf8, from, to - from);
            long hash = Integer.toUnsignedLong(
                    Integer.reverseBytes(ByteBuffer.wrap(sha1.digest()).getInt()));
            for (int i = 0; i < minHashes.length; i++) {
                minHashes[i] = Math.min(minHashes[i], bands.permuted(i, hash));
            }
            shingles++;
        }

        long[] signature() {
            long[] signature = new long[2 * bands.bandCount()];
            MessageDigest md5 = Digests.md5();
            ByteBuffer band = ByteBuffer.allocate(Integer.BYTES * bands.rowsPerBand());
            for (int b = 0; b < bands.bandCount(); b++) {
                band.clear();
                for (int row = 0; row < bands.rowsPerBand(); row++) {
                    band.putInt((int) minHashes[b * bands.rowsPerBand() + row]);
                }
                System.arraycopy(Digests.longs(md5.digest(band.array())), 0, signature, 2 * b, 2);
            }
            return signature;
        }
    }
}
