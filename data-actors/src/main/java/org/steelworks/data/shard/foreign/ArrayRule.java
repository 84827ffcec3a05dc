package org.steelworks.data.shard.foreign;

import java.util.Arrays;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Recognizes arrays of integers that cannot be text under any tokenizer. Text may have few distinct ids, or repeat
 * itself exactly, so neither counts.
 */
public final class ArrayRule {
    /** What an array holds instead of text. */
    enum Kind {
        MASK("a mask"),
        LABELS("labels with -100"),
        POSITIONS("positions or segment numbers"),
        SORTED("sorted numbers, such as offsets"),
        PERMUTATION("a permutation or other indexes"),
        TUPLES("rows of two or three numbers");

        private final String content;

        Kind(String content) {
            this.content = content;
        }

        /** What the array holds, for messages. */
        String content() {
            return content;
        }
    }

    private static final int MIN_MASK_IDS = 8;
    /** Fewer ids of text can be sorted or distinct by chance. */
    private static final int MIN_IDS = 24;
    /** Even uniformly random ids all differ with a probability of only e^-12, if this many repeats are expected. */
    private static final int MIN_EXPECTED_REPEATS = 12;
    /** No text has this many ids without a repeat. */
    private static final int MAX_DISTINCT_IDS = 2048;
    /** Token types are below this number. */
    private static final int MAX_TYPES = 4;

    private static final int MIN_TYPE_RUN = 4;
    private static final int MAX_TUPLE = 3;

    private ArrayRule() {}

    /** @param columns the length of a matrix's rows, or 0 for any other array */
    static Optional<Kind> decide(IdSample sample, long columns) {
        if (sample.size() < MIN_MASK_IDS) {
            return Optional.empty();
        }
        if (isMask(sample)) {
            return Optional.of(Kind.MASK);
        }
        if (!sample.allMatch(id -> id != TokenColumn.IGNORED_LABEL)) {
            return Optional.of(Kind.LABELS);
        }
        if (sample.size() < MIN_IDS) {
            return Optional.empty();
        }
        if (columns > 0 && columns <= MAX_TUPLE) {
            return Optional.of(Kind.TUPLES);
        }
        if (sample.windows().stream().allMatch(ArrayRule::countsUp)) {
            return Optional.of(Kind.POSITIONS);
        }
        int[] ids = sample.ids();
        if (isSorted(ids)) {
            return Optional.of(Kind.SORTED);
        }
        return isDistinct(ids) || (sample.whole() && hasEpochs(ids)) ? Optional.of(Kind.PERMUTATION) : Optional.empty();
    }

    /** Whether the values are those of a mask or of token types. */
    public static boolean isMask(IdSample sample) {
        return sample.size() >= MIN_MASK_IDS && (sample.allMatch(ArrayRule::hasOnlyMaskBytes) || hasTokenTypes(sample));
    }

    /** A file of Booleans without a header is read as wider ids, whose bytes are the Booleans. */
    private static boolean hasOnlyMaskBytes(int id) {
        for (int rest = id; rest != 0; rest >>>= Byte.SIZE) {
            if ((rest & 0xFF) > 1 && (rest & 0xFF) != 0xFF) {
                return false;
            }
        }
        return true;
    }

    private static boolean hasTokenTypes(IdSample sample) {
        return sample.allMatch(id -> id >= 0 && id < MAX_TYPES)
                && 2 * sample.countInRuns(MIN_TYPE_RUN, id -> true) > sample.size();
    }

    /** Whether each id repeats the one before it, follows it, or starts again at 0 or 1. */
    private static boolean countsUp(int[] ids) {
        for (int i = 1; i < ids.length; i++) {
            if (ids[i] > 1 && ids[i] != ids[i - 1] && ids[i] != ids[i - 1] + 1) {
                return false;
            }
        }
        return true;
    }

    private static boolean isSorted(int[] ids) {
        boolean rises = false;
        boolean falls = false;
        for (int i = 1; i < ids.length && !(rises && falls); i++) {
            rises |= ids[i] > ids[i - 1];
            falls |= ids[i] < ids[i - 1];
        }
        return !(rises && falls);
    }

    private static boolean isDistinct(int[] ids) {
        Set<Integer> seen = new HashSet<>();
        long min = ids[0];
        long max = ids[0];
        for (int id : ids) {
            if (!seen.add(id)) {
                return false;
            }
            min = Math.min(min, id);
            max = Math.max(max, id);
        }
        long pairs = (long) ids.length * ids.length / 2;
        return ids.length > MAX_DISTINCT_IDS || pairs >= MIN_EXPECTED_REPEATS * (max - min + 1);
    }

    /** Whether all numbers from 0 to the largest one occur equally often, as in the sample order of several epochs. */
    private static boolean hasEpochs(int[] ids) {
        long range = Arrays.stream(ids).max().orElseThrow() + 1L;
        if (range < MIN_IDS || ids.length % range != 0) {
            return false;
        }
        int[] counts = new int[(int) range];
        for (int id : ids) {
            if (id < 0 || ++counts[id] > ids.length / range) {
                return false;
            }
        }
        return true;
    }
}
