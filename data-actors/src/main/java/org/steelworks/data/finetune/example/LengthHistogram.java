package org.steelworks.data.finetune.example;

import java.util.Arrays;

/** A histogram of example lengths. Memory use is proportional to the maximum length. */
final class LengthHistogram {
    private long[] byLength = new long[1024];
    private long count;
    private int maxLength;

    void add(int length) {
        if (length >= byLength.length) {
            byLength = Arrays.copyOf(byLength, Math.max(2 * byLength.length, length + 1));
        }
        byLength[length]++;
        count++;
        maxLength = Math.max(maxLength, length);
    }

    int maxLength() {
        return maxLength;
    }

    /** Returns the given quantile of the lengths, or 0 if there are no examples. */
    int quantile(double fraction) {
        long rank = (long) Math.ceil(fraction * count);
        long cumulativeCount = 0;
        for (int length = 0; length <= maxLength; length++) {
            cumulativeCount += byLength[length];
            if (cumulativeCount >= rank) {
                return length;
            }
        }
        return maxLength;
    }
}
