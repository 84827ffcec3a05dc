package org.steelworks.data.finetune.example;

import java.util.Arrays;

/** A histogram of example lengths. Memory use is proportional to the maximum length. */
final class LengthCounts {
    private long[] byLength = new long[1024];
    private long count;
    private int longest;

    void add(int length) {
        if (length >= byLength.length) {
            byLength = Arrays.copyOf(byLength, Math.max(2 * byLength.length, length + 1));
        }
        byLength[length]++;
        count++;
        longest = Math.max(longest, length);
    }

    int longest() {
        return longest;
    }

    /** Returns the given quantile of the lengths, or 0 if there are no examples. */
    int within(double share) {
        long wanted = (long) Math.ceil(share * count);
        long seen = 0;
        for (int length = 0; length <= longest; length++) {
            seen += byLength[length];
            if (seen >= wanted) {
                return length;
            }
        }
        return longest;
    }
}
