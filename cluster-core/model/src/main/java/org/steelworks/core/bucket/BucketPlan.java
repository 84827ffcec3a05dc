package org.steelworks.core.bucket;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.OptimizerName;

/**
 * Splits a model's flat vectors into buckets. The plan depends only on the model and the optimizer, not on the number
 * of workers or replicas.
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

    private final UpdateUnits units;

    private BucketPlan(List<Bucket> buckets, UpdateUnits units) {
        this.units = units;
        this.buckets = List.copyOf(buckets);
    }

    /**
     * Plans the buckets of a run.
     *
     * @throws IllegalArgumentException if there would be more than {@link #MAX_BUCKETS}
     */
    public static BucketPlan of(ParameterTable table, OptimizerName optimizer) {
        if (!optimizer.updatesWholeMatrices()) {
            return of(table);
        }
        checkSize(table, optimizer);
        MatrixBuckets cuts = new MatrixBuckets(table);
        return new BucketPlan(cuts.buckets(), cuts.units());
    }

    /** Plans buckets without regard to parameter borders, as for AdamW or for weights that are not trained. */
    public static BucketPlan of(ParameterTable table) {
        checkSize(table, OptimizerName.ADAMW);
        List<Bucket> buckets = new ArrayList<>();
        for (FlatVector vector : table.vectors()) {
            for (long offset = 0; offset < vector.length(); offset += MAX_ELEMENTS) {
                int length = (int) Math.min(MAX_ELEMENTS, vector.length() - offset);
                buckets.add(new Bucket(buckets.size(), vector.ordinal(), offset, length));
            }
        }
        return new BucketPlan(buckets, UpdateUnits.single(buckets.size()));
    }

    /** Throws {@link IllegalArgumentException} if the model has more than {@link #MAX_BUCKETS}. */
    public static void checkSize(ParameterTable table, OptimizerName optimizer) {
        long count = count(table);
        if (optimizer.updatesWholeMatrices() && count <= MAX_BUCKETS) {
            count = new MatrixBuckets(table).buckets().size();
        }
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

    public UpdateUnits units() {
        return units;
    }

    /** Returns the number of elements in each bucket. */
    public int[] lengths() {
        return buckets.stream().mapToInt(Bucket::length).toArray();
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
