package org.steelworks.text.fasttext;

/**
 * The training hyperparameters that affect prediction.
 *
 * @param dimension the embedding dimension
 * @param wordNgrams the maximum word n-gram length. 0 and 1 disable word n-grams
 * @param buckets the number of hash buckets that n-grams share
 * @param minCharNgram the minimum character n-gram length
 * @param maxCharNgram the maximum character n-gram length, or 0 to disable them
 */
record ModelSettings(int dimension, int wordNgrams, Loss loss, int buckets, int minCharNgram, int maxCharNgram) {
    private static final int MAGIC = 793712314;
    private static final int MAX_VERSION = 12;
    /** Supervised models of this format version have no character n-grams, regardless of their header. */
    private static final int VERSION_WITHOUT_SUBWORDS = 11;

    private static final int SUPERVISED = 3;
    /** Far above any practical value. The limit keeps prediction time linear in the text length. */
    private static final int MAX_NGRAM = 100;

    /** The training loss. The order matches the file's codes, which start at 1. */
    enum Loss {
        HIERARCHICAL_SOFTMAX,
        NEGATIVE_SAMPLING,
        SOFTMAX,
        ONE_VS_ALL
    }

    static ModelSettings read(FileCursor file) throws InvalidFastTextModel {
        if (file.remaining() < 2 * Integer.BYTES || file.int32() != MAGIC) {
            throw new InvalidFastTextModel(
                    "it is not a fastText model: it does not begin as .bin and .ftz files do; if it is "
                            + "compressed, unpack it");
        }
        int version = file.int32();
        if (version < 1 || version > MAX_VERSION) {
            throw new InvalidFastTextModel("it is of version " + version
                    + " of fastText's format; known are versions up" + " to " + MAX_VERSION);
        }
        int dimension = file.int32();
        file.int32(); // context window
        file.int32(); // epochs
        file.int32(); // minimum word count
        file.int32(); // negatives sampled
        int wordNgrams = file.int32();
        int loss = file.int32();
        int model = file.int32();
        int buckets = file.int32();
        int minCharNgram = file.int32();
        int maxCharNgram = version == VERSION_WITHOUT_SUBWORDS ? skipped(file) : file.int32();
        file.int32(); // learning rate update interval
        file.int64(); // sampling threshold
        if (model != SUPERVISED) {
            throw new InvalidFastTextModel("it has no labels, since it was trained for word vectors; name a supervised"
                    + " model, such as lid.176.bin");
        }
        if (loss < 1 || loss > Loss.values().length) {
            throw InvalidFastTextModel.damaged("its loss has number " + loss);
        }
        if (dimension < 1 || buckets < 0 || minCharNgram < 0) {
            throw InvalidFastTextModel.damaged(
                    "dimension " + dimension + ", " + buckets + " buckets, shortest n-gram " + minCharNgram);
        }
        if (wordNgrams > MAX_NGRAM || maxCharNgram > MAX_NGRAM) {
            throw new InvalidFastTextModel("its n-grams have up to " + wordNgrams + " words and " + maxCharNgram
                    + " characters; at most " + MAX_NGRAM + " of each are supported");
        }
        ModelSettings settings = new ModelSettings(
                dimension, wordNgrams, Loss.values()[loss - 1], buckets, minCharNgram, Math.max(0, maxCharNgram));
        if (buckets == 0 && settings.hasNGrams()) {
            throw InvalidFastTextModel.damaged("it has n-grams and no bucket for them");
        }
        return settings;
    }

    private static int skipped(FileCursor file) throws InvalidFastTextModel {
        file.int32();
        return 0;
    }

    /** Whether the model uses word or character n-grams. */
    boolean hasNGrams() {
        return wordNgrams > 1 || (maxCharNgram > 0 && minCharNgram <= maxCharNgram);
    }
}
