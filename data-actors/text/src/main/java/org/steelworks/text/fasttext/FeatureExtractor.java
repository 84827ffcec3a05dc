package org.steelworks.text.fasttext;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.IntConsumer;

/**
 * Maps a line of text to the embedding rows of its words, character n-grams and word n-grams. Words are separated by
 * ASCII whitespace or zero bytes. The end of the line adds the word {@code </s>}, and that word in the text also ends
 * the line. Not thread-safe.
 */
final class FeatureExtractor {
    private static final byte[] END = "</s>".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] LABEL = "__label__".getBytes(StandardCharsets.US_ASCII);
    private static final long WORD_NGRAM_MULTIPLIER = 116049371;

    private final Dictionary dictionary;
    private final ModelSettings settings;
    private final IntConsumer rowConsumer;
    private int[] hashes = new int[16];
    private int wordCount;
    private byte[] bracketed = new byte[64];

    /** @param rowConsumer receives the row indices in the order in which fastText sums them */
    FeatureExtractor(Dictionary dictionary, ModelSettings settings, IntConsumer rowConsumer) {
        this.dictionary = dictionary;
        this.settings = settings;
        this.rowConsumer = rowConsumer;
    }

    /** Emits all rows of a line. Call it only once per instance. */
    void extract(byte[] line) {
        boolean ended = false;
        for (int position = 0; position < line.length && !ended; ) {
            int start = position;
            while (position < line.length && !isBlank(line[position])) {
                position++;
            }
            if (position > start) {
                ended = emitWord(line, start, position);
            } else if (line[position] == '\n') {
                break;
            } else {
                position++;
            }
        }
        if (!ended) {
            emitWord(END, 0, END.length);
        }
        emitWordNGrams();
    }

    private static boolean isBlank(byte b) {
        return b == ' ' || (b >= '\t' && b <= '\r') || b == 0;
    }

    /** Emits the rows of one word, and returns whether the word ends the line. */
    private boolean emitWord(byte[] text, int from, int to) {
        int hash = Fnv1a.of(text, from, to);
        int index = dictionary.find(text, from, to, hash);
        boolean isEnd = Arrays.equals(text, from, to, END, 0, END.length);
        if (index == Dictionary.UNKNOWN ? !isLabel(text, from, to) : index < dictionary.wordCount()) {
            if (index != Dictionary.UNKNOWN) {
                rowConsumer.accept(index);
            }
            if (!isEnd && (index == Dictionary.UNKNOWN || settings.maxCharNgram() > 0)) {
                characterNGrams(text, from, to);
            }
            if (settings.wordNgrams() > 1) {
                if (wordCount == hashes.length) {
                    hashes = Arrays.copyOf(hashes, 2 * wordCount);
                }
                hashes[wordCount++] = hash;
            }
        }
        return isEnd;
    }

    private static boolean isLabel(byte[] text, int from, int to) {
        return to - from >= LABEL.length && Arrays.equals(text, from, from + LABEL.length, LABEL, 0, LABEL.length);
    }

    /** Emits the character n-grams of {@code <word>}. A boundary marker alone is not an n-gram. */
    private void characterNGrams(byte[] text, int from, int to) {
        if (settings.maxCharNgram() == 0) {
            return;
        }
        int length = to - from + 2;
        if (bracketed.length < length) {
            bracketed = new byte[length];
        }
        bracketed[0] = '<';
        System.arraycopy(text, from, bracketed, 1, to - from);
        bracketed[length - 1] = '>';
        for (int start = 0; start < length; start++) {
            if (isContinuation(bracketed[start])) {
                continue;
            }
            int hash = Fnv1a.OFFSET_BASIS;
            int end = start;
            for (int characters = 1; end < length && characters <= settings.maxCharNgram(); characters++) {
                do {
                    hash = Fnv1a.update(hash, bracketed[end++]);
                } while (end < length && isContinuation(bracketed[end]));
                boolean onlyMarker = characters == 1 && (start == 0 || end == length);
                if (characters >= settings.minCharNgram() && !onlyMarker) {
                    emitNGram(Integer.remainderUnsigned(hash, settings.buckets()));
                }
            }
        }
    }

    private static boolean isContinuation(byte b) {
        return (b & 0xC0) == 0x80;
    }

    private void emitWordNGrams() {
        for (int i = 0; i < wordCount; i++) {
            long hash = hashes[i];
            for (int j = i + 1; j < wordCount && j < i + settings.wordNgrams(); j++) {
                hash = hash * WORD_NGRAM_MULTIPLIER + hashes[j];
                emitNGram((int) Long.remainderUnsigned(hash, settings.buckets()));
            }
        }
    }

    private void emitNGram(int bucket) {
        int row = dictionary.nGramRow(bucket);
        if (row != Dictionary.UNKNOWN) {
            rowConsumer.accept(row);
        }
    }
}
