package org.steelworks.data.shard.foreign;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * Ranges of an array. Those of a file are evenly spaced from its first id to its last. The ids need not be in any
 * vocabulary.
 *
 * @param windows the ranges, in order
 * @param whole whether the only range is the whole array
 */
public record IdSample(List<int[]> windows, boolean whole) {
    /** Reads at most 4,096 ids, which is cheap enough for every file. */
    public static IdSample of(TokenArray array) throws IOException {
        return of(array, 8, 512);
    }

    /** Reads at most 262,144 ids. */
    static IdSample large(TokenArray array) throws IOException {
        return of(array, 64, 4096);
    }

    private static IdSample of(TokenArray array, int count, int length) throws IOException {
        if (array.count() <= (long) count * length) {
            return new IdSample(List.of(array.readUnchecked(0, (int) array.count())), true);
        }
        List<int[]> windows = new ArrayList<>();
        long last = array.count() - length;
        for (int i = 0; i < count; i++) {
            windows.add(array.readUnchecked(i == count - 1 ? last : last / (count - 1) * i, length));
        }
        return new IdSample(windows, false);
    }

    /** The ids of all ranges. */
    public int[] ids() {
        int[] ids = new int[size()];
        int at = 0;
        for (int[] window : windows) {
            System.arraycopy(window, 0, ids, at, window.length);
            at += window.length;
        }
        return ids;
    }

    public int size() {
        return windows.stream().mapToInt(window -> window.length).sum();
    }

    public boolean allMatch(IntPredicate test) {
        for (int[] window : windows) {
            for (int id : window) {
                if (!test.test(id)) {
                    return false;
                }
            }
        }
        return true;
    }

    /** Counts the ids that pass a test and lie in runs of at least this many equal ids. */
    public int countInRuns(int minLength, IntPredicate test) {
        int count = 0;
        for (int[] window : windows) {
            int start = 0;
            for (int i = 1; i <= window.length; i++) {
                if (i == window.length || window[i] != window[start]) {
                    count += i - start >= minLength && test.test(window[start]) ? i - start : 0;
                    start = i;
                }
            }
        }
        return count;
    }
}
