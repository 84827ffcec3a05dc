package org.steelworks.text.ngram;

import java.io.IOException;
import java.nio.file.Path;
import org.steelworks.text.bytes.LargeBytes;

/**
 * An n-gram model with back-off, scored as KenLM scores it: the same n-grams, the same order of additions in 32-bit
 * floats. Immutable, safe for any thread. A binary file is mapped and must not change while it is in use; an ARPA file
 * is read into tables on the heap, once.
 */
public final class LanguageModel {
    private static final int UNKNOWN_WORD_BYTES = 6;
    private static final int NO_EXTENSION = Float.floatToRawIntBits(-0.0F);

    private final NGramTables tables;
    private final int begin;
    private final int end;

    private LanguageModel(NGramTables tables) {
        this.tables = tables;
        begin = tables.word(WordHash.of("<s>"));
        end = tables.word(WordHash.of("</s>"));
    }

    /**
     * Opens a model of order 2 or more.
     *
     * @param file an ARPA file, or any output format of KenLM's {@code build_binary}
     * @param maxMemory the maximum heap use for an ARPA file, in bytes
     * @throws InvalidLanguageModel if the file is corrupt or has another format. The message starts with its path
     * @throws IOException if the file cannot be read
     */
    public static LanguageModel open(Path file, long maxMemory) throws IOException {
        try {
            LargeBytes bytes = LargeBytes.map(file);
            if (BinaryHeader.hasMagic(bytes)) {
                return new LanguageModel(binary(bytes));
            }
            if (bytes.size() > 1 && bytes.getByte(0) == 0x1F && bytes.getByte(1) == (byte) 0x8B) {
                throw new InvalidLanguageModel("it is compressed; unpack it with gunzip");
            }
            return new LanguageModel(ArpaLoader.load(file, maxMemory));
        } catch (InvalidLanguageModel e) {
            throw new InvalidLanguageModel(file + ": " + e.getMessage());
        }
    }

    private static NGramTables binary(LargeBytes bytes) throws InvalidLanguageModel {
        BinaryHeader header = BinaryHeader.read(bytes);
        NGramTables tables;
        long end;
        if (header.kind().isProbing()) {
            ProbingTables probing = ProbingTables.mapped(bytes, header);
            end = probing.end();
            tables = probing;
        } else {
            TrieTables trie = new TrieTables(bytes, header);
            end = trie.end();
            tables = trie;
        }
        // The vocabulary strings start with "<unk>". If it is not here, the layout does not match the header.
        if (header.hasVocabularyStrings()
                && (end + UNKNOWN_WORD_BYTES > bytes.size()
                        || (bytes.getLong(end) & 0xFFFFFFFFFFFFL) != 0x003E6B6E753CL)) {
            throw new InvalidLanguageModel("its words are not where they should be; build it again");
        }
        return tables;
    }

    /**
     * Returns the log10 probability of a sentence, conditioned on {@code <s>} and including {@code </s>}. Words are
     * separated by ASCII whitespace. Text after a zero byte is ignored, as in KenLM's Python module.
     *
     * @param sentence UTF-8 bytes, of which the first {@code length} are used
     */
    public float score(byte[] sentence, int length) {
        Context context = new Context(tables.order());
        context.begin(begin);
        float sum = 0;
        for (int position = 0; position < length && sentence[position] != 0; ) {
            int start = position;
            while (position < length && sentence[position] != 0 && !isBlank(sentence[position])) {
                position++;
            }
            if (position > start) {
                sum += context.score(tables.word(WordHash.of(sentence, start, position)));
            } else {
                position++;
            }
        }
        return sum + context.score(end);
    }

    private static boolean isBlank(byte b) {
        return b == ' ' || (b >= '\t' && b <= '\r');
    }

    /** The preceding words that can affect the next score, most recent first, with their back-off weights. */
    private final class Context {
        private final NGramTables.Match match = new NGramTables.Match();
        private int[] words;
        private float[] backoffs;
        private int length;
        private int[] nextWords;
        private float[] nextBackoffs;

        Context(int order) {
            words = new int[order];
            backoffs = new float[order];
            nextWords = new int[order];
            nextBackoffs = new float[order];
        }

        void begin(int word) {
            tables.unigram(word, match);
            words[0] = word;
            backoffs[0] = match.backoff;
            length = 1;
        }

        /** Returns the word's log10 probability, and appends the word to the context. */
        float score(int word) {
            tables.unigram(word, match);
            int matched = 1;
            int contextLength = extendsRight(match.backoff) ? 1 : 0;
            float logProb = match.logProb;
            nextBackoffs[0] = match.backoff;
            while (matched <= length && match.extendsLeft) {
                int previousWord = words[matched - 1];
                if (matched + 1 == tables.order()) {
                    if (tables.extendHighestOrder(previousWord, match)) {
                        logProb = match.logProb;
                        matched++;
                    }
                    break;
                }
                if (!tables.extendMiddleOrder(matched + 1, previousWord, match)) {
                    break;
                }
                logProb = match.logProb;
                nextBackoffs[matched++] = match.backoff;
                if (extendsRight(match.backoff)) {
                    contextLength = matched;
                }
            }
            for (int i = matched - 1; i < length; i++) {
                logProb += backoffs[i];
            }
            advance(word, contextLength);
            return logProb;
        }

        private void advance(int word, int contextLength) {
            nextWords[0] = word;
            if (contextLength > 1) {
                System.arraycopy(words, 0, nextWords, 1, contextLength - 1);
            }
            int[] oldWords = words;
            float[] oldBackoffs = backoffs;
            words = nextWords;
            backoffs = nextBackoffs;
            nextWords = oldWords;
            nextBackoffs = oldBackoffs;
            length = contextLength;
        }
    }

    /** Whether the n-gram is a prefix of a longer one. Otherwise its back-off weight is -0.0. */
    private static boolean extendsRight(float backoff) {
        return Float.floatToRawIntBits(backoff) != NO_EXTENSION;
    }
}
