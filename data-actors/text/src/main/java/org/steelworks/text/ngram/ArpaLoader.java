package org.steelworks.text.ngram;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.text.bytes.LargeBytes;

/**
 * Loads an ARPA file into {@link ProbingTables}, with the same content as KenLM's probing model. A zero back-off weight
 * is stored as -0.0 if the n-gram is not a prefix of a longer one. If an n-gram's suffix is missing, it is added with
 * its backed-off probability.
 */
final class ArpaLoader {
    private static final float MULTIPLIER = 1.5F;
    /** The log10 probability of unknown words if the model defines none, as in KenLM. */
    private static final float DEFAULT_UNKNOWN_LOG_PROB = -100;

    private static final float NO_EXTENSION = -0.0F;
    private static final int SIGN = 1 << 31;
    private static final Pattern COUNT = Pattern.compile("ngram (\\d{1,9})=\\s*(\\d{1,17})\\s*");

    private final ArpaFile file;
    private final long[] counts;
    private final ProbingTables tables;
    private final long[] entries;
    private int wordCount = 1;
    private boolean sawUnknown;

    private ArpaLoader(ArpaFile file, long[] counts, LargeBytes memory) {
        this.file = file;
        this.counts = counts;
        tables = ProbingTables.empty(memory, counts, MULTIPLIER);
        entries = new long[tables.tables.length];
    }

    /** @param maxMemory the maximum size of the tables, in bytes */
    static ProbingTables load(Path path, long maxMemory) throws IOException {
        try (ArpaFile file = new ArpaFile(path)) {
            long[] counts = counts(file);
            long size = ProbingTables.size(counts, MULTIPLIER);
            if (size > maxMemory) {
                throw new InvalidLanguageModel("its tables take " + (size >> 20) + " MiB, and " + (maxMemory >> 20)
                        + " MiB of heap are free for them; run KenLM's build_binary on it and name the result, which"
                        + " is mapped and takes no heap, or give more with -Xmx");
            }
            return new ArpaLoader(file, counts, LargeBytes.allocate(size)).fill();
        }
    }

    private static long[] counts(ArpaFile file) throws IOException {
        do {
            file.nextLine();
        } while (file.text().startsWith("#"));
        if (!file.text().equals("\\data\\")) {
            String text = file.text();
            throw file.error("expected \\data\\, with which an ARPA file begins, found \""
                    + text.substring(0, Math.min(40, text.length())) + "\"");
        }
        List<Long> counts = new ArrayList<>();
        while (file.nextLineInBlock()) {
            Matcher count = COUNT.matcher(file.text());
            if (!count.matches() || Long.parseLong(count.group(1)) != counts.size() + 1) {
                throw file.error(
                        "expected \"ngram " + (counts.size() + 1) + "=\" and a number, found \"" + file.text() + "\"");
            }
            counts.add(Long.parseLong(count.group(2)));
        }
        if (counts.isEmpty()) {
            throw file.error("expected \"ngram 1=\" and a number");
        }
        if (counts.size() < 2 || counts.get(0) >= Integer.MAX_VALUE) {
            throw file.error("the model has n-grams up to length " + counts.size() + " and " + counts.get(0)
                    + " words; it needs two lengths and fewer than " + Integer.MAX_VALUE + " words");
        }
        return counts.stream().mapToLong(Long::longValue).toArray();
    }

    private ProbingTables fill() throws IOException {
        expect("\\1-grams:");
        for (long i = 0; i < counts[0]; i++) {
            readUnigram();
        }
        tables.bytes.putInt(tables.start + 4, wordCount);
        for (String boundaryToken : List.of("<s>", "</s>")) {
            if (tables.word(WordHash.of(boundaryToken)) == 0) {
                throw file.error("the model has no word " + boundaryToken
                        + ", so sentences have no probability; write it with" + " sentence marks");
            }
        }
        if (!sawUnknown) {
            putWeights(tables.unigram(0), DEFAULT_UNKNOWN_LOG_PROB, 0.0F);
        }
        for (int length = 2; length <= counts.length; length++) {
            expect("\\" + length + "-grams:");
            for (long i = 0; i < counts[length - 1]; i++) {
                readNGram(length);
            }
        }
        expect("\\end\\");
        return tables;
    }

    private void expect(String header) throws IOException {
        file.nextLine();
        if (!file.text().equals(header)) {
            throw file.error(
                    "expected " + header + ", found \"" + file.text() + "\"; the counts at the beginning do not fit");
        }
    }

    private void readUnigram() throws IOException {
        float logProb = logProb();
        long hash = file.nextWordHash();
        float backoff = backoff();
        int word = 0;
        if (WordHash.isUnknown(hash)) {
            sawUnknown = true;
        } else {
            word = wordCount++;
            tables.bytes.putInt(tables.vocabulary.insert(hash, word - 1L), word);
        }
        putWeights(tables.unigram(word), logProb, backoff);
    }

    private void readNGram(int length) throws IOException {
        boolean isHighestOrder = length == counts.length;
        float logProb = logProb();
        int[] reversedWords = new int[length];
        for (int i = length - 1; i >= 0; i--) {
            long hash = file.nextWordHash();
            reversedWords[i] = tables.word(hash);
            if (reversedWords[i] == 0 && !WordHash.isUnknown(hash)) {
                throw file.error("word \"" + file.field() + "\" is not among the 1-grams, which must have all words");
            }
        }
        float backoff = backoff();
        if (isHighestOrder && backoff != 0) {
            throw file.error("one of the longest n-grams has a back-off weight, " + backoff);
        }
        long[] keys = keys(reversedWords, 0, length);
        long offset = tables.tables[length - 2].insert(keys[length - 2], entries[length - 2]++);
        tables.bytes.putInt(offset, Float.floatToRawIntBits(logProb) | SIGN);
        if (!isHighestOrder) {
            tables.bytes.putFloat(offset + Float.BYTES, backoff);
        }
        markSuffix(reversedWords, keys);
        markPrefix(reversedWords);
    }

    private float logProb() throws IOException {
        file.nextLine();
        file.nextField();
        float logProb = file.number();
        if (logProb > 0) {
            throw file.error("the logarithm of a probability is above zero, " + logProb);
        }
        return logProb;
    }

    private float backoff() throws IOException {
        if (!file.nextField()) {
            return NO_EXTENSION;
        }
        float backoff = file.number();
        if (Float.isInfinite(backoff) || file.nextField()) {
            throw file.error("expected a back-off weight and nothing after it in \"" + file.text() + "\"");
        }
        return backoff == 0 ? NO_EXTENSION : backoff;
    }

    /**
     * The hash keys of the successively longer n-grams that start at index {@code from}, indexed by length minus two.
     */
    private static long[] keys(int[] reversedWords, int from, int to) {
        long[] keys = new long[to - from - 1];
        long key = reversedWords[from];
        for (int i = from + 1; i < to; i++) {
            key = ProbingTables.key(key, reversedWords[i]);
            keys[i - from - 1] = key;
        }
        return keys;
    }

    /**
     * Flags the n-gram's suffix (all but its first word) as having a left extension, and creates any missing suffixes.
     */
    private void markSuffix(int[] reversedWords, long[] keys) throws InvalidLanguageModel {
        int existingLength = reversedWords.length - 1;
        while (existingLength > 1
                && tables.tables[existingLength - 2].find(keys[existingLength - 2]) == HashTable.ABSENT) {
            existingLength--;
        }
        long offset = existingLength == 1
                ? tables.unigram(reversedWords[0])
                : tables.tables[existingLength - 2].find(keys[existingLength - 2]);
        float logProb = -Math.abs(tables.bytes.getFloat(offset));
        markLeftExtension(offset);
        long[] contexts = keys(reversedWords, 1, reversedWords.length);
        for (int length = existingLength + 1; length < reversedWords.length; length++) {
            long context = length == 2
                    ? tables.unigram(reversedWords[1])
                    : tables.tables[length - 3].find(contexts[length - 3]);
            if (context != HashTable.ABSENT) {
                logProb += markRightExtension(context + Float.BYTES);
            }
            long inserted = tables.tables[length - 2].insert(keys[length - 2], entries[length - 2]++);
            putWeights(inserted, logProb, NO_EXTENSION);
            markLeftExtension(inserted);
        }
    }

    private void markLeftExtension(long offset) {
        tables.bytes.putInt(offset, tables.bytes.getInt(offset) & ~SIGN);
    }

    /** Flags the n-gram's prefix (all but its last word) as having a right extension. */
    private void markPrefix(int[] reversedWords) throws InvalidLanguageModel {
        int length = reversedWords.length - 1;
        long offset = length == 1
                ? tables.unigram(reversedWords[1])
                : tables.tables[length - 2].find(keys(reversedWords, 1, length + 1)[length - 2]);
        if (offset == HashTable.ABSENT) {
            throw file.error("the beginning of \"" + file.text() + "\" is not among the " + length + "-grams");
        }
        markRightExtension(offset + Float.BYTES);
    }

    /** Changes a back-off weight of -0.0 to +0.0, and returns the weight. */
    private float markRightExtension(long offset) {
        float backoff = tables.bytes.getFloat(offset);
        if (backoff == 0) {
            backoff = 0.0F;
            tables.bytes.putFloat(offset, backoff);
        }
        return backoff;
    }

    private void putWeights(long offset, float logProb, float backoff) {
        tables.bytes.putFloat(offset, logProb);
        tables.bytes.putFloat(offset + Float.BYTES, backoff);
    }
}
