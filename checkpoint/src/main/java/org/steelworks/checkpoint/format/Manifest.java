package org.steelworks.checkpoint.format;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.tensor.Shape;

/**
 * The table of contents of a published checkpoint. The constructor checks that buckets and parameters cover the same
 * flat vectors exactly once.
 *
 * @param facts the checkpoint's metadata
 * @param buckets all buckets, by ordinal
 * @param parameters all parameters, ordered by vector and offset
 */
public record Manifest(CheckpointMetadata facts, List<BucketEntry> buckets, List<ParameterEntry> parameters) {
    /** Version of the format that this code writes and reads. */
    public static final int FORMAT = 1;

    /** Name of the file; it is written last. */
    public static final String FILE = "manifest.json";

    /**
     * A parameter's flat vector and element offset. A parameter that is longer than its vector continues in the
     * following vectors.
     */
    public record ParameterEntry(String name, Shape shape, int vector, long offset) {
        /** Returns the number of elements. */
        public long length() {
            return shape.elements();
        }
    }

    public Manifest {
        buckets = List.copyOf(buckets);
        parameters = List.copyOf(parameters);
        List<Long> lengthsFromBuckets = vectorLengths(buckets);
        List<Long> lengthsFromParameters = coveredLengths(parameters, lengthsFromBuckets);
        if (!lengthsFromBuckets.equals(lengthsFromParameters)) {
            throw new IllegalArgumentException("buckets cover vectors of lengths " + lengthsFromBuckets
                    + ", parameters of " + lengthsFromParameters);
        }
    }

    /** Creates the manifest of a checkpoint. {@code buckets} must match the model's {@link BucketPlan}, in order. */
    public static Manifest of(CheckpointMetadata facts, List<BucketEntry> buckets) {
        ParameterTable table = ParameterTable.of(facts.model());
        if (!buckets.stream()
                .map(BucketEntry::bucket)
                .toList()
                .equals(BucketPlan.of(table, facts.optimizer()).buckets())) {
            throw new IllegalArgumentException("the buckets are not the bucket plan of this model");
        }
        List<ParameterEntry> parameters = new ArrayList<>();
        for (Parameter parameter : table.parameters()) {
            parameters.add(
                    new ParameterEntry(parameter.name(), parameter.shape(), parameter.vector(), parameter.offset()));
        }
        return new Manifest(facts, buckets, parameters);
    }

    /** Buckets by file, in the order in which each file holds them. */
    public Map<String, List<BucketEntry>> files() {
        Map<String, List<BucketEntry>> files = new LinkedHashMap<>();
        buckets.forEach(entry ->
                files.computeIfAbsent(entry.file(), name -> new ArrayList<>()).add(entry));
        files.values()
                .forEach(entries -> entries.sort(Comparator.comparingLong(entry -> entry.position(StatePart.WEIGHTS))));
        return files;
    }

    /** Buckets of one vector, in order. */
    public List<BucketEntry> bucketsOfVector(int vector) {
        return buckets.stream()
                .filter(entry -> entry.bucket().vector() == vector)
                .toList();
    }

    /** The parameter of that name, or null. */
    public ParameterEntry parameter(String name) {
        return parameters.stream()
                .filter(p -> p.name().equals(name))
                .findFirst()
                .orElse(null);
    }

    private static List<Long> vectorLengths(List<BucketEntry> buckets) {
        List<Long> lengths = new ArrayList<>();
        for (int ordinal = 0; ordinal < buckets.size(); ordinal++) {
            Bucket bucket = buckets.get(ordinal).bucket();
            if (bucket.ordinal() != ordinal) {
                throw new IllegalArgumentException("bucket " + bucket.ordinal() + " is at position " + ordinal);
            }
            if (bucket.length() < 1 || bucket.length() > BucketPlan.MAX_ELEMENTS) {
                throw new IllegalArgumentException("bucket " + ordinal + " has " + bucket.length()
                        + " elements, must have 1.." + BucketPlan.MAX_ELEMENTS);
            }
            extend(lengths, bucket.vector(), bucket.offset(), bucket.length(), "bucket " + ordinal);
        }
        return lengths;
    }

    private static List<Long> coveredLengths(List<ParameterEntry> parameters, List<Long> vectors) {
        List<Long> lengths = new ArrayList<>();
        Map<String, ParameterEntry> names = new LinkedHashMap<>();
        for (ParameterEntry parameter : parameters) {
            if (names.put(parameter.name(), parameter) != null) {
                throw new IllegalArgumentException("parameter " + parameter.name() + " is listed twice");
            }
            int vector = parameter.vector();
            long remaining = parameter.length();
            while (parameter.offset() == 0
                    && vector >= 0
                    && vector < vectors.size() - 1
                    && remaining > vectors.get(vector)) {
                extend(lengths, vector, 0, vectors.get(vector), parameter.name());
                remaining -= vectors.get(vector++);
            }
            extend(lengths, vector, parameter.offset(), remaining, parameter.name());
        }
        return lengths;
    }

    private static void extend(List<Long> lengths, int vector, long offset, long length, String description) {
        boolean sameVector = !lengths.isEmpty() && vector == lengths.size() - 1;
        long expected = sameVector ? lengths.get(vector) : 0;
        if ((!sameVector && vector != lengths.size()) || offset != expected) {
            throw new IllegalArgumentException(description + " starts at element " + offset + " of vector " + vector
                    + ", expected element " + expected + " of vector " + (sameVector ? vector : lengths.size()));
        }
        if (sameVector) {
            lengths.set(vector, Math.addExact(expected, length));
        } else {
            lengths.add(length);
        }
    }
}
