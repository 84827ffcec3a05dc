package org.steelworks.eval.task.answer;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;

/**
 * Computes text similarity from 0 to 100, like the weighted ratio of the Python packages thefuzz and RapidFuzz. It is
 * based on the insertion and deletion distance.
 */
final class TextRatio {
    private static final double TOKEN_WEIGHT = 0.95;
    /** The length ratio from which partial matching is used. */
    private static final double PARTIAL_LENGTH_RATIO = 1.5;

    private static final double LARGE_LENGTH_RATIO = 8;
    private static final double PARTIAL_WEIGHT = 0.9;
    private static final double SMALL_PARTIAL_WEIGHT = 0.6;

    private TextRatio() {}

    static double weighted(String first, String second) {
        int[] a = normalize(first);
        int[] b = normalize(second);
        if (a.length == 0 || b.length == 0) {
            return 0;
        }
        double lengthRatio = (double) Math.max(a.length, b.length) / Math.min(a.length, b.length);
        double fullRatio = ratio(a, b);
        if (lengthRatio < PARTIAL_LENGTH_RATIO) {
            return Math.max(fullRatio, Math.max(ratio(sorted(a), sorted(b)), tokenSetRatio(a, b)) * TOKEN_WEIGHT);
        }
        double partialWeight = lengthRatio <= LARGE_LENGTH_RATIO ? PARTIAL_WEIGHT : SMALL_PARTIAL_WEIGHT;
        double tokenRatio = Math.max(partialRatio(sorted(a), sorted(b)), partialTokenSetRatio(a, b));
        // multiply in the same order as thefuzz and RapidFuzz, because the last bit can decide a tie between options
        return Math.max(
                Math.max(fullRatio, partialRatio(a, b) * partialWeight), tokenRatio * TOKEN_WEIGHT * partialWeight);
    }

    /** Lowercases the text, replaces everything except letters and digits with spaces, and trims it. */
    private static int[] normalize(String text) {
        int[] points = text.toLowerCase(Locale.ROOT)
                .codePoints()
                .map(c -> Character.isLetterOrDigit(c) ? c : ' ')
                .toArray();
        return new String(points, 0, points.length).strip().codePoints().toArray();
    }

    private static List<String> split(int[] text) {
        return List.of(new String(text, 0, text.length).split(" +"));
    }

    private static int[] sorted(int[] text) {
        return joined(split(text).stream().sorted().toList());
    }

    private static int[] joined(Iterable<String> tokens) {
        return String.join(" ", tokens).codePoints().toArray();
    }

    private static double ratio(int[] a, int[] b) {
        int length = a.length + b.length;
        return length == 0 ? 100 : (1 - (double) distance(a, b) / length) * 100;
    }

    private static double similarity(int distance, int length) {
        return length == 0 ? 100 : 100 - 100.0 * distance / length;
    }

    /** The number of insertions and deletions that turn one text into the other. */
    private static int distance(int[] a, int[] b) {
        int[] common = new int[b.length + 1];
        for (int x : a) {
            int diagonal = 0;
            for (int j = 0; j < b.length; j++) {
                int above = common[j + 1];
                common[j + 1] = x == b[j] ? diagonal + 1 : Math.max(above, common[j]);
                diagonal = above;
            }
        }
        return a.length + b.length - 2 * common[b.length];
    }

    /** The best ratio between the shorter text and any window of the longer one. */
    private static double partialRatio(int[] a, int[] b) {
        int[] shorter = a.length <= b.length ? a : b;
        int[] longer = a.length <= b.length ? b : a;
        double best = 0;
        for (int end = 1; end < longer.length + shorter.length; end++) {
            int from = Math.max(0, end - shorter.length);
            int[] window = Arrays.copyOfRange(longer, from, Math.min(end, longer.length));
            best = Math.max(best, ratio(shorter, window));
        }
        return best;
    }

    /** The token set ratio, which ignores word order and repetition. */
    private static double tokenSetRatio(int[] a, int[] b) {
        Set<String> common = new TreeSet<>(split(a));
        Set<String> onlyA = new TreeSet<>(common);
        Set<String> onlyB = new TreeSet<>(split(b));
        common.retainAll(onlyB);
        onlyA.removeAll(common);
        onlyB.removeAll(common);
        if (!common.isEmpty() && (onlyA.isEmpty() || onlyB.isEmpty())) {
            return 100;
        }
        int[] restA = joined(onlyA);
        int[] restB = joined(onlyB);
        int shared = joined(common).length;
        int blank = shared > 0 ? 1 : 0;
        int lengthA = shared + blank + restA.length;
        int lengthB = shared + blank + restB.length;
        double best = similarity(distance(restA, restB), lengthA + lengthB);
        if (shared > 0) {
            best = Math.max(best, similarity(blank + restA.length, shared + lengthA));
            best = Math.max(best, similarity(blank + restB.length, shared + lengthB));
        }
        return best;
    }

    private static double partialTokenSetRatio(int[] a, int[] b) {
        Set<String> onlyA = new TreeSet<>(split(a));
        Set<String> onlyB = new TreeSet<>(split(b));
        Set<String> common = new TreeSet<>(onlyA);
        common.retainAll(onlyB);
        return common.isEmpty() ? partialRatio(joined(onlyA), joined(onlyB)) : 100;
    }
}
