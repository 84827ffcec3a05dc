package org.steelworks.core.bucket;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.ParameterTable;

/**
 * Splits a model's flat vectors into buckets. The plan depends only on the model, not on the number of workers or
 * replicas.
 */
public final class BucketPlan {
    /** The maximum number of elements in a bucket. */
    public static final int MAX_ELEMENTS = 1 << 20;

    /**
     * The maximum number of buckets, which allows 137 billion elements. A worker's list of saved buckets then fits
     * easily in one message.
     */
    public static final int MAX_BUCKETS = 1 << 17;

    private final List<Bucket> buckets;

    private BucketPlan(List<Bucket> buckets) {
        this.buckets = List.copyOf(buckets);
    }

    /**
     * Plans the buckets of a model.
     *
     * @throws IllegalArgumentException if there would be more than {@link #MAX_BUCKETS}
     */
    public static BucketPlan of(ParameterTable table) {
        checkSize(table);
        List<Bucket> buckets = new ArrayList<>();
        for (FlatVector vector : table.vectors()) {
            for (long offset = 0; offset < vector.length(); offset += MAX_ELEMENTS) {
                int length = (int) Math.min(MAX_ELEMENTS, vector.length() - offset);
                buckets.add(new Bucket(buckets.size(), vector.ordinal(), offset, length));
            }
        }
        return new BucketPlan(buckets);
    }

    /** Throws {@link IllegalArgumentException} if the model has more than {@link #MAX_BUCKETS}. */
    public static void checkSize(ParameterTable table) {
        long count = count(table);
        if (count > MAX_BUCKETS) {
            throw new IllegalArgumentException("the model has " + count + " buckets of up to " + MAX_ELEMENTS
                    + " parameters, and a run can have " + MAX_BUCKETS + " at most: make the model smaller");
        }
    }

    private static long count(ParameterTable table) {
        return table.vectors().stream()
                .mapToLong(vector -> (vector.length() + MAX_ELEMENTS - 1) / MAX_ELEMENTS)
                .sum();
    }

    /** Returns the buckets, ordered by vector and offset. */
    public List<Bucket> buckets() {
        return buckets;
    }

    public int size() {
        return buckets.size();
    }

    public Bucket bucket(int ordinal) {
        return buckets.get(ordinal);
    }

    /** Returns the buckets grouped by model section, in order. */
    public List<List<Bucket>> bySection(ParameterTable table) {
        List<List<Bucket>> sections = new ArrayList<>();
        for (int section = 0; section < table.sections(); section++) {
            sections.add(new ArrayList<>());
        }
        for (Bucket bucket : buckets) {
            sections.get(table.vectors().get(bucket.vector()).section()).add(bucket);
        }
        return sections;
    }
}
