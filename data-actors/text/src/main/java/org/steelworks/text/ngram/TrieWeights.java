package org.steelworks.text.ngram;

import org.steelworks.text.bytes.LargeBytes;

/**
 * Decodes the probabilities and back-off weights of a KenLM trie. An unquantized entry has the probability's float
 * without its sign bit (31 bits), then the back-off weight (32 bits).
 *
 * <p>A quantized entry has a back-off table index, then a probability table index, with separate tables per order. The
 * tables follow an 8-byte header with one byte each for the version (2), the probability bits and the back-off bits.
 */
final class TrieWeights {
    private static final int VERSION = 2;
    private static final int HEADER_BYTES = 8;
    private static final int MAX_BITS = 25;
    private static final int SIGN = 1 << 31;

    private final LargeBytes bytes;
    private final boolean quantized;
    private final long start;
    private final int order;
    private final int probabilityBits;
    private final int backoffBits;

    TrieWeights(LargeBytes bytes, long start, BinaryHeader header) throws InvalidLanguageModel {
        this.bytes = bytes;
        this.start = start;
        this.order = header.counts().length;
        quantized = header.kind().isQuantized();
        if (quantized) {
            if (start + HEADER_BYTES > bytes.size() || bytes.getByte(start) != VERSION) {
                throw new InvalidLanguageModel("its quantization is not of version " + VERSION
                        + "; run a recent build_binary on the ARPA file");
            }
            probabilityBits = bytes.getByte(start + 1);
            backoffBits = bytes.getByte(start + 2);
            if (Math.min(probabilityBits, backoffBits) < 1 || Math.max(probabilityBits, backoffBits) > MAX_BITS) {
                throw new InvalidLanguageModel("it is damaged: its numbers are quantized to " + probabilityBits
                        + " and " + backoffBits + " bits");
            }
        } else {
            probabilityBits = 31;
            backoffBits = 32;
        }
    }

    /** The size of the quantization tables, in bytes. */
    long tableBytes() {
        return quantized ? HEADER_BYTES + (order - 2) * tableBytesPerOrder() + (Float.BYTES << probabilityBits) : 0;
    }

    private long tableBytesPerOrder() {
        return ((long) Float.BYTES << probabilityBits) + ((long) Float.BYTES << backoffBits);
    }

    /** The number of bits in one n-gram's weights. */
    int bits(boolean isHighestOrder) {
        return isHighestOrder ? probabilityBits : probabilityBits + backoffBits;
    }

    /** Reads the weights of an n-gram of {@code length} words, at bit offset {@code bit} from {@code base}. */
    void readMiddle(int length, long base, long bit, NGramTables.Match match) {
        if (quantized) {
            long probabilities = start + HEADER_BYTES + (length - 2) * tableBytesPerOrder();
            long backoffs = probabilities + ((long) Float.BYTES << probabilityBits);
            match.backoff = bytes.getFloat(backoffs + Float.BYTES * PackedBits.read(bytes, base, bit, backoffBits));
            match.logProb = quantizedProbability(probabilities, base, bit + backoffBits);
        } else {
            match.logProb = plainProbability(base, bit);
            match.backoff = Float.intBitsToFloat((int) PackedBits.read(bytes, base, bit + 31, 32));
        }
    }

    /** Reads the probability of a highest-order n-gram. */
    void readLongest(long base, long bit, NGramTables.Match match) {
        match.logProb = quantized
                ? quantizedProbability(start + HEADER_BYTES + (order - 2) * tableBytesPerOrder(), base, bit)
                : plainProbability(base, bit);
    }

    private float quantizedProbability(long table, long base, long bit) {
        return bytes.getFloat(table + Float.BYTES * PackedBits.read(bytes, base, bit, probabilityBits));
    }

    private float plainProbability(long base, long bit) {
        return Float.intBitsToFloat((int) PackedBits.read(bytes, base, bit, 31) | SIGN);
    }
}
