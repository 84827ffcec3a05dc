package org.steelworks.gpu.optim;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.model.ParameterPiece;
import org.steelworks.core.model.ParameterTable;

/**
 * Assigns weight decay to the elements of each bucket. Parameters that match a {@code no_decay} glob get none. Adjacent
 * parameters with equal decay are merged into one range, so a uniform bucket takes one optimizer call. Ranges split
 * only at parameter boundaries, so they and the results depend only on the model and recipe.
 */
public final class UpdatePlan {
    /** Elements {@code [from, from + length)} of a bucket, with one weight decay. */
    public record Range(int from, int length, double weightDecay) {}

    private final List<List<Range>> ranges;

    private UpdatePlan(List<List<Range>> ranges) {
        this.ranges = ranges;
    }

    /** @param noDecay globs over Hugging Face names; {@code *} is any text, {@code ?} any one character */
    public static UpdatePlan of(ParameterTable table, BucketPlan buckets, double weightDecay, List<String> noDecay) {
        List<List<Range>> all = new ArrayList<>();
        for (Bucket bucket : buckets.buckets()) {
            List<Range> ranges = new ArrayList<>();
            for (ParameterPiece piece : table.pieces()) {
                if (piece.vector() == bucket.vector()) {
                    boolean decays = noDecay.stream()
                            .noneMatch(glob -> matches(glob, piece.parameter().name()));
                    add(ranges, bucket, piece, decays ? weightDecay : 0);
                }
            }
            all.add(List.copyOf(ranges));
        }
        return new UpdatePlan(List.copyOf(all));
    }

    private static void add(List<Range> ranges, Bucket bucket, ParameterPiece piece, double decay) {
        long from = Math.max(piece.offset(), bucket.offset()) - bucket.offset();
        long to = Math.min(piece.offset() + piece.length(), bucket.offset() + bucket.length()) - bucket.offset();
        if (from >= to) {
            return;
        }
        int last = ranges.size() - 1;
        if (last >= 0 && ranges.get(last).weightDecay == decay) {
            Range previous = ranges.get(last);
            ranges.set(last, new Range(previous.from, previous.length + (int) (to - from), decay));
        } else {
            ranges.add(new Range((int) from, (int) (to - from), decay));
        }
    }

    /** Returns the ranges that cover a bucket, in order. */
    public List<Range> ranges(int bucket) {
        return ranges.get(bucket);
    }

    static boolean matches(String glob, String name) {
        int star = -1;
        int resume = 0;
        int g = 0;
        int n = 0;
        while (n < name.length()) {
            if (g < glob.length() && glob.charAt(g) == '*') {
                star = g++;
                resume = n;
            } else if (g < glob.length() && (glob.charAt(g) == '?' || glob.charAt(g) == name.charAt(n))) {
                g++;
                n++;
            } else if (star >= 0) {
                g = star + 1;
                n = ++resume;
            } else {
                return false;
            }
        }
        while (g < glob.length() && glob.charAt(g) == '*') {
            g++;
        }
        return g == glob.length();
    }
}
