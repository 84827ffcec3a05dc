package org.steelworks.text.ngram;

import java.nio.charset.StandardCharsets;
import org.steelworks.text.bytes.LargeBytes;

/**
 * The header of a model from KenLM's {@code build_binary}. It starts with 56 bytes of magic text and 32 bytes of test
 * values. The parameters follow: order (byte at 0), probing multiplier (float at 4), model type (int at 8), a flag for
 * vocabulary strings (byte at 12) and version (int at 16). Last are the 64-bit n-gram counts, padded to a multiple of 8
 * bytes.
 *
 * @param multiplier the number of hash buckets per entry
 * @param kind how the n-grams are stored
 * @param hasVocabularyStrings whether the vocabulary strings are at the end of the file
 * @param counts the n-gram counts, indexed by length minus one
 * @param end the offset after the header
 */
record BinaryHeader(float multiplier, Kind kind, boolean hasVocabularyStrings, long[] counts, long end) {
    private static final String MAGIC = "mmap lm http://kheafield.com/code";
    private static final String VERSION = MAGIC + " format version 5\n";
    private static final int TEST_VALUES_OFFSET = 56;
    private static final int PARAMETERS_OFFSET = 88;
    private static final int COUNTS_OFFSET = 108;

    /** The test values after the magic text: floats 0, 1 and -0.5, word indices 1 and -1, padding, and a 64-bit 1. */
    private static final int[] TEST_VALUES = {0, 0x3F800000, 0xBF000000, 1, -1, 0, 1, 0};

    /** The storage formats, in the order of their codes in the file. */
    enum Kind {
        PROBING(0),
        REST_PROBING(0),
        TRIE(1),
        QUANTIZED_TRIE(1),
        ARRAY_TRIE(1),
        QUANTIZED_ARRAY_TRIE(1);

        private final int version;

        Kind(int version) {
            this.version = version;
        }

        boolean isProbing() {
            return this == PROBING || this == REST_PROBING;
        }

        boolean isQuantized() {
            return this == QUANTIZED_TRIE || this == QUANTIZED_ARRAY_TRIE;
        }

        boolean hasArrayPointers() {
            return this == ARRAY_TRIE || this == QUANTIZED_ARRAY_TRIE;
        }
    }

    /** Whether the file is a binary model of KenLM, of whatever version. */
    static boolean hasMagic(LargeBytes file) {
        return matches(file, MAGIC);
    }

    private static boolean matches(LargeBytes file, String text) {
        byte[] expected = text.getBytes(StandardCharsets.US_ASCII);
        if (file.size() < expected.length) {
            return false;
        }
        for (int i = 0; i < expected.length; i++) {
            if (file.getByte(i) != expected[i]) {
                return false;
            }
        }
        return true;
    }

    /** @param file a file for which {@link #hasMagic} is true */
    static BinaryHeader read(LargeBytes file) throws InvalidLanguageModel {
        if (matches(file, MAGIC + " incomplete")) {
            throw new InvalidLanguageModel("its build was interrupted; run build_binary again");
        }
        if (!matches(file, VERSION) || file.size() < COUNTS_OFFSET) {
            throw new InvalidLanguageModel("it is of another version of KenLM's binary format than 5; run a recent"
                    + " build_binary on the ARPA file");
        }
        for (int i = 0; i < TEST_VALUES.length; i++) {
            if (file.getInt(TEST_VALUES_OFFSET + 4 * i) != TEST_VALUES[i]) {
                throw new InvalidLanguageModel("it was built on a machine with another representation of numbers; run"
                        + " build_binary on a machine with little-endian 64-bit numbers");
            }
        }
        int order = file.getByte(PARAMETERS_OFFSET) & 0xFF;
        float multiplier = file.getFloat(PARAMETERS_OFFSET + 4);
        int kind = file.getInt(PARAMETERS_OFFSET + 8);
        int version = file.getInt(PARAMETERS_OFFSET + 16);
        if (kind < 0 || kind >= Kind.values().length || version != Kind.values()[kind].version) {
            throw new InvalidLanguageModel("it stores n-grams in a way (kind " + kind + ", version " + version
                    + ") that is not known; run build_binary on the ARPA file, as \"build_binary trie\" or probing");
        }
        if (order < 2 || !(multiplier >= 1) || file.size() < COUNTS_OFFSET + 8L * order) {
            throw new InvalidLanguageModel("it is damaged: order " + order + ", table size factor " + multiplier);
        }
        long[] counts = new long[order];
        for (int i = 0; i < order; i++) {
            counts[i] = file.getLong(COUNTS_OFFSET + 8L * i);
            // Every n-gram takes more than one bit.
            if (counts[i] < 0 || counts[i] / 8 > file.size()) {
                throw new InvalidLanguageModel("it is damaged: it claims " + counts[i] + " n-grams of length " + (i + 1)
                        + " in " + file.size() + " bytes");
            }
        }
        if (counts[0] >= Integer.MAX_VALUE) {
            throw new InvalidLanguageModel(
                    "it has " + counts[0] + " words; fewer than " + Integer.MAX_VALUE + " are supported");
        }
        return new BinaryHeader(
                multiplier,
                Kind.values()[kind],
                file.getByte(PARAMETERS_OFFSET + 12) != 0,
                counts,
                COUNTS_OFFSET + 8L * order + 7 & ~7L);
    }
}
